#!/bin/bash
# Health checks of the host processes on db-3. Rendered by rancher-gen.
#
#   health.sh              runs the checks that are due, and exits 1 while a process is unhealthy
#   health.sh PROCESS...   runs the checks of these processes at once, and exits 1 if one of them fails
#
# rancher-gen-health.timer runs the first form. It needs root, and changes no process.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
set -u
export LC_ALL=C
STATE=${RANCHER_GEN_STATE:-/run/rancher-gen}/health

state_of() { # NAME: prints whether it runs, a process in its network, the number of restarts and the time of the last start
    local unit key value
    local -A is=()
    case $1 in
    etcd) unit=etcd.service ;;
    patroni) unit=patroni.service ;;
    esac
    while IFS='=' read -r key value; do is[$key]=$value; done < <(TZ=UTC systemctl show -p ActiveState -p NRestarts -p InactiveExitTimestamp "$unit")
    # A unit that has failed, or that keeps starting, still counts: its check has to fail.
    if [ "${is[ActiveState]-}" != inactive ]; then echo "true $$ ${is[NRestarts]:-0} ${is[InactiveExitTimestamp]-}"; fi
}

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
    [ -n "$pid" ] || read -r _ pid _ < <(state_of "$1") || pid=0
    if [ "$pid" = 0 ]; then
        REASON='it is not running'
        return 1
    fi
    answer=$(timeout -k 1 "$2" nsenter --target "$pid" --net bash -c "$PROBE" probe "${@:3}" 2>/dev/null) && return
    REASON="port $3 ${answer:-does not answer within $2 s}"
    return 1
}

execute() { # SECONDS COMMAND...: one check; REASON says why it failed
    local output
    output=$(timeout -k 1 "$@" 2>&1 </dev/null) && return
    case $? in
    124 | 137) REASON="its command does not end within $1 s" ;;
    *) REASON="its command exits with $?${output:+: ${output##*$'\n'}}" ;;
    esac
    return 1
}

check() { # CONTAINER
    case $1 in
    etcd) ask "$1" 5 2381 /health ;;
    patroni) execute 5 /bin/sh -c 'runuser -u postgres -- psql -XAtc "select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = '\''streaming'\'')" | grep -qx t' ;;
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
    read -r running RANCHER_GEN_PID restarts started < <(state_of "$1")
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

unhealthy=0
for container; do
    if ! check "$container"; then
        echo "unhealthy: $container ($REASON)" >&2
        unhealthy=1
    fi
done
if [ $# = 0 ]; then
    mkdir -p "$STATE"
    watch etcd 30 3 1 &
    watch patroni 30 3 1 &
    for job in $(jobs -p); do wait "$job" || unhealthy=1; done
fi
exit "$unhealthy"
