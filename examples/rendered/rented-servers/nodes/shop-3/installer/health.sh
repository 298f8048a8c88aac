#!/bin/bash
# Health checks that run on shop-3, from outside the containers. Rendered by rancher-gen.
#
#   health.sh                runs the checks that are due, and exits 1 while a container is unhealthy
#   health.sh CONTAINER...   runs the checks of these containers at once, and exits 1 if one of them fails
#
# rancher-gen-health.timer runs the first form, for the containers whose checks Docker does not run itself.
# It needs root, and changes no container.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
set -u
export LC_ALL=C
# shellcheck disable=SC2034 # only nodes with the timer keep a state
STATE=${RANCHER_GEN_STATE:-/run/rancher-gen}/health

# Docker can hang for one container or for all.
docker() { timeout -k 1 30 docker "$@"; }

# Sets `found` of the caller to the TCP ports that have listeners only on a loopback address, in the network of a process.
find_loopback_ports() { # PID
    local file address state port
    local -A on_loopback=() elsewhere=()
    for file in "/proc/$1/net/tcp" "/proc/$1/net/tcp6"; do
        # The kernel lists the listeners (0A) first, and the bytes of an address in reverse order.
        while read -r _ address _ state _; do
            case $state in 0A) ;; st) continue ;; *) break ;; esac
            port=$((16#${address#*:}))
            case ${address%:*} in
            01????7F | 0000000000000000FFFF000001????7F | 00000000000000000000000001000000) on_loopback[$port]=yes ;;
            ??????7F) ;; # Resolvers, such as on 127.0.0.11 or 127.0.0.53.
            *) elsewhere[$port]=yes ;;
            esac
        done 2>/dev/null <"$file"
    done
    for port in "${!on_loopback[@]}"; do [ -n "${elsewhere[$port]-}" ] || found+="$port "; done
}

# Fails if clients in other containers or on other nodes cannot connect. They need one port of each set.
# A port without a listener passes, because a standby can have none.
reachable() { # PID SET...
    local found=' ' ports port
    find_loopback_ports "$1"
    for ports in "${@:2}"; do
        for port in $ports; do [[ $found == *" $port "* ]] || continue 2; done
        REASON="port ${ports%% *} listens only on a loopback address, which its clients cannot reach. Let the server listen on 0.0.0.0"
        return 1
    done
}

pid_of() { # CONTAINER
    docker inspect -f '{{.State.Pid}}' "$1" 2>/dev/null
}

check() { # CONTAINER
    case ${1#rancher-gen-stand-in.} in
    db) reachable "${RANCHER_GEN_PID:-$(pid_of "$1")}" 5432 || return ;;
    esac
    case ${1#rancher-gen-stand-in.} in
    *)
        echo "health.sh: the topology has no health check for $1" >&2
        exit 2
        ;;
    esac
}

# A call of `docker` would start it again through its socket, although an administrator has stopped it.
docker_is_stopped() {
    [ -z "${DOCKER_HOST-}" ] && [ "${DOCKER_STATE-}" != answers ] && ! systemctl -q is-active docker.service && systemctl -q is-active docker.socket
} 2>/dev/null

if [ $# = 0 ] && docker_is_stopped; then
    echo "health.sh: Docker is stopped" >&2
    exit 1
fi
if [ $# = 0 ] && ! docker ps -q >/dev/null; then
    echo "health.sh: Docker does not answer" >&2
    exit 1
fi
unhealthy=0
for container; do
    TIMED_OUT=''
    if ! check "$container"; then
        echo "unhealthy: $container ($REASON)" >&2
        unhealthy=1
        # install.sh asks for another exit code, because it gives a busy server more time.
        if [ -n "$TIMED_OUT" ]; then unhealthy=${RANCHER_GEN_TIMEOUT_CODE:-1}; fi
    fi
done
exit "$unhealthy"
