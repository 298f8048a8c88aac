#!/bin/bash
# Gets and renews the certificates of this node's HAProxy. Rendered by rancher-gen; acme.conf has the settings.
#
#   acme.sh status       print each domain with its state, its expiry and the last problem
#   acme.sh order        order the certificates that are missing or due, now
#   acme.sh renew        the same for the timer, which waits after a failed order and during a deployment
#   acme.sh replace NAME order a certificate with a new key although the present one is not due, as after a revocation
#   acme.sh prepare      write the placeholders without which HAProxy does not start
#   acme.sh account      print the thumbprint of the account key, which all proxies have to share
#   acme.sh export-key   print the account key; it is created if there is none
#   acme.sh import-key   take the account key from standard input
#
# `order` and `renew` end with the status. These three exit with 3 unless all certificates are valid. Other failures exit with 1.
set -u -o pipefail

# For each domain: NAME.pem, whose first line is the directory that issued it, and the last problem in NAME.dns or NAME.failed.
# NAME.DIGEST.issued is the last certificate of each directory. No installation removes these, because authorities limit the number of orders.
# In these files and in the functions, NAME has `_` for the `*` of a wildcard, as in the files of lego.
STORE=/etc/haproxy/acme
KEY=$STORE/account.key
MAP=$STORE/account.map
WORK=/run/rancher-gen-acme
DEPLOYMENT=/run/rancher-gen-deployment
DIRECTORY='' EMAIL='' DOMAINS='' PUBLIC='' PROXIES=1 BEHIND=''
DNS_PROVIDER='' DNS_SETTINGS=() DNS_SECRETS=() RESOLVERS='' PROVABLE_BY_HTTP='' POSITION=0
SECRETS=/etc/haproxy/acme.secrets
SETTINGS=$(dirname "${BASH_SOURCE[0]}")/acme.conf

# Source of the commands and their columns: HAProxy Management Guide 2.6, "Unix Socket commands".
# Shares: HAPROXY_SOCKET
HAPROXY_SOCKET=/run/haproxy.sock

# Bash cannot open a Unix socket. Debian and Ubuntu always have Perl, and systems with dnf have Python.
# A command can contain a private key, so it is on no command line.
ask_haproxy() { # COMMAND
    if [ -e /etc/debian_version ] || perl -e 1 2>/dev/null; then
        # Loading the module Socket would take most of the time. On Linux, AF_UNIX and SOCK_STREAM are both 1.
        perl -e '$SIG{ALRM} = sub { exit 124 }; alarm 10; socket(S, 1, 1, 0) && connect(S, pack("S Z108", 1, shift)) or exit 1;
            syswrite(S, join("", <STDIN>)); print while <S>' "$HAPROXY_SOCKET"
    else
        timeout 10 "$(command -v python3 || echo /usr/libexec/platform-python)" -c 'import socket, sys
with socket.socket(socket.AF_UNIX) as s:
    s.connect(sys.argv[1])
    s.sendall(sys.stdin.buffer.read())
    print(s.makefile().read())' "$HAPROXY_SOCKET" 2>/dev/null
    fi <<<"$1"
}

# Owns the masking of secrets in the output of other programs. rancher-gen/src/deploy/secrets/mask.rs does the same for builds.

# Appends a command for sed to `commands` of the caller. Programs encode different signs, so each sign can have any of its forms.
add_mask() { # TEXT
    local byte code hex forms pattern=''
    # A very short text would garble the output.
    if [ "${#1}" -lt 4 ]; then return; fi
    while IFS= read -r -d '' -n 1 byte; do
        if [[ $byte == [A-Za-z0-9] ]]; then pattern+=$byte && continue; fi
        printf -v code %d "'$byte"
        printf -v hex '[%x%X][%x%X]' "$((code >> 4 & 15))" "$((code >> 4 & 15))" "$((code & 15))" "$((code & 15))"
        forms="%(25)?$hex|\\\\+(u00|x)$hex"
        case $byte in
        ' ') forms+='|\+' ;;
        $'\t') forms+='|\\t' ;;
        \') forms+="|'\\\\''|&#?[0-9a-z]+;" ;;
        [\"\<\>\&]) forms+='|&#?[0-9a-z]+;' ;;
        +) forms+='|-' ;;
        /) forms+='|_' ;;
        esac
        # JSON can have the code of a whole character in place of its first byte, and nothing for the further ones.
        if ((code & 128)); then
            if ((code & 64)); then forms+='|(\\+u[0-9A-Fa-f]{4}){1,2}'; else forms+='|'; fi
        fi
        if [[ '.[\*^$+?(){}|/' == *"$byte"* ]]; then byte=\\$byte; fi
        pattern+="(\\\\*$byte|$forms)"
    done < <(printf %s "$1")
    # The index puts longer texts first, because one value can contain another.
    commands[(1 << 50) - (${#1} << 24) + ${#commands[@]}]="s/$pattern/***/g"
}

# The Base64 form depends on the number of bytes before the value, such as the user of an HTTP login.
add_base64_masks() { # VALUE
    local before encoded skipped
    for before in '' x xx; do
        encoded=$(printf %s "$before$1" | base64 -w0)
        # The signs at both ends also have bits of the neighbours.
        encoded=${encoded:0:(${#before} + ${#1}) * 8 / 6} skipped=$(((${#before} * 8 + 5) / 6))
        add_mask "${encoded:skipped}"
    done
}

# Copies standard input line by line, with *** for the values: as they are, and encoded for URLs, JSON, HTML, shells or Base64.
mask_values() { # VALUES...
    local LC_ALL=C value line commands=()
    for value; do
        while read -r line || [ -n "$line" ]; do add_mask "$line"; done < <(printf %s "$value")
        if [[ ${#value} -ge 8 && $value != *$'\n'* ]]; then add_base64_masks "$value"; fi
    done
    # Other users could read a script in the arguments.
    LC_ALL=C stdbuf -oL sed -E -f <(printf '%s\n' ${commands[@]+"${commands[@]}"})
}

die() {
    echo "acme.sh: $*" >&2
    exit 1
}

# After a power loss, the file has either its earlier lines or the new ones.
put() { # FILE LINES
    { printf '%s\n' "${@:2}" >"$1.$$" && sync "$1.$$" && mv -f "$1.$$" "$1" && sync "$STORE"; } && return
    rm -f "$1.$$"
    die "$1 cannot be written"
}

# OpenSSL 3.0 would read all trusted authorities first, which takes most of its time.
x509() { SSL_CERT_FILE=/dev/null openssl x509 -noout -in "$@" 2>/dev/null; } # FILE OPTIONS

# --- the account ------------------------------------------------------------------------------------------------------

base64url() { base64 -w0 | tr +/ -_ | tr -d =; }

# Source: RFC 7638. The public key of P-256 ends with its two coordinates.
thumbprint() {
    local x y
    x=$(openssl pkey -in "$KEY" -pubout -outform DER 2>/dev/null | tail -c64 | head -c32 | base64url) &&
        y=$(openssl pkey -in "$KEY" -pubout -outform DER | tail -c32 | base64url) &&
        printf '{"crv":"P-256","kty":"EC","x":"%s","y":"%s"}' "$x" "$y" | openssl dgst -sha256 -binary | base64url && echo
}

# HAProxy answers each challenge with the thumbprint in this map.
publish_account() {
    local entry
    entry="account $(thumbprint || echo none)"
    grep -qsxF "$entry" "$MAP" || put "$MAP" "$entry"
    ask_haproxy "set map $MAP $entry" >/dev/null || true
}

# `openssl ec` writes the only form of such a key that lego 4.9 reads.
import_key() {
    local key
    if ! key=$(openssl ec 2>/dev/null) || [[ $(openssl pkey -noout -text_pub <<<"$key") != *prime256v1* ]]; then
        die "the input is no account key"
    fi
    put "$KEY" "$key"
    publish_account
}

create_key() { thumbprint >/dev/null || import_key < <(openssl ecparam -name prime256v1 -genkey -noout); }

# --- certificates -----------------------------------------------------------------------------------------------------

prepare() {
    local name text
    for name in ${DOMAINS//\*/_}; do
        if [ -s "$STORE/$name.pem" ]; then continue; fi
        text=$(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -days 365 \
            -subj '/CN=placeholder of rancher-gen' -addext "subjectAltName=DNS:${name/#_/*}" 2>/dev/null) || die "OpenSSL cannot create a placeholder"
        put "$STORE/$name.pem" placeholder "$text"
    done
    [ -s "$MAP" ] || put "$MAP" "account $(thumbprint || echo none)"
}

phase() { # START END NOW
    if (($3 >= $2)); then
        echo expired
    elif ((4 * ($3 - $1) >= 3 * ($2 - $1))); then
        echo overdue
    elif ((3 * ($3 - $1) >= 2 * ($2 - $1))); then
        echo due
    else
        echo fresh
    fi
}

# Prints the phase and the day of expiry. A certificate of another directory counts as missing.
age() { # NAME
    local file=$STORE/$1.pem times
    if [ "$(head -n1 "$file" 2>/dev/null)" = "$DIRECTORY" ] && times=$(x509 "$file" -dates | cut -d= -f2 | date -f - +%s); then
        echo "$(phase "${times%$'\n'*}" "${times#*$'\n'}" "$(date +%s)") $(date -ud "@${times#*$'\n'}" +%F)"
    else
        echo missing -
    fi
}

is_loaded() { # NAME
    local digest
    digest=$(x509 "$STORE/$1.pem" -fingerprint -sha1 | tr -d :) && [[ $(ask_haproxy "show ssl cert $STORE/$1.pem") == *"${digest#*=}"* ]]
}

# A reload would forget which targets are down or drained, so it is the second choice. An empty line ends the text of a command.
load() { # NAME
    local file=$STORE/$1.pem
    if is_loaded "$1"; then return; fi
    ask_haproxy "set ssl cert $file <<"$'\n'"$(sed '1d; /^$/d' "$file")"$'\n' >/dev/null || return
    ask_haproxy "commit ssl cert $file" >/dev/null
    is_loaded "$1" || systemctl reload haproxy
}

# Prints the name, the state, the day of expiry and the last problem, with tabs between them.
describe() { # NAME
    local age expiry state=pending problem=''
    read -r age expiry < <(age "$1")
    if [[ -e $STORE/$1.dns && -z $DNS_PROVIDER ]]; then
        state=waiting-for-dns problem=$(<"$STORE/$1.dns")
    elif read_failure "$1"; then
        state=failed problem="$REASON. The timer tries again after $(date -ud "@$RETRY" '+%F %R') UTC"
    elif [ ! -s "$KEY" ] && [ "$PROXIES" != 1 ]; then
        problem="this proxy has no account key: run \`rancher-gen deploy\`"
    fi
    case $age in
    fresh) state=valid problem='' ;;
    due) state=valid ;;
    overdue | expired) state=$age ;;
    esac
    if [ "$state" = valid ] && ! is_loaded "$1"; then state=failed problem='HAProxy does not run, or has not loaded the certificate'; fi
    printf '%s\t%s\t%s\t%s\n' "${1/#_/*}" "$state" "$expiry" "$problem"
    [ "$state" = valid ]
}

status() {
    local name code=0
    for name in ${DOMAINS//\*/_}; do describe "$name" || code=3; done
    return "$code"
}

# --- the test before an order, because authorities limit failed validations -----------------------------------------------

# Unlike `ahostsv6`, `hosts` finds AAAA records on a node without IPv6 too.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
LOOK_UP='getent -s dns ahostsv4 "$0."; getent -s dns hosts "$0."; true'
# The servers that systemd-resolved asks.
UPSTREAM=/run/systemd/resolve/resolv.conf

is_local_name() { [ "$1" = "${HOSTNAME,,}" ] || getent -s files hosts "$1" >/dev/null; } # NAME

look_up_upstream() { # NAME
    grep -qs '^nameserver' "$UPSTREAM" && unshare --mount bash -c "mount --bind $UPSTREAM /etc/resolv.conf || exit; $LOOK_UP" "$1" 2>/dev/null
}

# The authority sees neither /etc/hosts nor the node's host name. A local resolver answers from both, and cloud-init writes
# `127.0.1.1 NAME` for a server that is named like its domain. Such an answer also hides the real records.
records() { # NAME
    if is_local_name "$1"; then
        { look_up_upstream "$1" || bash -c "$LOOK_UP" "$1"; } | grep -Ev '^(127\.|::1 )'
    else
        bash -c "$LOOK_UP" "$1"
    fi | cut -d' ' -f1 | sort -u
}

# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
challenge() { # NAME ADDRESS
    timeout 5 bash -c 'exec 3<>"/dev/tcp/$2/80" &&
        env printf "GET /.well-known/acme-challenge/test HTTP/1.0\r\nHost: %s\r\nUser-Agent: rancher-gen\r\n\r\n" "$1" >&3 && head -c 8000 <&3' - "$@" 2>/dev/null | tr -d '\0'
}

is_own() { [[ " $PUBLIC " == *" $1 "* ]]; } # ADDRESS

# Prints why the authority would not reach the proxies. A node often cannot connect to an address that its router translates.
# So silence counts only if the proxies' public addresses are known, this is none of them, and no other proxy is in front.
dns_problem() { # NAME THUMBPRINT
    local address addresses answer silent='' has_front=''
    addresses=$(records "$1")
    if [ -z "$addresses" ]; then echo 'it has no A or AAAA record' && return; fi
    for address in $addresses; do
        answer=$(challenge "$1" "$address")
        # A CDN can redirect all plain requests. The authority follows, and port 443 answers challenges too.
        if [[ -n $BEHIND && ${answer,,} == *$'\n'"location: https://$1"*/acme-challenge/test* ]]; then has_front=yes && continue; fi
        # A CDN can take this node for a bot, and still let the authority pass.
        if [[ -n $BEHIND && $answer == HTTP/1.?' 403 '* ]] && ! is_own "$address"; then has_front=yes && continue; fi
        case $answer in
        *$'\n'"test.$2") is_own "$address" || has_front=yes ;;
        '') is_own "$address" || silent=$address ;;
        *$'\n'test.*) echo "it points to $address, a proxy without this account key" && return ;;
        *) echo "it points to $address, where another server answers" && return ;;
        esac
    done
    if [[ -n $silent && -n $PUBLIC && -z $has_front ]]; then echo "it points to $silent, which does not answer on port 80"; fi
}

# --- the shared TXT record --------------------------------------------------------------------------------------------

# All proxies write the same record, and some providers replace its other values. So the clock gives the timers their turns,
# which needs no answer from another proxy. An order starts early enough to end within its turn.
TURN_SECONDS=1800 DNS_ORDER_SECONDS=1200

has_turn() {
    local now
    if [[ -z $DNS_PROVIDER || $PROXIES == 1 ]]; then return; fi
    now=$(date +%s)
    ((now / TURN_SECONDS % PROXIES == POSITION && now % TURN_SECONDS < TURN_SECONDS - DNS_ORDER_SECONDS))
}

# The names that this run has ordered.
ORDERED=''

# A name and its wildcard have one record, and the authority can still have its last value: Let's Encrypt caches for 60 s.
# lego has a variable for this wait, but applies it only within one order.
wait_for_record() { # NAME
    local seconds=60 pattern='_SEQUENCE_INTERVAL=([0-9]+)( |$)'
    if [[ " $ORDERED " != *" _.$1 "* ]]; then return; fi
    if [[ ${DNS_SETTINGS[*]} =~ $pattern ]]; then seconds=${BASH_REMATCH[1]}; fi
    sleep "$seconds"
}

# --- orders -----------------------------------------------------------------------------------------------------------

# Let's Encrypt allows five failed validations of a name in an hour, for all proxies together.
pause_after() { # FAILURES
    local seconds=$((900 * PROXIES << ($1 > 7 ? 6 : $1 - 1)))
    echo $((seconds > 43200 ? 43200 : seconds))
}

read_failure() { # NAME: sets FAILURES, RETRY and REASON
    local directory
    read -r directory FAILURES RETRY REASON 2>/dev/null <"$STORE/$1.failed" && [ "$directory" = "$DIRECTORY" ] && return
    FAILURES=0 RETRY=0
    return 1
}

record_failure() { put "$STORE/$1.failed" "$DIRECTORY $2 $(($(date +%s) + $(pause_after "$2"))) $3"; } # NAME FAILURES REASON

# lego starts from an empty folder, and finds the account by its key.
call_lego() { # SECONDS NAME OPTIONS
    local host=${DIRECTORY#https://}
    host=${host%%/*}
    rm -rf "$WORK" && mkdir "$WORK" && install -D -m 600 "$KEY" "$WORK/accounts/${host//:/_}/$EMAIL/keys/$EMAIL.key" || return
    local command=(timeout --verbose "$1" lego --server "$DIRECTORY" --path "$WORK" --email "$EMAIL" --accept-tos --key-type ec256
        --domains "${2/#_/*}" "${@:3}" run)
    # The subshell keeps the provider's variables away from this script and from other programs.
    (
        # lego before 4.9 follows a CNAME record only with this variable.
        if [ "$3" = --dns ]; then export LEGO_EXPERIMENTAL_CNAME_SUPPORT=true "${DNS_SETTINGS[@]}" "${DNS_SECRETS[@]}"; fi
        exec "${command[@]}" </dev/null >/dev/null
    )
}

# With a web root, lego needs no port.
prove_by_http() { call_lego 180 "$1" --http --http.webroot "$WORK"; } # NAME

call_provider() { # SECONDS NAME
    local address log target options=(--dns "$DNS_PROVIDER")
    for address in $RESOLVERS; do options+=(--dns.resolvers "$address"); done
    log=$(call_lego "$@" "${options[@]}" 2>&1) && return
    log=$(without_secrets "$log")
    # A wrong login also fails the removal of the record, which would repeat the error.
    grep -v 'acme: cleaning up failed' <<<"$log"
    target=$(sed -n 's/.*Found CNAME entry for .*: "\(.*\)\."$/\1/p' <<<"$log" | tail -n1)
    if [ -n "$target" ]; then echo "(lego has followed a CNAME record to $target. LEGO_DISABLE_CNAME_SUPPORT: \"true\" under \`environment\` prevents that)"; fi
    return 1
}

# It asks for a name that nobody has. After a question for `_acme-challenge`, the resolver would keep the wildcard's answer for lego.
has_wildcard_cname() { # NAME
    local unused=rancher-gen-$RANDOM.${1#_.}
    bash -c "$LOOK_UP" "$unused" | awk -v unused="$unused" '{ sub(/\.$/, "", $NF) }
        $2 == "STREAM" && NF == 3 && $3 != unused || $2 !~ /^(STREAM|DGRAM|RAW)$/ && NF > 2 { found = 1 } END { exit !found }'
}

prove_without_cname() { # NAME
    local DNS_SETTINGS=("${DNS_SETTINGS[@]}" LEGO_DISABLE_CNAME_SUPPORT=true LEGO_EXPERIMENTAL_CNAME_SUPPORT=false)
    call_provider "$DNS_ORDER_SECONDS" "$1"
}

# A wildcard CNAME record also answers for `_acme-challenge`, and lego would take it for a delegation. A TXT record of that name
# overrides it. The zone can have a real delegation too, so that is the second attempt.
prove_by_dns() { # NAME
    local name=$1 direct_log log end=$((SECONDS + DNS_ORDER_SECONDS))
    # shellcheck source=/dev/null
    . "$SECRETS" 2>/dev/null || { echo "$SECRETS cannot be read: run \`rancher-gen deploy\`" && return 1; }
    if [[ ${DNS_SETTINGS[*]} == *LEGO_DISABLE_CNAME_SUPPORT=* ]] || ! has_wildcard_cname "$name"; then
        call_provider "$DNS_ORDER_SECONDS" "$name"
        return
    fi
    direct_log=$(prove_without_cname "$name") && return
    if [ "$SECONDS" -ge "$end" ]; then echo "$direct_log" && return 1; fi
    log=$(call_provider "$((end - SECONDS))" "$name") && return
    echo "in its own zone: $(last_error <<<"$direct_log" | tail -c250)."
    echo "Behind its CNAME record: $(last_error <<<"$log" | tail -c300)"
    return 1
}

# A provider's error can quote its request. A value is encoded in the query of a URL, and can be a list of several tokens.
without_secrets() { # TEXT
    local entry parts values=()
    for entry in "${DNS_SECRETS[@]}"; do
        IFS=$' \t\r\n,:"' read -rd '' -a parts <<<"${entry#*=}"
        values+=("${entry#*=}" "${parts[@]}")
    done
    # The queries come first, because a part of a secret can be the scheme of their URL.
    sed -E 's|(https?://[^ ?"]*\?)[^ "]*|\1***|g' <<<"$1" | mask_values "${values[@]}"
}

# The authority can have another way to the proxies than this node, so the test must not let a certificate expire.
may_try_http() { # NAME
    local name=$1
    [[ " $PROVABLE_BY_HTTP " == *" $name "* ]] || return 1
    [[ $(age "$name") =~ ^(overdue|expired) || -z $(dns_problem "$name" "$(thumbprint)") ]]
}

# The provider need not have the zone of each domain, so a public site keeps the way that works without it.
run_lego() { # NAME
    local log
    if [ -z "$DNS_PROVIDER" ]; then prove_by_http "$1"; return; fi
    log=$(prove_by_dns "$1") && return
    if may_try_http "$1" && prove_by_http "$1" 2>/dev/null; then return; fi
    echo "$log"
    return 1
}

last_error() { sed -E '/\[INFO\]/d; s|^[0-9/]{10} [0-9:]{8} ||' | tail -n4 | tr -s '[:cntrl:] ' ' ' | sed 's/[ .]*$//' | cut -c-600; }

issued_file() { echo "$STORE/$1.$(sha256sum <<<"$DIRECTORY" | cut -c-12).issued"; } # NAME

order() { # NAME, after `read_failure`
    local log public files=$WORK/certificates/$1 count=$FAILURES
    # An attempt ahead of the timer does not double its wait.
    if [ "$(date +%s)" -ge "$RETRY" ]; then count=$((count + 1)); fi
    # The record comes first, so that neither a crash nor a full disk repeats orders.
    record_failure "$1" "$count" 'an order has started, and has not finished'
    echo "ordering a certificate for ${1/#_/*}"
    if ! log=$(run_lego "$1" 2>&1); then
        record_failure "$1" "$count" "$(last_error <<<"$log")"
    elif ! public=$(x509 "$files.crt" -pubkey) || [ "$public" != "$(openssl pkey -in "$files.key" -pubout)" ]; then
        record_failure "$1" "$count" 'the certificate is for another key, probably of a proxy that ordered at the same time'
    else
        put "$STORE/$1.pem" "$DIRECTORY" "$(<"$files.crt")" "$(<"$files.key")"
        put "$(issued_file "$1")" "$(<"$STORE/$1.pem")"
        rm -f "$STORE/$1.failed"
    fi
    rm -rf "$WORK"
}

# An order through a DNS provider can take 20 minutes on each proxy. So a deployment leaves a failed renewal to the timer,
# unless it has changed the settings or the login.
is_left_to_timer() { # NAME AGE
    local failure=$STORE/$1.failed age=$2
    [[ -n $DNS_PROVIDER && $age =~ ^(due|overdue) && ! $SETTINGS -nt $failure && ! $SECRETS -nt $failure ]] && deployment_runs
}

order_if_due() { # NAME THUMBPRINT order|renew
    local age problem=''
    age=$(age "$1")
    if [[ $age == missing* && -s $(issued_file "$1") ]]; then put "$STORE/$1.pem" "$(<"$(issued_file "$1")")" && age=$(age "$1"); fi
    if [[ $age == fresh* ]]; then return; fi
    if read_failure "$1" && [ "$(date +%s)" -lt "$RETRY" ]; then
        if [ "$3" = renew ] || is_left_to_timer "$1" "$age"; then return; fi
    fi
    if [ -n "$DNS_PROVIDER" ]; then
        wait_for_record "$1"
        if [ "$3" = renew ] && ! has_turn; then return; fi
    else
        problem=$(dns_problem "$1" "$2")
    fi
    # The authority can have another way to the proxies than this node, so the test must not let a certificate expire.
    if [[ -n $problem && $age =~ ^(missing|due) ]]; then put "$STORE/$1.dns" "$problem" && return; fi
    rm -f "$STORE/$1.dns"
    order "$1"
    ORDERED+=" $1"
}

order_all() { # order|renew
    local name account
    prepare
    if [ "$PROXIES" = 1 ]; then create_key; fi
    publish_account
    if account=$(thumbprint); then
        [[ -n $DNS_PROVIDER || $(ask_haproxy "show map $MAP") == *"$account"* ]] ||
            die "HAProxy does not answer challenges. See: systemctl status haproxy"
        for name in ${DOMAINS//\*/_}; do
            order_if_due "$name" "$account" "$1"
            load "$name"
        done
    fi
    status
}

replace() { # NAME
    local name is_known=''
    for name in ${DOMAINS//\*/_}; do [ "$name" != "$1" ] || is_known=yes; done
    [ -n "$is_known" ] || die "${1/#_/*} is not among the domains of this proxy: $DOMAINS"
    thumbprint >/dev/null || die "this proxy has no account key: run \`rancher-gen deploy\`"
    read_failure "$1"
    order "$1"
    # The status would hide the failure, because the old certificate is still fresh.
    if read_failure "$1"; then die "${1/#_/*} keeps its certificate: $REASON"; fi
    load "$1"
    describe "$1"
}

# The second line of its lock is the uptime at which the lock expires.
deployment_runs() {
    local expiry
    expiry=$(sed -n 2p "$DEPLOYMENT" 2>/dev/null) && [ "${expiry:-0}" -gt "$(cut -d. -f1 /proc/uptime)" ]
}

lock() { { mkdir -p "$STORE" && exec 9<"$STORE" && flock 9; } || die "$STORE cannot be locked"; }

main() { # ACTION
    export LC_ALL=C
    umask 077
    PATH=$PATH:/usr/local/sbin:/usr/local/bin
    # shellcheck source=/dev/null
    . "$SETTINGS" || exit 1
    if [ -e "$STORE" ] && [ ! -r "$STORE" ]; then die "only root can read the certificates"; fi
    case $* in
    status) status ;;
    order) lock && order_all order ;;
    renew) lock && { deployment_runs || order_all renew; } ;;
    "replace ${2-}") lock && replace "${2/#\*/_}" ;;
    # The start of HAProxy must not wait for an order.
    prepare) mkdir -p "$STORE" && prepare ;;
    account) thumbprint ;;
    export-key) lock && create_key && cat "$KEY" ;;
    import-key) lock && import_key ;;
    *) sed -n 's/^#   //p' "${BASH_SOURCE[0]}" >&2 && exit 2 ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
