# --- containers and networks of this host that are not ours ----------------------------------------------------------
# Owns the conflicts with ours.

# Networks whose addresses a new network needs: those of a project that is taken over, and earlier ones of ours.
THEIR_NETWORKS=() OLD_NETWORKS=()
PROBLEMS=()

# Succeeds if a deployment has no network to create or to remove.
keeps_networks() { ! reloads_units && has_wanted_networks; }

# Succeeds if running containers use each network of this folder, and no container uses an earlier one.
has_wanted_networks() {
    local row
    for row in ${NETWORKS[@]+"${NETWORKS[@]}"}; do is_in_use "${row%% *}" || return; done
    for row in ${MEMBERS[@]+"${MEMBERS[@]}"}; do
        [[ ${row#* } != rancher-gen* || " ${NETWORKS[*]-} " == *" ${row#* } "* ]] || return
    done
}

# Succeeds if the node has containers of ours, and this folder has each of them in the same stack.
keeps_containers() {
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [[ ${NAME_OF[$id]} == "$STAND_IN"* || ${NAME_OF[$id]} == "$DRAFT".* ]]; then continue; fi
        [[ " ${CONTAINERS[*]-}" == *" ${PROJECT_OF[$id]#rancher-gen-} ${NAME_OF[$id]} "* ]] || return
    done
    [ -n "${OWN[*]-}" ]
}

is_wanted() { has_line "$NEEDED_CONTAINERS" "$1"; } # NAME

is_new() { # CONTAINER or JOB
    local id
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [ "${NAME_OF[$id]}" = "$1" ]; then return 1; fi
    done
    [ ! -e "$UNITS/$(job_unit "$1")" ]
}

is_same_data() { # OUR_SOURCE THEIR_VOLUME THEIR_FOLDER
    if [[ $1 == /* ]]; then [[ $1 == "$3" || $1 -ef $3 ]]; else [ "$1" = "$2" ]; fi
}

# Reports a problem that can be intended. TEXT ends in the words for that case.
doubt() { # TEXT [ID]
    local id=${2:-take-over-data}
    if refuses "$id"; then PROBLEMS+=("$1, add --accept $id"); else say "  note: ${1%%. *}"; fi
}

# A conflict stops a new service. An installed service has lived with it, and its update must stay possible.
conflict() { # CONTAINER ID WHAT [ID of the refusal]
    local text state='' remedy
    if [ -n "${RETURNS[$2]}" ]; then state=', and starts again with Docker'; fi
    text="$1 needs $3, but $(described "$2") has it$state"
    remedy="To replace it, write \`takes-over: [$(entry_of "$2")]\` in the pool of $NODE"
    if ! is_new "$1"; then
        say "  note: $text. $remedy"
    elif [ -n "${4-}" ]; then
        doubt "$text. $remedy. To let both write there" "$4"
    else
        PROBLEMS+=("$text. $remedy")
    fi
}

is_rival() { # ID
    [[ " ${OTHERS[*]-} " == *" $1 "* && (${RUNS[$1]} == true || -n ${RETURNS[$1]}) ]] && ! is_taken "$1"
}

find_conflicts() {
    local row own id name protocol first last address their_protocol their_address ports volume folder
    for id in ${OTHERS[@]+"${OTHERS[@]}"}; do
        name=${NAME_OF[$id]}
        if is_wanted "$name" && [ -z "$(job_field "$name" 1)" ] && ! is_taken "$id"; then conflict "$name" "$id" 'its name'; fi
    done
    for row in ${THEIR_PORTS[@]+"${THEIR_PORTS[@]}"}; do
        IFS=$US read -r id their_protocol their_address ports <<<"$row"
        if [ -z "$ports" ] || ! is_rival "$id"; then continue; fi
        for own in ${PORTS[@]+"${PORTS[@]}"}; do
            read -r name protocol first last address <<<"$own"
            if [[ $protocol != "$their_protocol" || ${ports%-*} -gt $last || ${ports#*-} -lt $first ]] || ! is_wanted "$name"; then continue; fi
            case $their_address in '' | 0.0.0.0 | :: | "${address:-$their_address}") conflict "$name" "$id" "the port $ports/$protocol" ;; esac
        done
    done
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        is_rival "$id" || continue
        for_each_user "$volume" "$folder" conflict_about_data "$id"
    done
}

# Runs a command with the name and the source of each wanted container whose data is that volume or folder.
for_each_user() { # VOLUME FOLDER COMMAND...
    local mount name kind source
    for mount in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$mount"
        if [ "$kind" = data ] && is_wanted "$name" && is_same_data "$source" "$1" "$2"; then "${@:3}" "$name" "$source"; fi
    done
}

conflict_about_data() { conflict "$2" "$1" "$(place_of "$3")" shared-data; } # ID NAME SOURCE

# The operator may have stopped a service in order to repair its data with a one-off command.
find_one_off_conflicts() {
    local row id volume folder
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        if is_own "$id" && [[ ${RUNS[$id]} == true && ${NAME_OF[$id]} == "${ONE_OFF##*/}"-* ]]; then
            for_each_user "$volume" "$folder" doubt_about_one_off "$id"
        fi
    done
}

doubt_about_one_off() { # ID NAME SOURCE
    if [ -n "$(job_field "$2" 1)" ] || is_running_container "$2"; then return; fi
    doubt "$2 would start on $(place_of "$3"), but the one-off container ${NAME_OF[$1]} writes there. Wait for its command, or end it. To let both write there" shared-data
}

plan_removal() { # NETWORK PROJECT RANGE WANTED_RANGE
    local id user=''
    if [[ " ${OLD_NETWORKS[*]-} ${THEIR_NETWORKS[*]-} " == *" $1 "* ]]; then return; fi
    for id in $(members_of "$1"); do
        if is_rival "$id"; then user=$id; fi
    done
    if [ -n "$user" ]; then
        PROBLEMS+=("the range $4 overlaps $3 of the network $1, which $(described "$user") uses. Write another \`cidr\` or \`service-network\`, or \`takes-over: [$(entry_of "$user")]\`")
    elif [[ $1 == rancher-gen[-_]* ]]; then
        OLD_NETWORKS+=("$1")
    elif [[ -n $2 && " $TAKES_OVER " == *" $2 "* ]]; then
        THEIR_NETWORKS+=("$1")
    else
        PROBLEMS+=("the range $4 overlaps $3 of the network $1. Write another \`cidr\` or \`service-network\`, or remove the network: docker network rm $1")
    fi
}

check_networks() {
    local row name ranges range other project theirs their
    THEIR_NETWORKS=() OLD_NETWORKS=()
    for row in ${NETWORKS[@]+"${NETWORKS[@]}"}; do
        read -r name ranges <<<"$row"
        if is_in_use "$name" || docker_has network "$name"; then continue; fi
        [ -n "$ranges" ] || PROBLEMS+=("the network $name does not exist. Create it with \`docker network create $name\`, or remove \`existing\` from its bridge")
        while IFS=$US read -r other project theirs; do
            for their in $theirs; do
                for range in $ranges; do
                    if ranges_overlap "$range" "$their"; then plan_removal "$other" "$project" "$their" "$range"; fi
                done
            done
        done < <(all_networks)
    done
}

# Fails if Docker cannot be asked yet. It changes nothing.
check_neighbours() {
    if ! live || [ -z "$COMPOSE" ]; then return 0; fi
    if docker_is_stopped; then return 1; fi
    # A dry run has changed nothing since its first reading. A deployment needs the facts for its builds next.
    if [ -z "$DRY" ] || [ -z "$HAS_READ_CONTAINERS" ]; then
        find_stand_ins
        if [ -n "$HOLDER" ]; then
            read_containers_and_builds "$PRESENT_CONTAINERS ${WITH_STAND_INS// / $STAND_IN}" || return 1
        else
            read_containers || return 1
        fi
    fi
    PROBLEMS=()
    find_conflicts
    find_one_off_conflicts
    plan_take_over
    check_networks
    if [[ $ACTION == inspect && "${PUT[*]-} " == *"$TAB$UNITS/$NETWORK "* ]] && has_wanted_networks; then report keeps-networks true; fi
    if [ -z "${PROBLEMS[*]-}" ]; then return 0; fi
    die "no service was changed, because of the containers and the data on $NODE:"$'\n'"$(printf '  %s\n' "${PROBLEMS[@]}" | awk '!seen[$0]++')" # never empty
}

# Docker cannot change a network, and refuses a second one with the same addresses. Its containers are recreated anyway.
remove_old_networks() {
    local name id
    for name in ${OLD_NETWORKS[@]+"${OLD_NETWORKS[@]}"}; do
        for id in $(members_of "$name"); do
            if is_own "$id"; then attempt docker stop "${NAME_OF[$id]}"; fi
        done
        attempt docker network rm "$name"
    done
}
