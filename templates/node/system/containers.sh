# --- the state of containers -----------------------------------------------------------------------------------------
# Owns the state of containers as it was last read from Docker.

# A start of `docker` costs as much as thirty small programs, so one call reads many containers.
# By the name of a container: its state when `look_at` last read it, or nothing if it did not exist.
declare -A FACTS=()

# The seconds after which an earlier restart is forgotten.
CRASH_MEMORY=300

# `index` makes Docker use the engine's own JSON, where a key can be missing. Docker before 1.12 has no `Health`.
FACTS_FORMAT='{{.Name}}|{{.Id}}|{{.Config.Image}} {{.Image}}|{{.State.Pid}}|{{.RestartCount}}|'\
'{{with index .State "Health"}}{{.Status}}{{end}}|{{range .Mounts}}{{with index . "Name"}} {{.}}{{end}}{{end}}|'\
'{{.State.Running}}|{{.State.Restarting}}|{{.State.ExitCode}}|{{.HostConfig.RestartPolicy.Name}}|{{.State.StartedAt}}|'\
'{{.State.OOMKilled}}|{{.State.Error}}'

# It fails if Docker cannot tell, and then forgets these containers.
look_at() { # NAMES of containers and processes
    local name containers=()
    for name; do
        if ! is_process "$name"; then FACTS[$name]='' containers+=("$name"); fi
    done
    if [ -z "${containers[*]-}" ]; then return; fi
    try_docker inspect --type=container -f "$FACTS_FORMAT" "${containers[@]}" # never empty
    if [ "$?" = 2 ]; then
        for name in "${containers[@]}"; do unset "FACTS[$name]"; done # never empty
        return 1
    fi
    keep_facts "$@"
}

keep_facts() { # CONTAINERS, with an ANSWER that has lines in FACTS_FORMAT
    local name line
    while IFS='|' read -r name line; do
        if [[ $name == /?* && " $* " == *" ${name#/} "* ]]; then FACTS[${name#/}]=$line; fi
    done <<<"$ANSWER"
}

has_looked_at() { [ -n "${FACTS[$1]+set}" ]; } # CONTAINER

# Sets FACT to the state of a container, and fails if it does not exist. It asks Docker only if `look_at` has not.
declare -A FACT=()

facts_of() { # CONTAINER
    has_looked_at "$1" || look_at "$1" || docker_cannot_tell
    IFS='|' read -r 'FACT[id]' 'FACT[image]' 'FACT[pid]' 'FACT[restarts]' 'FACT[health]' 'FACT[volumes]' 'FACT[running]' \
        'FACT[restarting]' 'FACT[code]' 'FACT[policy]' 'FACT[started]' 'FACT[out_of_memory]' 'FACT[error]' <<<"${FACTS[$1]-}"
    FACT[image_id]=${FACT[image]#* } FACT[image]=${FACT[image]% *}
    [ -n "${FACTS[$1]-}" ]
}

name_of() { # ID
    ask_docker inspect -f '{{.Name}}' "$1" && echo "${ANSWER#/}"
}

in_project() { # PROJECT: the ids of its containers
    local label
    # docker-compose before 1.21 leaves out the dashes.
    for label in "$1" "${1//-/}"; do print_from_docker ps -aq --filter "label=com.docker.compose.project=$label"; done
}

# Docker keeps only its last 256 events.
previous_run_of_container() { # ID
    local now
    printf -v now '%(%s)T' -1
    print_from_docker events --since "$((now - 2 * CRASH_MEMORY))" --until "$now" -f "container=$1" -f event=start -f event=die \
        --format '{{.Time}} {{.Action}}' |
        awk '$2 == "start" { start = $1 } $2 == "die" && start { seconds = $1 - start } END { print seconds }'
}

# Prints a line for each client and server that exists: name, id, start time and addresses.
read_addresses() {
    # shellcheck disable=SC2048,SC2086 # names of containers
    print_from_docker inspect --type=container -f '{{.Name}} {{.Id}} {{.State.StartedAt}}{{range .NetworkSettings.Networks}}'\
'{{with index . "IPAddress"}} {{.}}{{end}}{{with index . "GlobalIPv6Address"}} {{.}}{{end}}{{end}}' ${CLIENTS[*]} |
        sed -n 's|^/||p' | sort -u
}

# Prints nothing for a container in the network of its node.
address_of_container() { # CONTAINER
    print_from_docker inspect --type=container -f '{{range .NetworkSettings.Networks}}{{with index . "IPAddress"}}{{println .}}{{end}}{{end}}' "$1" | head -n 1
}

has_anonymous_volume() { facts_of "$1" && [[ "${FACT[volumes]} " =~ \ [0-9a-f]{64}\  ]]; } # CONTAINER

anonymous_volumes() { # CONTAINER
    local volume
    facts_of "$1" || return
    for volume in ${FACT[volumes]}; do
        if [[ $volume =~ ^[0-9a-f]{64}$ ]]; then echo "$volume"; fi
    done
}

container_log() { docker logs --tail 12 "$1" 2>&1; } # CONTAINER

run_in_container() { timeout -k 1 "$1" docker exec "${@:2}"; } # SECONDS CONTAINER COMMAND...

# Each driver of Docker names a container's control group after its id. A process that has ended has no memory.
runs_in_container() { # PID ID
    { read_file "/proc/$1/cgroup" && [[ $FILE_TEXT == *"$2"* ]] && find_kibibytes VmSize "/proc/$1/status"; } 2>/dev/null
}

process_runs() { [ -e "/proc/$1" ]; } # PID

# Sets KIBIBYTES to the memory of a container without caches. If the kernel does not count that, its first process stands for it.
find_used_memory() { # PID
    local controllers group key value
    while IFS=: read -r _ controllers group; do
        [[ $controllers =~ ^(memory)?$ && -e /sys/fs/cgroup/$controllers$group/memory.stat ]] || continue
        while read -r key value; do
            if [[ $key == anon || $key == total_rss ]]; then KIBIBYTES=$((value / 1024)) && return; fi
        done <"/sys/fs/cgroup/$controllers$group/memory.stat"
    done 2>/dev/null <"/proc/$1/cgroup"
    find_kibibytes RssAnon "/proc/$1/status"
}

find_kibibytes() { # KEY FILE in /proc: sets KIBIBYTES
    read_file "$2"
    [[ $FILE_TEXT =~ $1:[[:space:]]*([0-9]+) ]] && KIBIBYTES=${BASH_REMATCH[1]}
}

# Docker asks at intervals, the first time after the first interval. This asks at once, and prints the output.
run_check_of_image() { # CONTAINER
    local check
    try_docker inspect -f '{{range .Config.Healthcheck.Test}}{{println .}}{{end}}' "$1" || { echo "$DOCKER_ERROR" && return 1; }
    mapfile -t check <<<"$ANSWER"
    case ${check[0]-} in
    CMD) check=("${check[@]:1}") ;;
    CMD-SHELL) check=(sh -c "$(printf '%s\n' "${check[@]:1}")") ;;
    esac
    run_in_container 30 "$1" "${check[@]}" 2>&1 # never empty
}
