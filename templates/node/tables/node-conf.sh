# --- node.conf and the other settings of this folder -----------------------------------------------------------------
# Owns their reading, and the questions about their lists of containers.

read_settings() {
    printf -v BEGAN '%(%F %T)T' -1
    # shellcheck source=/dev/null
    if [ -r "$HERE/iptables/firewall.conf" ]; then . "$HERE/iptables/firewall.conf"; fi
    # shellcheck source=/dev/null
    . "$HERE/node.conf" || exit 1
    # The word for the services of this node in messages.
    KIND=containers
    if ! has_engine || [ -n "$PROCESSES" ]; then KIND=services; fi
    SYSTEMCTL=(systemctl)
    if ! live; then SYSTEMCTL+=("--root=$ROOT"); fi
    read_jobs
    read_stacks
    read_lists
    read_file_modes
    read_kubernetes_settings
}

read_file_modes() {
    local name mode owner path
    if [ -e "$HERE/installer/files.list" ]; then
        while IFS=$TAB read -r mode owner path; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done <"$HERE/installer/files.list"
    fi
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" file
        while IFS=$TAB read -r mode owner path && [ -n "$path" ]; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done <<<"$PROCESS_SETTING"
    done
}

# A folder without these settings uses the installed ones.
read_kubernetes_settings() {
    local path
    for path in "$HERE/kubernetes.conf" "$ROOT$ETC/kubernetes.conf"; do
        # shellcheck source=/dev/null
        if [ -r "$path" ]; then . "$path" && break; fi
    done
    K8S_DATA=/var/lib/rancher/$K8S_PROGRAM
    K8S_ETC=/etc/rancher/$K8S_PROGRAM
    K8S_BINARY=/usr/local/bin/$K8S_PROGRAM
    K8S_SNAPSHOTS=$K8S_DATA/server/db/snapshots
    K8S_JOIN_FILE=$K8S_ETC/config.yaml.d/50-join.yaml
}

mode_of() { # TARGET: sets FILE_MODE
    FILE_MODE=${MODES_OF["${1#"$ETC"/}"]-}
    case $FILE_MODE:$1 in
    :/etc/profile.d/*) FILE_MODE=644 ;;
    :*.sh) FILE_MODE=755 ;;
    :*) FILE_MODE=644 ;;
    *) FILE_MODE=${FILE_MODE#0} ;;
    esac
}

containers_of() { # STACK: the names of the containers that it should have
    local row
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if [ "${row%% *}" = "$1" ]; then row=${row#* } && echo "${row%% *}"; fi
    done
}

service_of() { # CONTAINER|PROCESS: its service in this folder, or else its name without a number, as in web_2
    local row name service
    for row in ${NAMES[@]+"${NAMES[@]}"}; do
        read -r name service _ <<<"$row"
        if [ "$name" = "$1" ]; then echo "$service" && return; fi
    done
    if [[ $1 =~ _[0-9]+$ && " $PROCESSES " != *" $1 "* ]]; then echo "${1%_*}"; else echo "$1"; fi
}

project_of() { # STACK
    local name=${1,,}
    echo "rancher-gen-${name//./-}"
}
