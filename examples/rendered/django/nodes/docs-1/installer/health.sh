#!/bin/bash
# Health checks that run on docs-1, from outside the containers. Rendered by rancher-gen.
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

# By a container's name, as `read_containers` has found it.
declare -A CONTAINERS=()
# Set if that call has described all. Otherwise the rest is asked one by one, because an old client stops at a missing name.
HAS_ALL=''
FORMAT='{{.State.Running}} {{.State.Pid}} {{.RestartCount}} {{.State.StartedAt}}'

# A start of `docker` costs more than a check, so one call reads all containers.
read_containers() { # NAMES
    local text name state
    if text=$(docker inspect --type=container -f "{{.Name}} $FORMAT" "$@" 2>/dev/null); then HAS_ALL=yes; fi
    while read -r name state; do
        if [[ $name == /?* ]]; then CONTAINERS[${name#/}]=$state; fi
    done <<<"$text"
}

state_of_container() { # NAME
    if [ -n "$HAS_ALL${CONTAINERS[$1]-}" ]; then echo "${CONTAINERS[$1]-}"; else docker inspect -f "$FORMAT" "$1" 2>/dev/null; fi
}

# Runs with the node's bash in the container's network, so the image needs no program. PORT [PATH HOST [FOLDER]]
# With FOR_OTHERS, it asks the addresses that clients use. It then asks the loopback address only if the server hides the path there.
# With AS_HTTPS, it has the header that an HTTPS listener adds.
# It ignores SIGPIPE, because bash writes line by line, and a server can answer the first line and close.
PROBE='trap "" PIPE
own=$(hostname -I) status= request="GET %s HTTP/1.0\r\nHost: %s\r\n${AS_HTTPS:+X-Forwarded-Proto: https\r\n}\r\n"
if [ -n "$FOR_OTHERS" ]; then addresses="$own 127.0.0.1"; else addresses="127.0.0.1 $own"; fi
for address in $addresses; do
    if [[ $address == 127.0.0.1 && -n $FOR_OTHERS && -n ${own// /} && $status != 40[134]* ]]; then break; fi
    exec 3<>"/dev/tcp/$address/$1" || continue
    [ $# -gt 1 ] || exit 0
    printf "$request" "$2" "$3" >&3
    read -r _ status _ <&3
    [[ $status != 2[0-9][0-9]* ]] || exit 0
    status=${status%[[:cntrl:]]}
    answer="answers GET $2 ${4:+over TLS }with ${status:-nothing}"
    while [[ $status == 30? ]] && read -r -t 1 header value <&3 && [ -n "$value" ]; do
        if [ "${header,,}" = location: ]; then answer+=" to ${value%%[?[:cntrl:]]*}"; fi
    done
done
echo "${answer-refuses connections}"
exit 1'

# Prints the usual cause of an answer, with its remedy.
advice() { # ANSWER PATH HOST
    case $1 in
    *" with 30"?" to https://$3${2%%\?*}")
        if [ -n "${AS_HTTPS-}" ]; then
            echo 'Let the server trust the header X-Forwarded-Proto of its proxy: SECURE_PROXY_SSL_HEADER in Django, config.assume_ssl in Rails'
        else
            echo 'No HTTPS listener forwards to this service, so exempt the path from the redirect: SECURE_REDIRECT_EXEMPT in Django, config.ssl_options in Rails'
        fi
        ;;
    *" with 30"[12378]*)
        echo 'A probe follows no redirect, so write a path that answers directly. The usual causes are a login, a missing final slash, and a redirect to HTTPS or to another name. To accept this answer, add "status" to the probe'
        ;;
    *" with 401") echo 'Write a path that needs no login, or add "status: 401" to the probe' ;;
    *" with 400" | *" with 403" | *" with 421")
        echo "The usual cause is the list of allowed hosts: ALLOWED_HOSTS in Django, config.hosts in Rails. If the server does not accept the name $3, write its name as \`host\` in the probe"
        ;;
    esac
}

ask() { # CONTAINER SECONDS PORT [PATH HOST [FOLDER]]: one check; REASON says why it failed
    # install.sh and `watch` have looked up the process already.
    local answer remedy pid=${RANCHER_GEN_PID-}
    [ -n "$pid" ] || pid=$(docker inspect -f '{{.State.Pid}}' "$1" 2>/dev/null) || pid=0
    if [ "$pid" = 0 ] && ! docker ps -q >/dev/null; then REASON='Docker does not answer' && return 1; fi
    if [ "$pid" = 0 ]; then
        REASON='it is not running'
        return 1
    fi
    answer=$(FOR_OTHERS=${FOR_OTHERS-} AS_HTTPS=${AS_HTTPS-} exec timeout -k 1 "$2" nsenter --target "$pid" --net bash -c "$PROBE" probe "${@:3}" 2>/dev/null) && return
    if [ -z "$answer" ]; then TIMED_OUT=yes; fi
    remedy=$(advice "$answer" "${4-}" "${5-}")
    REASON="port $3 ${answer:-does not answer within $2 s}${remedy:+. $remedy}"
    return 1
}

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
    web) reachable "${RANCHER_GEN_PID:-$(pid_of "$1")}" 8000 || return ;;
    db) reachable "${RANCHER_GEN_PID:-$(pid_of "$1")}" 5432 || return ;;
    esac
    case ${1#rancher-gen-stand-in.} in
    web) FOR_OTHERS=yes AS_HTTPS=yes ask "$1" 5 8000 /healthz docs.example.com ;;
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
    read -r running RANCHER_GEN_PID restarts started < <(state_of_container "$1")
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
if [ $# = 0 ]; then
    mkdir -p "$STATE"
    read_containers web
    watch web 30 3 1 &
    for job in $(jobs -p); do wait "$job" || unhealthy=1; done
fi
exit "$unhealthy"
