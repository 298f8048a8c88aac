#!/bin/bash
# The Docker commands of the rendered units that need more than one line. Rendered by rancher-gen, the same on every node.
#
#   containers.sh create-network OPTIONS NAME   run `docker network create`, unless the network exists
#   containers.sh remove-old-networks NAME      remove the earlier networks of the services, which had another range than NAME
#   containers.sh recover PROJECT               clear up after a start of Compose that was interrupted
#   containers.sh free-names PROJECT NAMES      remove the containers with these names that belong to no such Compose project
#   containers.sh retire NAMES                  stop containers, so that they also stay stopped after a reboot
#   containers.sh wait-for-any NAMES            end when the first of these containers exits
#   containers.sh repeat-start UNIT NAMES       start a failed unit again and again, but no container that has stopped since
#   containers.sh remove-job NAME [SECONDS]     remove the container of a job; with SECONDS, let it stop first
#
# Only `remove-job` removes volumes: the anonymous ones of that run.
set -u

HERE=${BASH_SOURCE[0]%/*}
INSTALLER_LOCK=/run/rancher-gen-install.lock
RETRY_SECONDS=15

create_network() { # OPTIONS NAME
    local name=${*: -1}
    docker network inspect "$name" >/dev/null 2>&1 || exec docker network create "$@"
}

# Docker refuses this while a container is still connected.
remove_old_networks() { # NAME
    local present=$1 name
    docker network ls -f name=rancher-gen- | while read -r _ name _; do
        case $name in
        "$present") ;;
        rancher-gen-[0-9]*.[0-9]*-[0-9]*) docker network rm "$name" ;;
        esac
    done >/dev/null 2>&1
}

# Compose before 1.21 leaves the hyphens out of a project's name.
list_project() { # PROJECT OPTIONS of `docker ps`
    local project=$1 label
    for label in "$project" "${project//-/}"; do
        docker ps -aq "${@:2}" --filter "label=com.docker.compose.project=$label"
    done
}

# An interrupted start leaves a container such as 0123456789ab_web, which makes Compose fail. If `web` exists, it has
# the same volumes, so the leftover is removed. Otherwise the leftover is renamed to `web`.
recover() { # PROJECT
    local project=$1 id name
    if [ -z "$(docker ps -aq --filter 'name=[0-9a-f]{12}_')" ]; then return; fi
    for id in $(list_project "$project" --filter name=_); do
        name=$(docker inspect -f '{{.Name}}' "$id")
        [[ $name =~ ^/[0-9a-f]{12}_ ]] || continue
        name=${name#*_}
        if docker inspect "$name" >/dev/null 2>&1; then docker rm -f "$id"; else docker rename "$id" "$name"; fi
    done
}

free_names() { # PROJECT NAMES
    local project=$1 members name id
    members=$(list_project "$project" --no-trunc)
    for name in "${@:2}"; do
        id=$(docker inspect -f '{{.Id}}' "$name") || continue
        [[ $members == *"$id"* ]] || docker rm -f "$id"
    done
}

# Docker would start those with `restart: always` at the next boot. Before 1.11 it cannot change that, so there they are removed.
retire() { # NAMES
    local name
    for name; do
        docker stop "$name" || continue
        [[ $(docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' "$name") == always ]] || continue
        docker update --restart=unless-stopped "$name" || docker rm -f "$name"
    done
}

# `docker wait` with several names waits for all of them.
wait_for_any() { # NAMES
    local name command=(docker wait)
    # That script knows the containers that are kept from starting, and so have not exited.
    if [ -e "$HERE/job.sh" ]; then command=(/bin/bash "$HERE/job.sh" guard docker wait); fi
    for name; do
        {
            "${command[@]}" "$name"
            kill $$
        } &
    done
    wait
}

# Prints a line for each container that exists: its name, `true` if it runs, the time of its last end, and the error of its last start.
# Fails if Docker cannot tell. A request to its socket would start a stopped Docker.
states_of() { # NAMES
    local present name names=()
    systemctl -q is-active docker.service && present=$(docker ps -a --format '{{.Names}}') || return 1
    for name; do
        if grep -qxF -- "$name" <<<"$present"; then names+=("$name"); fi
    done
    if [ -z "${names[*]-}" ]; then return 0; fi
    docker inspect --type=container -f '{{.Name}} {{.State.Running}} {{.State.FinishedAt}} {{json .State.Error}}' "${names[@]}" # never empty
}

start_if_data_is_there() { # NAMES
    local name
    for name; do
        if [ ! -e "$HERE/guarded.list" ] || bash "$HERE/guard.sh" may-start "$name"; then docker start "$name"; fi
    done
}

# The unit starts all containers. So if one has ended since the first states were read, only the others start, without the unit.
start_again() { # UNIT FIRST-STATES STATES
    local unit=$1 first_states=$2 states=$3 name running ended error due=() has_stopped=''
    while read -r name running ended error; do
        if [ "$running" != false ]; then continue; fi
        if [[ $error != '""' || $'\n'$first_states == *$'\n'"$name false $ended "* ]]; then due+=("${name#/}"); else has_stopped=yes; fi
    done <<<"$states"
    if [ -n "$has_stopped" ]; then start_if_data_is_there ${due[@]+"${due[@]}"}; else systemctl start --no-block "$unit"; fi
}

repeat_start() { # UNIT NAMES
    local unit=$1 first_states states has_first_states=''
    while :; do
        if [ -z "$has_first_states" ] && first_states=$(states_of "${@:2}"); then has_first_states=yes; fi
        sleep "$RETRY_SECONDS"
        # A unit whose dependency has failed is `inactive`.
        case $(systemctl is-active "$unit") in
        active | reloading) return 0 ;;
        failed | inactive) ;;
        *) continue ;;
        esac
        states=''
        if [ -n "$has_first_states" ] && systemctl -q is-active docker.service; then states=$(states_of "${@:2}") || continue; fi
        # An installer can have replaced only some files so far. It starts the containers itself.
        { flock -n 8 && start_again "$unit" "$first_states" "$states"; } 8>>"$INSTALLER_LOCK"
    done
}

# It succeeds without a container too.
remove_job() { # NAME [SECONDS]
    local name=$1 seconds=${2-}
    if [ -n "$seconds" ]; then docker stop -t "$seconds" "$name" >/dev/null 2>&1 || return 0; fi
    docker rm -fv "$name" >/dev/null 2>&1 || true
}

case ${1-} in
create-network) create_network "${@:2}" ;;
remove-old-networks) remove_old_networks "$2" ;;
recover) recover "$2" ;;
free-names) free_names "${@:2}" ;;
retire) retire "${@:2}" ;;
wait-for-any) wait_for_any "${@:2}" ;;
repeat-start) repeat_start "${@:2}" ;;
remove-job) remove_job "${@:2}" ;;
*) sed -n 's/^#   //p' "${BASH_SOURCE[0]}" >&2 && exit 2 ;;
esac
