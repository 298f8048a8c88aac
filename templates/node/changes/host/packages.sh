# --- packages of host processes -------------------------------------------------------------------------------------
# Owns their installation, during which no service of a package may start.

POLICY=/usr/sbin/policy-rc.d
NO_CLUSTER=/etc/postgresql-common/createcluster.d/rancher-gen.conf
HAS_ALL_PACKAGES=''

# Sets MISSING_PACKAGES, and fails if there are none.
lacks_packages() {
    local name names='' installed='' missing=()
    # Listing all packages is slow, and a deployment needs it once.
    if [ -n "$HAS_ALL_PACKAGES" ] || [[ -n $HOLDER && -e $HERE.checked ]]; then return 1; fi
    for name in $PROCESSES; do names+=$'\n'$(process_setting "$HERE" "$name" package); done
    if [ -n "${names//$'\n'/}" ]; then
        if command -v dpkg-query >/dev/null 2>&1; then
            installed=-$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides} \n' | grep '^installed ' | tr , ' ')
        fi
        for name in $(echo "$names" | sort -u); do has_package "$name" "$installed" || missing+=("$name"); done
    fi
    # A minimal system of the Red Hat family has no tar, which copies of data need too.
    if wants_kubernetes || command -v dnf >/dev/null 2>&1; then command -v tar >/dev/null 2>&1 || missing+=(tar); fi
    if { wants_kubernetes && [ -z "$K8S_AIR_GAP" ]; } || [ -n "$ALERT_SECRETS" ]; then command -v curl >/dev/null 2>&1 || missing+=(curl ca-certificates); fi
    if wants_mesh; then
        command -v wg >/dev/null 2>&1 || missing+=(wireguard-tools)
        if lacks_wireguard; then missing+=(wireguard-go); fi
    fi
    if wants_automatic_updates && ! command -v unattended-upgrade >/dev/null 2>&1; then missing+=(unattended-upgrades); fi
    if lacks_time_service; then missing+=("$(package_for systemd-timesyncd chrony)"); fi
    # restic starts ssh, which newer packages of sshd do not bring.
    if ! command -v ssh >/dev/null 2>&1 && grep -qs '^REPOSITORY=.\?sftp:' "$HERE"/backups/*/backup.conf; then
        missing+=("$(package_for openssh-client openssh-clients)")
    fi
    if lacks_nvme_tool; then missing+=(nvme-cli); fi
    # On other nodes, the packages of the engine bring iptables.
    if [ -e "$HERE/iptables/firewall.sh" ] && { ! has_engine || [ -n "$PROCESSES" ]; }; then
        command -v iptables >/dev/null 2>&1 || missing+=(iptables)
        [ -z "$SETS" ] || command -v ipset >/dev/null 2>&1 || missing+=(ipset)
    fi
    if [ -e "$HERE/iptables/traffic.list" ] && [[ " ${missing[*]-} " != *' ipset '* ]]; then command -v ipset >/dev/null 2>&1 || missing+=(ipset); fi
    MISSING_PACKAGES=${missing[*]-}
    if [ -z "$MISSING_PACKAGES" ]; then HAS_ALL_PACKAGES=yes && return 1; fi
}

# Debian's packages start their services at once. etcd would store a cluster of one, and ignore the members that come later.
# Sources: /usr/share/doc/init-system-helpers/README.policy-rc.d.gz; pg_createcluster(1), `create_main_cluster`.
forbid_starts() {
    if [ -e "$POLICY" ] || [ -L "$POLICY" ]; then mv "$POLICY" "$POLICY.before-rancher-gen" || return; fi
    # It affects only this run, so it does no harm if a power loss leaves it behind.
    printf '%s\n' '#!/bin/sh' "[ -z \"\$RANCHER_GEN_INSTALLS\" ] || exit 101" \
        "[ ! -x $POLICY.before-rancher-gen ] || exec $POLICY.before-rancher-gen \"\$@\"" >"$POLICY.rancher-gen-new" &&
        chmod 755 "$POLICY.rancher-gen-new" && mv "$POLICY.rancher-gen-new" "$POLICY" || return
    # The package's own unit runs the cluster `main`.
    if grep -qs "^unit${TAB}postgresql[@.]" "$HERE"/processes/*/settings; then return; fi
    mkdir -p "${NO_CLUSTER%/*}" && echo 'create_main_cluster = false' >"$NO_CLUSTER"
}

# Also cleans up after an interrupted run.
finish_packages() {
    local unit
    if ! is_installing_packages; then return; fi
    if grep -qs RANCHER_GEN_INSTALLS "$POLICY"; then change rm -f "$POLICY"; fi
    change mv "$POLICY.before-rancher-gen" "$POLICY" 2>/dev/null
    change rm -f "$NO_CLUSTER"
    change rmdir "${NO_CLUSTER%/*}" "${NO_CLUSTER%/*/*}" 2>/dev/null
    # The next boot would start them with the settings of their packages.
    if [ "${1-}" = now ]; then
        for unit in $(newly_enabled_services); do attempt systemctl disable "$unit"; done
    fi
    forget_enabled_services
}

fetch_packages() { # NAMES
    if command -v apt-get >/dev/null 2>&1; then
        forbid_starts || return
        export RANCHER_GEN_INSTALLS=yes
        # One repository that is down need not stop the installation.
        "${APT[@]}" update # never empty
        # An interrupted run leaves packages unconfigured.
        DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a
        # Only our settings turn it on. Otherwise it would go on without them, and update the databases too.
        if [[ " $* " == *' unattended-upgrades '* ]]; then
            debconf-set-selections <<<'unattended-upgrades unattended-upgrades/enable_auto_updates boolean false' || return
        fi
        # Ubuntu's needrestart would restart other services.
        NEEDRESTART_SUSPEND=yes "${APT[@]}" install --no-install-recommends --no-remove -o Dpkg::Options::=--force-confold "$@" # never empty
    else
        "$(command -v dnf || echo yum)" -y install "$@"
    fi
}

# restic 0.11 passes the check of a damaged backup. An installed node only gets a note, so that it can still be repaired.
restic_is_usable() {
    local version text
    if [ ! -d "$HERE/backups" ] || { [ -d "$ETC/backups" ] && [ "$ACTION" != inspect ]; }; then return; fi
    read -r _ version _ < <(restic version 2>/dev/null) && [[ $version =~ ^0\.([0-9]|1[0-3])\. ]] || return 0
    text="backups need restic 0.14 or later, and this is $version. Put a newer one from github.com/restic/restic/releases into /usr/local/bin"
    if [ -d "$ETC/backups" ]; then say "  note: $text"; else die "$text"; fi
}

# Packages that are there stay as they are, whatever their version.
install_packages() { # [PACKAGE]: only this one
    local names target told failed='' absent=()
    finish_packages
    lacks_packages || return 0
    names=${1-$MISSING_PACKAGES}
    progress packages
    say "$NODE: install packages, without starting them: $names"
    if [ -n "$DRY" ]; then return; fi
    command -v apt-get dnf yum >/dev/null 2>&1 ||
        die "this host has neither apt nor dnf. Install the packages yourself and remove them from \`packages\`"
    while IFS= read -r target; do [ -e "$target" ] || absent+=("$target"); done < <(process_targets)
    record_enabled_services
    # shellcheck disable=SC2086 # names of packages
    waiting_for 'the package manager, which first waits for any other run of it' '' change_quietly fetch_packages $names </dev/null || failed=yes
    finish_packages now
    # The package manager does not know the files that a package's scripts write.
    for target in ${absent[@]+"${absent[@]}"}; do keep_original "$target"; done
    if [ -n "$failed" ]; then
        printf '%s\n' "$told" | tail -n 12 | sed 's/^/    /' >&2
        if [[ " $names " == *' restic '* ]] && ! command -v apt-get >/dev/null 2>&1; then
            echo "    The Red Hat family has restic in EPEL. On Rocky Linux and AlmaLinux: dnf install epel-release" >&2
        fi
        if [[ " $names " == *' unattended-upgrades '* ]]; then
            echo "    For a node without automatic updates: systemctl mask apt-daily-upgrade.timer" >&2
        fi
        die "the packages cannot be installed, and no service was changed. Check their names, and whether this host reaches its package repositories"
    fi
    change systemctl daemon-reload
    # It keeps its list of time services until it ends, and starts again on demand.
    if [[ " $names " =~ \ (systemd-timesyncd|chrony)\  ]]; then change systemctl stop systemd-timedated.service; fi
    plan
}
