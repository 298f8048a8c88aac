#!/bin/bash
# Health checks that run on mgmt-host-3, from outside the containers. Rendered by rancher-gen.
#
#   health.sh                runs the checks that are due, and exits 1 while a container is unhealthy
#   health.sh CONTAINER...   runs the checks of these containers at once, and exits 1 if one of them fails
#
# rancher-gen-health.timer runs the first form, for the containers whose checks Docker does not run itself.
# It needs root, and changes no container.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
set -u
export LC_ALL=C
STATE=${RANCHER_GEN_STATE:-/run/rancher-gen}/health

# Docker can hang for one container or for all.
docker() { timeout -k 1 30 docker "$@"; }

# Runs with the node's bash in the container's network, so the image needs no program. PORT [PATH]
PROBE='for address in 127.0.0.1 $(hostname -I); do
    exec 3<>"/dev/tcp/$address/$1" || continue
    [ $# -gt 1 ] || exit 0
    printf "GET %s HTTP/1.0\r\n\r\n" "$2" >&3
    read -r _ status _ <&3
    [[ $status != 2[0-9][0-9]* ]] || exit 0
    answer="answers GET $2 with ${status:-nothing}"
done
echo "${answer-refuses connections}"
exit 1'

ask() { # CONTAINER SECONDS PORT [PATH]: one check; REASON says why it failed
    # install.sh and `watch` have looked up the process already.
    local answer pid=${RANCHER_GEN_PID-}
    [ -n "$pid" ] || pid=$(docker inspect -f '{{.State.Pid}}' "$1" 2>/dev/null) || pid=0
    if [ "$pid" = 0 ] && ! docker ps -q >/dev/null; then REASON='Docker does not answer' && return 1; fi
    if [ "$pid" = 0 ]; then
        REASON='it is not running'
        return 1
    fi
    answer=$(timeout -k 1 "$2" nsenter --target "$pid" --net bash -c "$PROBE" probe "${@:3}" 2>/dev/null) && return
    REASON="port $3 ${answer:-does not answer within $2 s}"
    return 1
}

check() { # CONTAINER
    case $1 in
    rancher-ha-cattle) ask "$1" 1 8080 /ping ;;
    *)
        echo "health.sh: the topology has no health check for $1" >&2
        exit 2
        ;;
    esac
}

# Runs a check if it is due, and fails while the container is unhealthy. $STATE stores the health, the time of the last
# check, and the number of consecutive successes (positive) or failures (negative).
watch() { # CONTAINER INTERVAL UNHEALTHY HEALTHY
    local health=starting time=0 count=0 running restarts started now RANCHER_GEN_PID
    # shellcheck disable=SC2034 # only checks of ports need the process
    read -r running RANCHER_GEN_PID restarts started < <(docker inspect -f '{{.State.Running}} {{.State.Pid}} {{.RestartCount}} {{.State.StartedAt}}' "$1" 2>/dev/null)
    # The container was stopped, or belongs to the node's other mode.
    if [ "${running-}" != true ]; then
        rm -f "$STATE/$1"
        return 0
    fi
    if [ -e "$STATE/$1" ]; then read -r health time count REASON <"$STATE/$1"; fi
    printf -v now '%(%s)T' -1
    started=$(date -d "$started" +%s)
    # The first check is due an interval after the start. A container that keeps crashing has always just started.
    if [ "$time" -lt "$started" ] && [ "$restarts" = 0 ]; then health=starting time=$started count=0; fi
    # The timer can be a second early.
    if [ $((now - time + 1)) -ge "$2" ]; then
        if check "$1"; then
            count=$((count > 0 ? count + 1 : 1))
            if [ "$health" = starting ] || [ "$count" -ge "$4" ]; then health=healthy; fi
        else
            count=$((count < 0 ? count - 1 : -1))
            if [ $((-count)) -ge "$3" ]; then health=unhealthy; fi
        fi
        time=$now
    fi
    echo "$health $time $count ${REASON-}" >"$STATE/$1"
    if [ "$health" = unhealthy ]; then
        echo "unhealthy: $1 ($REASON)" >&2
        return 1
    fi
    if [ "$count" -lt 0 ]; then echo "failed $((-count)) of $3 times: $1 ($REASON)"; fi
}

# A call of `docker` would start it again through its socket, although an administrator has stopped it.
docker_is_stopped() {
    [ -z "${DOCKER_HOST-}" ] && ! systemctl -q is-active docker.service && systemctl -q is-active docker.socket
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
    if ! check "$container"; then
        echo "unhealthy: $container ($REASON)" >&2
        unhealthy=1
    fi
done
if [ $# = 0 ]; then
    mkdir -p "$STATE"
    watch rancher-ha-cattle 1 2 1 &
    for job in $(jobs -p); do wait "$job" || unhealthy=1; done
fi
exit "$unhealthy"
