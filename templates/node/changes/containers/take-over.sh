# --- the take-over of containers that ran here before ----------------------------------------------------------------
# Owns the decision what to stop and to copy, and these changes.
#
# A take-over runs before the units are installed, and records each change before making it. Otherwise a reboot could start
# old and new containers on the same data.

# The ids of the containers to stop, oldest first; and ID, TARGET, SOURCE FOLDER and VOLUME for each copy.
TO_STOP=() TO_COPY=()
# The lines that complete the record.
TO_RECORD=()

# Prints the containers that ran before the take-over, and that somebody has removed since.
removed_containers() {
    local kind id name running
    while IFS=$US read -r kind id name _ running; do
        if [[ $kind == container && $running == true ]] && ! docker_has container "$id"; then echo "$name"; fi
    done < <(take_over_records)
}

has_way_back() { is_recorded container && [ -z "$(removed_containers)" ]; }

# The old containers can run again after --uninstall, so the next take-over has to check their data again.
forget_take_over() {
    if ! has_take_over; then return; fi
    # shellcheck disable=SC2016 # awk expands it
    edit_records '$1 == "copied" { $1 = "former" } $1 !~ /^(project|absent|copying)$/'
    if has_way_back; then
        say "  note: the containers that were taken over stay stopped. To start them, run install.sh --hand-back from a rendered folder of $NODE"
    fi
}

is_taken() { [[ " $TAKES_OVER " == *" $(entry_of "$1") "* ]]; } # ID

# Prints the container of this folder that replaces an old one. Several projects can have a `db`, so the best match wins.
successor_of() { # ID
    local row word service=${SERVICE_OF[$1]} project=${PROJECT_OF[$1]} found
    for word in "${NAME_OF[$1]%.taken-over}" "$project-$service" "${project}_$service" "$service"; do
        for row in ${NAMES[@]+"${NAMES[@]}"}; do
            read -r found service _ <<<"$row"
            if [[ $word == "$found" || $word == "$service" ]]; then echo "$found" && return; fi
        done
    done
    found=$(printf '%s \n' ${NAMES[@]+"${NAMES[@]}"} | grep -F " ${SERVICE_OF[$1]} " | cut -d' ' -f1)
    if [[ $found != *$'\n'* ]]; then echo "$found"; fi
}

plan_copy() { # ID TARGET FOLDER VOLUME SUCCESSOR
    local size free place=$3 state
    state=$(copy_state "$2")
    # A container that runs again has newer data than its copy.
    if [[ $state == copied && ${RUNS[$1]} != true ]] || [[ "${TO_COPY[*]-}" == *"$US$2$US$3$US"* ]]; then return; fi
    if [[ "${TO_COPY[*]-}" == *"$US$2$US"* ]]; then
        doubt "$(place_of "$2") would get the anonymous volumes of two containers, one of them ${NAME_OF[$1]}. Give each its own volume. To copy only the first"
        return
    fi
    # Only an unfinished copy that no service has used is overwritten.
    if data_exists "$2" && { [ "$state" != copying ] || ! is_new "$5"; } && has_files "$(path_of "$2")"; then
        doubt "${NAME_OF[$1]} has its data in an anonymous volume, but $(place_of "$2") has data too. To copy it there, empty or remove $2. To start with the data of $2"
        return
    fi
    if [[ $2 == /* ]]; then place=$2; fi
    while [ ! -e "$place/" ]; do place=${place%/*}; done
    size=$(du -sk "$3" | cut -f1) free=$(df -Pk "$place/" | awk 'NR == 2 { print $4 }')
    if [ "${size:-0}" -gt "${free:-0}" ]; then
        PROBLEMS+=("the copy of the data of ${NAME_OF[$1]} needs $((size / 1024)) MiB, and $((free / 1024)) MiB are free: make room on the disk")
    fi
    TO_COPY+=("$1$US$2$US$3$US$4")
}

# Succeeds if a volume or folder has data, and a container of this folder does not mount it. Without a name, any container counts.
is_left_behind() { # VOLUME FOLDER [CONTAINER]
    local own source
    if [ -z "$1" ]; then
        case $2/ in // | /dev/* | /etc/* | /lib/* | /proc/* | /run/* | /sys/* | /tmp/* | /usr/* | /var/log/* | /var/run/*) return 1 ;; esac
    fi
    for own in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r _ _ _ source <<<"$own"
        if [[ -n $source && $own == "${3:+$3:}"* ]] && is_same_data "$source" "$1" "$2"; then return 1; fi
    done
    has_files "$2"
}

# Compares the data of an old container with the mounts of its successor.
plan_data_of() { # ID
    local name row id volume folder target own source kind
    name=$(successor_of "$1")
    if [ -z "$name" ]; then
        # A tool that has ended needs no successor.
        if [[ ${RUNS[$1]} != true && ${POLICY_OF[$1]} == no ]]; then return; fi
        say "  note: no service replaces $(described "$1")"
    fi
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder target <<<"$row"
        if [[ $id != "$1" || -z $folder ]]; then continue; fi
        source='' kind=''
        for own in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
            if [[ $own == "$name:$target:"* ]]; then IFS=: read -r _ _ kind source <<<"$own"; fi
        done
        if [ -z "$name" ]; then
            is_left_behind "$volume" "$folder" || continue
            doubt "${NAME_OF[$1]} has data in $(place_of "${volume:-$folder}"), which no service uses. Mount it, or give its service the alias ${SERVICE_OF[$1]:-${NAME_OF[$1]}}. To leave it behind"
        elif [[ ! $volume =~ ^[0-9a-f]{64}$ && -z $kind ]]; then
            is_left_behind "$volume" "$folder" "$name" || continue
            doubt "${NAME_OF[$1]} has data in $(place_of "${volume:-$folder}"), which $name does not mount. Add ${volume:-$folder}:$target to \`volumes\`. To leave it behind"
        elif [[ ! $volume =~ ^[0-9a-f]{64}$ ]]; then
            if [ "$kind" != data ] || is_same_data "$source" "$volume" "$folder"; then continue; fi
            doubt "$name would use $(place_of "$source"), but ${NAME_OF[$1]} has its data in $(place_of "${volume:-$folder}"). Write ${volume:-$folder}:$target under \`volumes\`. To start without that data"
            EXPLAINED+="$US$source$US"
        elif [ "$kind" = data ]; then
            plan_copy "$1" "$source" "$folder" "$volume" "$name"
            EXPLAINED+="$US$source$US"
        elif [ -z "$kind" ] && has_files "$folder"; then
            doubt "${NAME_OF[$1]} has data in an anonymous volume at $target, and $name has no volume there. To carry it over, add ${name}_${target##*/}:$target to \`volumes\`. To leave it behind"
        fi
    done
}

report_missing_data() {
    local row name kind source similar
    for row in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$row"
        if [[ $kind != data || $EXPLAINED == *"$US$source$US"* ]] || ! is_new "$name" || data_exists "$source"; then continue; fi
        EXPLAINED+="$US$source$US"
        if [[ $source == /* ]]; then
            doubt "$source does not exist, so $name would start without data. Correct the path, or create the folder. To start empty"
        else
            similar=$(print_from_docker volume ls -q | grep -F -- "_$source" | head -n3 | paste -sd' ')
            doubt "the volume $source does not exist, so $name would start without data. Write the name that \`docker volume ls\` shows${similar:+ ($similar)}, or create the volume. To start empty"
        fi
    done
}

# Decides what to stop and to copy. An entry's data is checked until its take-over has succeeded, and if it runs again.
plan_take_over() {
    local entry id found names is_first='' EXPLAINED=''
    TO_STOP=() TO_COPY=() TO_RECORD=()
    for entry in $TAKES_OVER; do
        found='' names=''
        for id in ${OTHERS[@]+"${OTHERS[@]}"}; do
            if [ "$(entry_of "$id")" != "$entry" ]; then continue; fi
            found=yes
            if [ "${RUNS[$id]}" = true ] || ! is_recorded project "$entry"; then plan_data_of "$id"; fi
            if [[ ${RUNS[$id]} != true && ${POLICY_OF[$id]} == no ]] && ! is_wanted "${NAME_OF[$id]}"; then continue; fi
            if ask_docker inspect -f '{{.HostConfig.AutoRemove}}' "$id" && [ "$ANSWER" = true ]; then
                PROBLEMS+=("$(described "$id") was started with --rm, so Docker deletes it and its anonymous volumes when it stops. Save its data, and stop it yourself")
            fi
            TO_STOP+=("$id")
            names+="${names:+, }${NAME_OF[$id]}"
        done
        if [ -n "$names" ]; then report_row takes-over "$entry" "$names"; fi
        if [ -n "$found" ]; then found=project; fi
        if is_recorded project "$entry" || is_recorded "${found:-absent}" "$entry"; then continue; fi
        is_first=yes TO_RECORD+=("${found:-absent}$US$entry")
        [ -n "$found" ] || say "  note: \`takes-over\` names $entry, but no Compose project or container has this name here"
    done
    if [ -n "$is_first" ]; then report_missing_data; fi
}

stop_for_good() { # ID
    local name=${NAME_OF[$1]} told
    progress stop "$name"
    say "  stop the container $name, and keep it from starting again"
    if is_wanted "$name"; then say "  rename it to $name.taken-over"; fi
    change docker update --restart=no "$1" >/dev/null || die "the restart policy of $name cannot be changed, which needs Docker 1.11. To go back: $(way_back_command)"
    waiting_for "$name to stop" '' change_quietly docker stop "$1" || die "the container $name cannot be stopped: $told. To go back: $(way_back_command)"
    ! is_wanted "$name" || change docker rename "$1" "$name.taken-over" || die "the container $name cannot be renamed. To go back: $(way_back_command)"
}

copy_anonymous() { # ID TARGET FOLDER VOLUME
    local path
    progress copy-volume "${NAME_OF[$1]}"
    say "  ${DRY:+note: the take-over will }copy the anonymous volume of ${NAME_OF[$1]} into $(place_of "$2")"
    if [ -n "$DRY" ]; then return; fi
    if [[ $2 == /* ]]; then change mkdir -p "$2"; else change docker volume create --name "$2" >/dev/null; fi || die "$2 cannot be created"
    path=$(path_of "$2") || exit 1
    # An interrupted copy has left files that the source may not have any more.
    if [ "$(copy_state "$2")" = copying ]; then change find "$path/" -mindepth 1 -delete; fi
    add_record copying "$2"
    { waiting_for 'the copy' '' change cp -a "$3/." "$path/" && change sync; } ||
        die "the data of ${NAME_OF[$1]} could not be copied. Run this again, or go back: $(way_back_command)"
    add_record copied "$2" "$4" "${NAME_OF[$1]%.taken-over}"
}

# A stopped container remembers the id of its network. So it leaves the network now, and joins the new one on the way back.
# With `index`, Docker reads the plain JSON. As a field, an absent address is not empty since Docker 29.
remove_their_network() { # NAME
    local id options
    say "  ${DRY:+note: the take-over will }remove the network $1, because a network of the topology has its addresses"
    options="--driver={{.Driver}}{{if .Internal}}$US--internal{{end}}{{if .EnableIPv6}}$US--ipv6{{end}}{{if .Attachable}}$US--attachable{{end}}"
    options+="{{range .IPAM.Config}}$US--subnet={{.Subnet}}{{with index . \"Gateway\"}}$US--gateway={{.}}{{end}}{{with index . \"IPRange\"}}$US--ip-range={{.}}{{end}}{{end}}"
    options+="{{range \$k, \$v := .Options}}$US--opt={{\$k}}={{\$v}}{{end}}{{range \$k, \$v := .Labels}}$US--label={{\$k}}={{\$v}}{{end}}"
    ask_docker network inspect -f "$options" "$1" || die "the network $1 cannot be read. To go back: $(way_back_command)"
    add_record network "$1" "$ANSWER"
    for id in $(members_of "$1"); do
        options="{{range .Aliases}}$US--alias={{.}}{{end}}{{with .IPAMConfig}}{{with index . \"IPv4Address\"}}$US--ip={{.}}{{end}}{{with index . \"IPv6Address\"}}$US--ip6={{.}}{{end}}{{end}}"
        add_record member "$1" "$id$(print_from_docker inspect -f "{{with index .NetworkSettings.Networks \"$1\"}}$options{{end}}" "$id")"
        change docker network disconnect "$1" "$id" >/dev/null 2>&1
    done
    change docker network rm "$1" >/dev/null || die "the network $1 cannot be removed. To go back: $(way_back_command)"
}

takes_over_now() { [ -n "${TO_STOP[*]-}${TO_COPY[*]-}${THEIR_NETWORKS[*]-}" ]; }

take_over() {
    local id row fields=() newest_first=()
    if ! live || [ -z "$TAKES_OVER" ]; then return; fi
    if takes_over_now; then
        progress take-over
        say "$NODE: take-over"
        report changed true
        change mkdir -p "$STATE" || cannot_write "$STATE"
        keep_folder first
        # Compose can have replaced the containers of an earlier take-over.
        # shellcheck disable=SC2016 # awk expands it
        ids="${OTHERS[*]-}" edit_records '$1 != "container" || index(ENVIRON["ids"], $2)'
    fi
    for id in ${TO_STOP[@]+"${TO_STOP[@]}"}; do
        is_recorded container "$id" || add_record container "$id" "${NAME_OF[$id]}" "${POLICY_OF[$id]}" "${RUNS[$id]}"
        newest_first=("$id" ${newest_first[@]+"${newest_first[@]}"})
    done
    # Clients have started after their servers, so they stop first.
    for id in ${newest_first[@]+"${newest_first[@]}"}; do stop_for_good "$id"; done
    for row in ${TO_COPY[@]+"${TO_COPY[@]}"}; do
        IFS=$US read -ra fields <<<"$row"
        copy_anonymous "${fields[@]}" # never empty
    done
    for row in ${THEIR_NETWORKS[@]+"${THEIR_NETWORKS[@]}"}; do remove_their_network "$row"; done
    if takes_over_now; then
        say "  note: the old containers stay, so that you can go back: $(way_back_command). Do not start or remove them with Compose, because the new containers use their volumes"
    fi
    for row in ${TO_RECORD[@]+"${TO_RECORD[@]}"}; do add_record "$row"; done
}
