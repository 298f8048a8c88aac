# --- certificates of HAProxy by ACME ----------------------------------------------------------------------------------
# Owns the calls of acme.sh, and the checks of lego.

# Debian's build does not know its version. From version 5 on, the options belong to the subcommands.
lego_is_usable() {
    local remedy="Put lego 4 from github.com/go-acme/lego/releases into /usr/local/bin, or give the listener a \`certificate-secret\`"
    if [ -z "$NEW_ACME" ]; then return; fi
    if command -v lego >/dev/null 2>&1; then
        [[ $(lego --help 2>&1) == *--http.webroot* ]] || die "$(command -v lego) is not lego 4, which the certificates need. $remedy"
    elif ! command -v apt-get >/dev/null 2>&1; then
        die "the certificates need lego, and this system has no package of it. $remedy"
    fi
}

# `lego dnshelp` also lists the providers that a build lacks, and a started provider contacts its API. So this reads the
# names of the functions in the program. Every build has `exec`: a file without it is a wrapper, and cannot be judged.
lego_has_provider() {
    local provider program evidence
    if [ -z "$NEW_ACME" ] || ! program=$(command -v lego); then return 0; fi
    provider=$(dns_provider_of "$NEW_ACME")
    if [ -z "$provider" ] || ! grep -qaF 'providers/dns/exec.' "$program"; then return 0; fi
    # Some providers have a second code. Source: providers/dns/zz_gen_dns_providers.go of lego 4.35.2.
    case $provider in
    # Older builds know only the API that Hetzner has shut down.
    hetzner) evidence=providers/dns/hetzner/internal/hetznerv1.NewDNSProvider ;;
    # Older builds have the same package, and know it only as rfc2136.
    dnsupdate) evidence=DNSUPDATE_ ;;
    domainnameshop) evidence=providers/dns/domeneshop.NewDNSProvider ;;
    fastdns) evidence=providers/dns/edgedns.NewDNSProvider ;;
    linodev4) evidence=providers/dns/linode.NewDNSProvider ;;
    webnamesru) evidence=providers/dns/webnames.NewDNSProvider ;;
    *) evidence=providers/dns/${provider//-/}.NewDNSProvider ;;
    esac
    grep -qaF "$evidence" "$program" ||
        die "$program cannot use the DNS provider $provider. Put the newest lego 4 from github.com/go-acme/lego/releases into /usr/local/bin, or change \`provider\` under \`acme\`"
}

# A reload of HAProxy needs the placeholders of new domains.
prepare_acme() {
    if [ -z "$NEW_ACME" ]; then remove_account_key && return; fi
    change bash "$ACME" prepare || die "the placeholders of the certificates cannot be written"
}

# The other proxies answer every challenge for this key, so it would still get certificates.
remove_account_key() {
    if [ -e /etc/haproxy/acme/account.key ]; then run rm -f /etc/haproxy/acme/account.{key,map}; fi
}

remove_site_keys() { change rm -rf /etc/haproxy/acme; }

acme_action() { # export-key|import-key|order
    local key
    case $1 in
    export-key) key=$(change bash "$ACME" "$1") && report_string acme-key "$key" ;;
    import-key) change bash "$ACME" "$1" ;;
    order) { change bash "$ACME" "$1" || [ "$?" = 3 ]; } && report_acme ;;
    *) usage ;;
    esac || die "this failed: $ACME $1"
}

# A deployment orders the certificates itself.
acme_to_do() {
    if live && [[ -z $HOLDER && -n $NEW_ACME ]] && ! bash "$ACME" status >/dev/null; then
        say "  still to do: not all domains have a valid certificate. A timer orders them. To do that now, and see any problem: $ACME order"
    fi
}
