#!/bin/bash
# Guards the firewall and the data of this node between deployments. Rendered by rancher-gen, the same on every node.
# The rendered units call this script:
#
#   guard.sh round             bring a lost firewall or tunnel back, notice the first files of a folder, and start the services whose data has arrived
#   guard.sh before-docker     keep Docker from starting the containers whose data is missing
#   guard.sh waiting NAMES     print the containers among these that have to wait for their data
#   guard.sh may-start NAME    fail if the data of a host process, a job or a container is missing
#   guard.sh may-save SERVICE  fail if a service does not run on its recorded data
#   guard.sh networks          create the missing networks of networks.list with the MTU of this node, if that is small
#
# guarded.list has a line for each folder or volume of each container, process and job: NAME, SERVICE, FOLDER, NEED and UNIT.
# NEED is `own` for data that exists only here, `member` if other members can copy it, and `mount` if only its disk matters.
set -u

HERE=${BASH_SOURCE[0]%/*}
FIREWALL=/etc/rancher-gen/iptables/firewall.sh
DAEMON=/etc/docker/daemon.json
INSTALLER_LOCK=/run/rancher-gen-install.lock
# It has an empty file for each container or process that was kept from starting.
WAITING=/run/rancher-gen-waiting-for-data
TAB=$'\t'
# Docker's folder, while Docker cannot be asked.
DOCKER_ROOT=''

. node/base/doubt.sh
. node/base/lines.sh

. node/system/systemd.sh

. node/system/docker.sh

. node/system/volumes.sh

. node/system/disks.sh

. node/system/mtu.sh

. node/state/identities.sh

. node/state/mesh.sh

guarded() { [ ! -e "$HERE/guarded.list" ] || cat "$HERE/guarded.list"; }

find_data() { # FOLDER|VOLUME
    if [[ -n $DOCKER_ROOT && $1 != /* ]]; then echo "$DOCKER_ROOT/volumes/$1/_data"; else locate_data "$1"; fi
}

# An installer that runs records the folders itself. Before systemd 231, a process runs this as its own user.
follow_data() { # FOLDER|VOLUME PATH
    if is_empty "$2" || [ "$EUID" != 0 ]; then return; fi
    { flock -n 8 && accept_files "$1" "$2"; } 8>>"$INSTALLER_LOCK"
}

# From its first file on, a folder has something to lose.
notice_first_files() {
    local folder path
    while IFS= read -r folder; do
        if path=$(find_data "$folder") && [ "$(state_of_data "$folder" "$path")" != unmounted ]; then follow_data "$folder" "$path"; fi
    done < <(folders_without_files)
}

# Prints the reason, and succeeds if there is one.
why_waiting() { # NAME
    local name folder need path
    while IFS=$TAB read -r name _ folder need _; do
        if [ "$name" != "$1" ]; then continue; fi
        path=$(find_data "$folder")
        case $? in
        1) continue ;;
        # The next round asks again.
        2) echo "$1 does not start yet, because Docker cannot tell where $folder is" && return ;;
        esac
        case $(state_of_data "$folder" "$path")/$need in
        # The service can rewrite all files that show this.
        copied/*) follow_data "$folder" "$path" ;;
        unmounted/*) echo "$1 does not start, because $(missing_mount_of "$path") is not mounted" && return ;;
        empty/own | empty/member) echo "$1 does not start, because its data in $folder is gone" && return ;;
        esac
    done < <(guarded)
    return 1
}

# Succeeds if a container or a process has to wait, and then leaves a mark for `start_waiting`.
must_wait() { # NAME
    why_waiting "$1" >&2 || return 1
    # Before systemd 231, a process runs this as its own user.
    { mkdir -p "$WAITING" && : >"$WAITING/$1"; } 2>/dev/null
    return 0
}

print_waiting() { # NAMES
    local name
    for name in $(guarded | cut -f1 | uniq); do
        if [[ " $* " == *" $name "* ]] && must_wait "$name"; then echo "$name"; fi
    done
}

# At its start, Docker applies the restart policy only to containers with HasBeenStartedBefore, and the next start of a container
# sets it again. Source: `restore` in moby's daemon/daemon.go. Nothing else stops that restart without a change of the container.
before_docker() {
    local name file mount
    # All containers and volumes are on that disk.
    if mount=$(missing_mount_of_docker); then echo "Docker waits until $mount is mounted"; fi
    while missing_mount_of_docker >/dev/null; do sleep 2; done
    DOCKER_ROOT=$(docker_root)
    for name in $(guarded | cut -f1 | uniq); do
        while IFS= read -r file; do
            must_wait "$name" || continue
            # The new file is on the disk before it replaces the old one.
            cp -p "$file" "$file.rancher-gen" &&
                sed -i 's/"HasBeenStartedBefore":true/"HasBeenStartedBefore":false/' "$file.rancher-gen" &&
                sync "$file.rancher-gen" && mv -f "$file.rancher-gen" "$file"
        done < <(grep -lsF "\"Name\":\"/$name\"" "$DOCKER_ROOT"/containers/*/config.v2.json)
    done
}

# Fails if it is too early, so that the next round tries again.
start_with_data() { # NAME UNIT
    local action
    read_unit_states "$2"
    case $2/$ANSWER in
    # A job waits for its next run.
    rancher-gen-job@*) return 0 ;;
    rancher-gen-person.service/active | rancher-gen-person.service/failed)
        if ! docker_is_stopped && container_runs "$1"; then return 0; fi
        action=reload-or-restart
        ;;
    rancher-gen-person.service/*) return 1 ;;
    */active) return 0 ;;
    */inactive | */failed) action=start ;;
    *) return 1 ;;
    esac
    # An installer can have replaced only some files so far. It starts the services itself.
    flock -n "$INSTALLER_LOCK" systemctl --no-block "$action" "$2" && echo "$1 starts, because its data is there"
}

start_waiting() {
    local name unit
    if [ ! -d "$WAITING" ]; then return; fi
    while IFS=$TAB read -r name unit; do
        if [ ! -e "$WAITING/$name" ] || why_waiting "$name" >/dev/null; then continue; fi
        # In a subshell, a question without an answer holds up only this service.
        if (start_with_data "$name" "$unit"); then rm -f "$WAITING/$name"; fi
    done < <(guarded | cut -f1,5 | uniq)
}

may_save() { # SERVICE
    local name service folder need path
    notice_first_files
    while IFS=$TAB read -r name service folder need _; do
        if [ "$service" != "$1" ]; then continue; fi
        path=$(find_data "$folder")
        case $? in
        1) continue ;;
        2) echo "Docker cannot tell where $folder is" >&2 && return 1 ;;
        esac
        case $(state_of_data "$folder" "$path")/$need in
        unmounted/* | empty/own | empty/member | replaced/own) ;;
        *) hidden_mounts "$name" | cut -f1,2 | grep -qxF -- "$name$TAB$folder" || continue ;;
        esac
        echo "$service does not run on its recorded data in $folder" >&2
        return 1
    done < <(guarded)
}

# Like `small_mtu`, with the tunnel of a mesh. That one is always below Docker's default.
mtu_for_networks() {
    local tunnel other
    read -r tunnel 2>/dev/null </sys/class/net/rgen-mesh/mtu || { small_mtu; return; }
    if other=$(small_mtu) && [ "$other" -lt "$tunnel" ]; then echo "$other"; else echo "$tunnel"; fi
}

# A line of networks.list has the name of a network, and then the words after `docker network create`.
# If the creation fails here, the caller's own command creates the network, or tells why it cannot.
create_networks() {
    local mtu words
    if [ ! -e "$HERE/networks.list" ] || ! mtu=$(mtu_for_networks); then return 0; fi
    while IFS=$TAB read -ra words; do
        if docker_has network "${words[0]}"; then continue; fi
        docker network create -o "com.docker.network.driver.mtu=$mtu" "${words[@]:1}" >/dev/null # never empty
    done <"$HERE/networks.list"
    return 0
}

# An installer can be changing the tunnel.
repair_mesh() {
    has_mesh || return 0
    installed_mesh fault >/dev/null
    case $? in
    0) { if flock -n 8; then installed_mesh repair; fi; } 8>>"$INSTALLER_LOCK" ;;
    1) return 0 ;;
    # mesh.sh cannot tell, and has printed the reason.
    *) return 1 ;;
    esac
}

main() { # ACTION OPERANDS
    local code=0
    export LC_ALL=C
    trap 'if explain_doubt guard.sh; then exit 1; fi' EXIT
    # A process or a job can set its own PATH.
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$PATH
    case ${1-} in
    round)
        if [ -e "$FIREWALL" ]; then bash "$FIREWALL" repair || code=1; fi
        repair_mesh || code=1
        notice_first_files
        start_waiting
        return "$code"
        ;;
    before-docker) before_docker ;;
    waiting) print_waiting "${@:2}" ;;
    may-start) ! must_wait "$2" ;;
    may-save) may_save "$2" ;;
    networks) create_networks ;;
    *) sed -n 's/^#   //p' "$HERE/guard.sh" >&2 && exit 2 ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
