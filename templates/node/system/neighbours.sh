# --- all containers of this host -------------------------------------------------------------------------------------
# Owns their list with their mounts, ports and networks, as it was last read from Docker.

declare -A NAME_OF=() RUNS=() RETURNS=() POLICY_OF=() PROJECT_OF=() SERVICE_OF=()
# Ids, in the order in which the containers started.
OWN=() OTHERS=()
# ID, VOLUME, FOLDER and TARGET of each writable mount; ID, PROTOCOL, ADDRESS and PORTS of each published port; ID and NETWORK.
THEIR_DATA=() THEIR_PORTS=() MEMBERS=()

HAS_READ_CONTAINERS=''

# Fails if Docker is missing or down.
read_containers() { read_containers_and_images '' ''; }

read_containers_and_images() { # CONTAINERS whose facts the same call renews, IMAGES
    local ids format name images='' kind id a b c d e
    NAME_OF=() OWN=() OTHERS=() THEIR_DATA=() THEIR_PORTS=() MEMBERS=()
    try_docker ps -aq
    if [ "$?" = 2 ] && ! docker_is_down; then docker_cannot_tell; fi
    [ "$DOCKER_STATE" = answers ] || return 1
    ids=$ANSWER HAS_READ_CONTAINERS=yes
    if [ -z "$ids" ]; then return; fi
    # shellcheck disable=SC2016 # Docker expands it
    format='{{$id := .Id}}{{.State.StartedAt}}|{{$id}}|{{.Name}}|{{.State.Running}}/{{.State.ExitCode}}|{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}:{{.MaximumRetryCount}}{{end}}|{{with .Config.Labels}}{{or (index . "com.docker.compose.project") ""}}|{{or (index . "com.docker.compose.service") ""}}{{end}}
{{range .Mounts}}{{if .RW}}mount|{{$id}}|{{or (index . "Name") ""}}|{{.Source}}|{{.Destination}}
{{end}}{{end}}{{range $port, $all := .HostConfig.PortBindings}}{{range $all}}port|{{$id}}|{{$port}}|{{.HostIp}}|{{.HostPort}}
{{end}}{{end}}{{range $name, $_ := .NetworkSettings.Networks}}network|{{$id}}|{{$name}}
{{end}}'
    format="{{if index . \"State\"}}${format//|/$US}$FACTS_FORMAT{{else}}$IMAGE_FORMAT{{end}}"
    # A container or a volume cannot have an image's name, which contains a tag.
    for name in $2; do shorten "$name" && images+=" $SHORT_NAME"; done
    # shellcheck disable=SC2086
    find_distinct $images && try_docker inspect -f "$format" $ids $DISTINCT
    # For a missing image, Docker also asks the drivers of volumes and a swarm, which can fail.
    # shellcheck disable=SC2086
    if [ "$?" = 2 ]; then ask_docker inspect -f "$format" $ids; fi
    # shellcheck disable=SC2086
    keep_facts $1
    keep_images
    { ANSWER=$(sort); } <<<"$ANSWER"
    while IFS=$US read -r kind id a b c d e; do
        # Facts and images have another separator, and the last field of the facts can have several lines.
        if [ -z "$id" ]; then continue; fi
        case $kind in
        mount) THEIR_DATA+=("$id$US$a$US$b$US${c%/}") ;;
        port) THEIR_PORTS+=("$id$US${a#*/}$US$b$US$c") ;;
        network) MEMBERS+=("$id $a") ;;
        [0-9]*)
            NAME_OF[$id]=${a#/} RUNS[$id]=${b%/*} POLICY_OF[$id]=${c%:0} PROJECT_OF[$id]=$d SERVICE_OF[$id]=$e RETURNS[$id]=''
            # When Docker starts, it also starts these stopped containers.
            case $b/$c in false/*/always:* | false/[1-9]*/on-failure:*) RETURNS[$id]=yes ;; esac
            # docker-compose before 1.21 leaves out the dashes.
            if [[ $d == rancher-gen-* || $d == ranchergen* ]]; then
                OWN+=("$id")
            elif [[ " $STARTED " != *" ${a#/} "* ]]; then
                OTHERS+=("$id")
            fi
            ;;
        esac
    done <<<"$ANSWER"
    return 0
}

members_of() { # NETWORK: the ids of its containers, also of stopped ones
    printf '%s\n' ${MEMBERS[@]+"${MEMBERS[@]}"} | awk -v name="$1" '$2 == name { printf "%s ", $1 }'
}

# A network with a running container exists.
is_in_use() { # NETWORK
    local row
    for row in ${MEMBERS[@]+"${MEMBERS[@]}"}; do
        if [[ ${row#* } == "$1" && ${RUNS[${row%% *}]} == true ]]; then return 0; fi
    done
    return 1
}

is_own() { [[ " ${OWN[*]-} " == *" $1 "* ]]; } # ID

is_running_container() { # NAME
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [[ ${NAME_OF[$id]} == "$1" && ${RUNS[$id]} == true ]]; then return 0; fi
    done
    return 1
}

described() { echo "the container ${NAME_OF[$1]}${PROJECT_OF[$1]:+ of the Compose project ${PROJECT_OF[$1]}}"; } # ID

entry_of() { # ID: the word that names a container in `takes-over`
    echo "${PROJECT_OF[$1]:-${NAME_OF[$1]%.taken-over}}"
}

publishes_port() { [[ " ${THEIR_PORTS[*]-} " =~ \ $1${US}tcp${US}[^\ ]*$US$2\  ]]; } # ID PORT

container_with_port() { # PROTOCOL PORT: prints the id of the running container that publishes it
    local row id protocol ports
    for row in ${THEIR_PORTS[@]+"${THEIR_PORTS[@]}"}; do
        IFS=$US read -r id protocol _ ports <<<"$row"
        if [[ $protocol == "$1" && -n $ports && ${RUNS[$id]} == true && ${ports%-*} -le $2 && ${ports#*-} -ge $2 ]]; then echo "$id" && return; fi
    done
    return 1
}

# Prints the name, the Compose project and the ranges of each network.
all_networks() {
    ask_docker network ls -q
    if [ -z "$ANSWER" ]; then return; fi
    # shellcheck disable=SC2086
    print_from_docker network inspect -f "{{.Name}}$US{{index .Labels \"com.docker.compose.project\"}}$US{{range .IPAM.Config}}{{.Subnet}} {{end}}" $ANSWER
}

# Prints the networks of all containers, also of stopped ones.
used_networks() {
    ask_docker ps -aq
    if [ -z "$ANSWER" ]; then return; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{println $name}}{{end}}' $ANSWER
}
