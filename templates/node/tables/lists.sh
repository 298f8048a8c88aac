# --- the other rendered lists ----------------------------------------------------------------------------------------
# Owns their reading.

certificate_list() { [ ! -e "$HERE/installer/certificates.list" ] || cat "$HERE/installer/certificates.list"; }

# Prints a line for each mount of a volume, the writers first: the volume, the container, the writer, and the entry of `volumes`.
# The writer is `owner=` with the ids of `volume-owner`, `user=` with the value of `user` if there is one, or `none`.
mounts_of_volume() { awk -F"$TAB" -v volume="$1" '$1 == volume' "$HERE/installer/volumes.list"; } # VOLUME

# guard.sh describes the list.
need_for() { # SERVICE FOLDER
    [ ! -e "$ETC/guarded.list" ] ||
        folder=$2 awk -F"$TAB" -v service="$1" '$2 == service && $3 == ENVIRON["folder"] { print $4; exit }' "$ETC/guarded.list"
}

# Prints a variable of a service's backup.conf, with a line for each value.
# shellcheck disable=SC2016 # the inner bash expands it
backup_setting() { bash -c '. "$0" && printf "%s\n" "${!1}"' "$1/backups/$2/backup.conf" "$3[@]"; } # FOLDER SERVICE NAME

# `restore --from-environment` brings this file. It is outside this folder, because the node keeps a copy of that.
other_storage() { if [ -e "${HERE%/nodes/*}/other-storage.env" ]; then echo "${HERE%/nodes/*}/other-storage.env"; fi; }

ACME=/etc/haproxy/acme.sh

# Prints nothing for a proxy that proves its domains on port 80.
dns_provider_of() { sed -n "s/^DNS_PROVIDER='\?\([^']*\).*/\1/p" "${1%.sh}.conf" 2>/dev/null; } # PATH of an acme.sh

disk_is_new() { [ -e "$HERE/disk.sh" ] && ! cmp -s "$HERE/disk.sh" "$ETC/disk.sh"; }

# The names of the secrets with URLs, which only a reporter of alerts has. The path of this folder's acme.sh, if it has one.
ALERT_SECRETS='' NEW_ACME=''
# "NAME VALUE" for each kernel parameter.
SYSCTLS=()

read_lists() {
    local line path
    ALERT_SECRETS='' NEW_ACME='' SYSCTLS=()
    if [ -e "$HERE/alerts/node.conf" ]; then
        while IFS= read -r line; do
            if [[ $line == WEBHOOK=?* || $line == HEARTBEAT=?* ]]; then ALERT_SECRETS+=" ${line#*=}"; fi
        done <"$HERE/alerts/node.conf"
    fi
    for path in "$HERE"/processes/*/files"$ACME"; do
        if [ -e "$path" ]; then NEW_ACME=$path; fi
    done
    if [ -e "$HERE/sysctl.conf" ]; then
        while IFS= read -r line; do
            if [[ $line =~ ^([^#\ ]+)\ =\ (.*) ]]; then SYSCTLS+=("${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"); fi
        done <"$HERE/sysctl.conf"
    fi
}
