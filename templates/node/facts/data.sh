# --- stored data -----------------------------------------------------------------------------------------------------
# Owns the lists of the folders that services use or have left, and their report. A line is SERVICE<tab>FOLDER.

# Like `locate_data`. While Docker is down no container starts, and guard.sh checks the data before any does.
path_if_known() { # FOLDER|VOLUME
    local code=0
    locate_data "$1" || code=$?
    if [ "$code" = 2 ]; then is_report || docker_is_down || docker_cannot_tell; fi
    return "$code"
}

# Fails if the installed version has no data of any kind, so that the lists below would be empty.
may_have_data() {
    local name
    if ! has_node_record || has_used_data; then return 0; fi
    for name in $INSTALLED_CONTAINERS; do
        if ! has_looked_at "$name" || has_anonymous_volume "$name"; then return 0; fi
    done
    return 1
}

used_folders() {
    local name folder
    if has_node_record || has_used_data; then
        used_data
        return
    fi
    # A machine from an image of --root has no records, so Docker names the folders that its containers may write.
    can_ask_docker || return 0
    for name in $INSTALLED_CONTAINERS; do
        print_from_docker inspect -f '{{range .Mounts}}{{if and .RW (not .Name)}}{{println .Source}}{{end}}{{end}}' "$name" |
            while IFS= read -r folder; do
                if [ -d "$folder" ]; then echo "$(service_of "$name")$TAB$folder"; fi
            done
    done
}

anonymous_data() { # CONTAINERS
    local name service with_folder
    if [ "$#" = 0 ] || ! can_ask_docker; then return; fi
    with_folder=$'\n'$(used_folders)
    for name; do
        service=$(service_of "$name")
        if [[ $with_folder == *$'\n'"$service$TAB"* ]]; then continue; fi
        if has_anonymous_volume "$name"; then echo "$service$TAB$ANONYMOUS"; fi
    done
}

# Prints the data of the installed services, and the data that earlier services left on this node.
list_data() { # [LINES of `unfinished_moves`, if the caller has them]
    set -- "${1-$(unfinished_moves)}"
    if ! live; then die "--data is for the running host, without --root"; fi
    # shellcheck disable=SC2086
    { used_folders; printf %s "${1:+$1$'\n'}"; anonymous_data $INSTALLED_CONTAINERS; } | prefixed "used$TAB"
    left_data | prefixed "left$TAB"
}

# Prints the data that the installed version uses and this folder does not.
leaving_data() {
    local name
    used_folders | grep -vxF -- "$(cat "$HERE/installer/data" 2>/dev/null)"
    for name in $INSTALLED_CONTAINERS; do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) anonymous_data "$name" ;; esac
    done
}

holds_service() { # SERVICE
    local name
    # A job without a schedule is never among the held services.
    if expects_data && has_line "$(waits_for_data)" "$1$TAB$1"; then return 0; fi
    for name in $HELD; do
        if [ "$(service_of "$name")" = "$1" ]; then return 0; fi
    done
    return 1
}

# Prints the data of the services that this run starts. A held service can still be waiting for its copy.
starting_data() {
    local line
    if [ ! -e "$HERE/installer/data" ]; then return; fi
    while IFS= read -r line; do holds_service "${line%%"$TAB"*}" || echo "$line"; done <"$HERE/installer/data"
}

held_data() {
    local line
    if [ -z "$HELD" ]; then return; fi
    while IFS= read -r line; do
        if holds_service "${line%%"$TAB"*}"; then echo "$line"; fi
    done < <(used_folders)
}

# Prints the record, without the old and incomplete copies that have no files any more.
present_copies() {
    local state folder id
    if ! has_copies; then return; fi
    while IFS=$TAB read -r state folder id; do
        if [ "$state" = complete ] || has_contents "$folder"; then echo "$state$TAB$folder$TAB$id"; fi
    done < <(copies)
}

# Prints SERVICE<tab>FOLDER for the data of a move without a line in `copies`, whose service is still installed and so could start again.
unfinished_moves() {
    local service folder known mounts HELD
    if ! has_node_record || ! has_cluster_record; then return; fi
    mounts=$(
        defined_in writable "$ETC"/compose*.yaml
        sed -n "s/^data$TAB//p" "$ETC"/processes/*/settings 2>/dev/null
    )
    known=$({ claims && copies; } | cut -sf2) HELD=$ON_HOLD
    while IFS=$TAB read -r _ service folder; do
        has_line "$mounts" "$folder" || has_line "$mounts" "$folder/" || continue
        has_line "$known" "$folder" || holds_service "$service" || echo "$service$TAB$folder"
    done < <(cluster_data)
}

report_data() {
    local state service folder id unfinished
    may_have_data || has_left_data || has_copies || has_cluster_data || return 0
    unfinished=$(unfinished_moves)
    while IFS=$TAB read -r state service folder; do report_row data "$state" "$service" "$folder"; done < <(list_data "$unfinished")
    while IFS=$TAB read -r state folder id; do report_row copies "$state" "$folder" "$id"; done < <(
        present_copies
        sed -n "s/^[^$TAB]*$TAB/unfinished$TAB/p" <<<"$unfinished"
    )
}

has_no_data() { # FOLDER|VOLUME
    local path
    path=$(path_if_known "$1") && is_empty "$path"
}

is_lost() { # FOLDER|VOLUME
    local path
    recorded_identity "$1" >/dev/null && path=$(path_if_known "$1") &&
        [[ $(state_of_data "$1" "$path") =~ ^(empty|unmounted)$ ]] && is_claimed "$1"
}

report_lost_data() {
    local folder mount
    if ! has_identities; then return; fi
    while IFS= read -r folder; do
        is_lost "$folder" || continue
        report_text lost-data "$folder"
        if mount=$(missing_mount_of "$(path_if_known "$folder")"); then report_row missing-mounts "$folder" "$mount" "$(command_to_mount "$mount")"; fi
    done < <(identified_folders)
}

report_empty_data() {
    local folder
    if [ ! -e "$HERE/installer/data" ]; then return; fi
    while IFS= read -r folder; do
        if has_no_data "$folder"; then report_text empty-data "$folder"; fi
    done < <(cut -f2 "$HERE/installer/data" | sort -u)
}

# Prints NAME<tab>SERVICE for each container, process or job that waits for the data of a service.
waits_for_data() {
    local service folder path
    if ! live || ! expects_data || [ ! -e "$HERE/installer/needs.list" ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if is_left "$service" || ! is_expected "$folder"; then continue; fi
        if path=$(path_if_known "$folder") && ! is_empty "$path"; then continue; fi
        awk -F"$TAB" -v service="$service" '$2 == service' "$HERE/installer/needs.list"
    done <"$HERE/installer/data" | sort -u
}

# Prints a service whose missing data keeps a job or one of its servers from starting.
data_missing_for() { # JOB
    waits_for_data | awk -F"$TAB" -v names=" $1 $(job_field "$1" 4) " 'index(names, " " $1 " ") { print $2 }' | grep -m1 .
}
