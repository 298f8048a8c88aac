# --- making a backup ----------------------------------------------------------------------------------------------------

real_path_of() { # FOLDER|VOLUME
    local path
    path=$(path_of "$1") && readlink -m "$path"
}

kind_of_backup() { if [[ $METHOD == dump || $METHOD == in-place ]]; then echo dump; else echo copy; fi; }

# Without a script, the folders identify the data.
identity_of_data() { # PATHS
    local path
    if [ -n "${SCRIPTS[identity]-}" ]; then
        on_server identity </dev/null
    else
        cat /etc/machine-id 2>/dev/null
        for path; do identity_of "$path" || exit; done
    fi | sha256sum | cut -c1-8
}

# Files can vanish while they are counted.
size_of() { du -sc "$@" 2>/dev/null | tail -n1 | cut -f1; } # OPTIONS PATHS

# The folder of a database also has the data that restores have set aside, and its copies.
size_of_data() { # PATH: prints KiB
    if [ -n "$FORMAT" ]; then size_of -k --exclude=set-aside --exclude=staged --exclude=copy "$1"; else size_of -k "$1"; fi
}

is_unit() { [[ $1 == *.service || $1 == *.timer ]]; } # WRITER

writer_runs() { # CONTAINER|UNIT
    if is_unit "$1"; then ! unit_has_state "$1" 'inactive|failed|unknown'; else container_runs "$1"; fi
}

# Prints the time of a timer's next run in seconds, or nothing for another writer.
next_run() { # CONTAINER|UNIT
    [[ $1 == *.timer ]] || return 0
    ask_systemd show -p NextElapseUSecRealtime "$1"
    if [ -n "${ANSWER#*=}" ]; then date -d "${ANSWER#*=}" +%s 2>/dev/null; fi
}

# A container of another service has its own time to stop, which Docker knows.
pause_writer() { # CONTAINER|UNIT [OPTIONS of docker stop]
    writer_runs "$1" || return 0
    echo "$1 $(next_run "$1")" >>"$WORK/paused" || return
    echo "stopping $1 for the copy"
    if is_unit "$1"; then systemctl stop "$1"; else docker stop "${@:2}" "$1" >/dev/null; fi || { echo "$1 cannot be stopped" >&2 && return 1; }
}

# A job is never interrupted, and can need the services. So they stop only after its end.
pause_service() {
    local name until=$((SECONDS + 600))
    for name in ${OTHER_WRITERS[@]+"${OTHER_WRITERS[@]}"}; do
        [[ $name == *.timer ]] || continue
        pause_writer "$name" || return
        while writer_runs "${name%.timer}.service"; do
            [ "$SECONDS" -lt "$until" ] || { echo "${name%.timer} writes to the data, and has not ended within ten minutes" >&2 && return 1; }
            sleep 1
        done
    done
    for name in ${OTHER_WRITERS[@]+"${OTHER_WRITERS[@]}"}; do pause_writer "$name" || return; done
    pause_writer "${CONTAINER:-$UNIT}" -t "$GRACE"
}

# Prints what could show that a writer has run: a job can start and end during one copy.
last_starts() {
    local name
    for name in "${CONTAINER:-$UNIT}" ${OTHER_WRITERS[@]+"${OTHER_WRITERS[@]}"}; do
        if is_unit "$name"; then
            echo "$name $(property "${name/%.timer/.service}" InactiveExitTimestampMonotonic)"
        else
            echo "$name $(print_from_docker inspect --type=container -f '{{.State.StartedAt}}' "$name")"
        fi
    done
}

resume_service() {
    local name due rows code=0
    [ -e "$WORK/paused" ] || return 0
    # An empty file stands for the service alone.
    rows=$(tac "$WORK/paused")
    rm "$WORK/paused"
    while read -r name due; do
        if is_unit "$name"; then systemctl start "$name"; else docker start "$name" >/dev/null; fi || { echo "$name cannot be started again" >&2 && code=1; }
        # A stopped timer skips its run, and would do so each night if the job has the time of the backup.
        if [ -n "$due" ] && [ "$due" -le "$(date +%s)" ]; then systemctl start --no-block "${name%.timer}.service" || code=1; fi
    done <<<"${rows:-${CONTAINER:-$UNIT}}"
    return "$code"
}

# The host is a constant, so a service that has moved keeps its history.
snapshot() { with_restic --quiet backup --host rancher-gen --tag "unfinished=$(writer)-$1" "${@:2}"; } # MARK PATHS

# shellcheck disable=SC2001 # `&` needs bash 5.2
literal_pattern() { sed 's/[][*?\]/\\&/g' <<<"$1"; } # PATH

# restic compares a pattern with the whole path, so a bare `tmp` could match a parent of the data.
exclusions() { # PATHS: prints an option on each line
    local path pattern
    for path; do
        for pattern in ${EXCLUDED[@]+"${EXCLUDED[@]}"}; do
            [[ $pattern == /* ]] || pattern="/**/$pattern"
            echo "--exclude=$(literal_pattern "$path")$pattern"
        done
    done
}

# restic stores the snapshot and exits with 3 if it could not read a file. One that was deleted meanwhile is not missed.
snapshot_of_running() { # MARK PATHS
    local told code
    told=$(snapshot "$@" 2>&1)
    code=$?
    if [ "$code" = 3 ] && ! grep -qvE ': no such file or directory$|^Warning: (at least one|failed to read all) source' <<<"$told"; then return 0; fi
    [ -z "$told" ] || echo "$told" >&2
    return "$code"
}

store_folders() { # MARK PATHS
    local told before started
    if [ "$METHOD" = running ]; then
        when_unlocked snapshot_of_running "$@"
        return
    fi
    # This pass uploads most of the data, and waits for any lock, so the stop is short.
    told=$(when_unlocked snapshot early "${@:2}" 2>&1)
    if is_full "$told"; then echo "$told" >&2 && return 1; fi
    pause_service || return
    before=$(last_starts)
    snapshot "$@" || return
    started=$(last_starts | grep -vxF -- "$before" | cut -d' ' -f1)
    if is_running; then started=$SERVICE; fi
    if [ -n "$started" ]; then echo "${started//$'\n'/, } was started during the copy" >&2 && return 1; fi
    resume_service
}

store_dump_or_folders() { # MARK PATHS
    local options
    if [ "$(kind_of_backup)" = dump ]; then
        (cd "$WORK/new" && when_unlocked snapshot "$1" dump facts folders)
    else
        mapfile -t options < <(exclusions "${@:2}")
        store_folders "$1" ${options[@]+"${options[@]}"} "$WORK/new/folders" "${@:2}"
    fi
}

shares_disk_with_repository() { # PATHS
    [[ $REPOSITORY == /* ]] && stat -Lc %d "$WORK" "$@" | grep -xF "$(stat -Lc %d "$REPOSITORY")" >/dev/null
}

# It sets `told` of the caller to the messages.
store() { # MARK PATHS
    local code=0 guard=()
    if shares_disk_with_repository "${@:2}"; then guard=(guarded "$REPOSITORY" --); fi
    ${guard[@]+"${guard[@]}"} store_dump_or_folders "$@" 2>"$WORK/messages" || code=$?
    told=$(tail -n 10 "$WORK/messages")
    return "$code"
}

store_or_make_room() { # ROW of the new backup, MARK PATHS
    local told
    if store "${@:2}"; then return; fi
    if is_full "$told"; then
        resume_service
        echo "$REPOSITORY seems to be full, so the expired backups are removed first"
        if make_room "$1" 2>/dev/null && store "${@:2}"; then return; fi
        # The part that was stored must not leave a disk of this node at its reserve.
        if [[ $REPOSITORY == /* ]]; then resume_service && make_room "$1" 2>/dev/null; fi
        die "$REPOSITORY seems to be full, and no backup was stored. Give it more room, or shorten \`keep\`. The cause: ${told##*$'\n'}"
    fi
    [ "$(kind_of_backup)" = copy ] || die "the dump cannot be stored in $REPOSITORY: $told"
    die "not all files could be stored, so this is no backup: $told"
}

# install.sh names the deployment that runs a job against this service.
is_migrating() {
    local holder
    holder=$(running_deployment) && [ "$holder" = "$(cat "$WORK/migrated" 2>/dev/null)" ]
}

# A migration would wait for the dump, and all clients for the migration. install.sh waits from the file `folders` to `facts`.
begin_between_migrations() {
    local has_waited=''
    while true; do
        { rm -rf "$WORK/new" && mkdir "$WORK/new" && touch "$WORK/new/folders"; } || die "$WORK cannot be written"
        is_migrating || break
        rm "$WORK/new/folders"
        [ -n "$has_waited" ] || echo "  waiting for the deployment that migrates $SERVICE"
        has_waited=yes
        sleep 2
    done
    [ ! -e "$WORK/migrated" ] || mv -f "$WORK/migrated" "$WORK/unchecked"
}

# A new service or a new schema can have a dump that does not load. Each backup is then checked, until one passes.
needs_check() {
    local proven
    if [ -e "$WORK/unchecked" ]; then return 0; fi
    can_prove && ! { proven=$(recorded_time proven) && [ "$proven" -le "$(date +%s)" ]; }
}

# A dump and a base backup do not depend on each other, so the failure of one leaves the other.
save() {
    local printed problem=''
    [ ! -e "$WORK/restoring" ] || die "a restore of $SERVICE has not finished, so its data is not saved"
    if is_other_machine; then die "$DIFFERENCE, so it can be a copy, and its data is not saved. \`rancher-gen status\` shows the remedy"; fi
    if [ -e /etc/rancher-gen/guard.sh ]; then bash /etc/rancher-gen/guard.sh may-save "$SERVICE" || die "no backup was stored. \`rancher-gen status\` shows the remedy"; fi
    if [ -n "$HAS_ARCHIVE" ] && wait_for_service && ! is_standby; then
        # The cause has to be among the last lines, which `rancher-gen run` shows.
        if printed=$(on_member back-up </dev/null 2>&1); then
            printf '%s\n' "$printed"
        else
            problem="the archive of $SERVICE has got no base backup: $printed"
        fi
    fi
    save_with_restic
    [ -z "$problem" ] || die "$problem"
}

save_with_restic() {
    local folder path paths=() kib total=0 all listed time data bytes maker facts mark=$RANDOM$RANDOM
    begin_between_migrations
    if [ "$(kind_of_backup)" = dump ]; then wait_for_service; fi
    if is_standby; then
        # The active member reports what has vanished, and knows what was deleted on purpose.
        if all=$(list_backups 2>/dev/null); then forget_known && compare_with_known "$all" && record_times "$all"; fi
        echo "this member of $SERVICE is a standby, and the active one makes the backup"
        return
    fi
    # restic 0.14 succeeds if one of two folders is missing.
    for folder in "${FOLDERS[@]}"; do # never empty
        { path=$(real_path_of "$folder") && [ -e "$path" ]; } || die "$folder is missing, and no backup was stored"
        paths+=("$path")
        kib=$(size_of_data "$path") total=$((total + kib))
        printf '%s\t%s\t%s\n' "$folder" "$path" "$kib" >>"$WORK/new/folders" || exit 1
    done
    open_repository
    all=$(list_backups) || die "the backups in $REPOSITORY cannot be listed"
    compare_with_known "$all"
    refuse_after_takeover "$all"
    knows_backups || touch "$WORK/unchecked"
    maker=$(next_maker "$all") time=$(date +%s)
    report_jump "$time" "$all"

    data=$(identity_of_data "${paths[@]}") || die "the data of $SERVICE cannot be identified" # never empty
    if [ "$(kind_of_backup)" = dump ]; then
        guarded -- dump_into "$WORK/new" || die "the dump of $SERVICE has failed or is incomplete, and no backup was stored"
        bytes=$(size_of -b "$WORK/new/dump")
    else
        bytes=$(size_of -b "${paths[@]}") # never empty
    fi
    facts=$data:$bytes:$total:$(kind_of_backup)
    store_or_make_room "$time new ${facts//:/ } ${maker//:/ }" "$mark" "${paths[@]}" # never empty
    stop_in_doubt
    record_maker "$maker" || die "$WORK cannot be written"
    when_unlocked with_restic --quiet tag --tag "unfinished=$(writer)-$mark" --set "backup=$time:$facts,made-by=$maker"
    rm -rf "$WORK/new"

    all=$(snapshots)
    [[ $all == *"\"made-by=$maker\""* ]] || die "$REPOSITORY does not list the new backup"
    listed=$(finished <<<"$all" | in_order)
    { record_times "$listed" && compare_with_known "$listed"; } || die "$WORK cannot be written"
    echo "the backup of $SERVICE ($(numfmt --to=iec-i --suffix=B "$bytes" | sed 's/[A-Z]/ &/')) is in $REPOSITORY"
    remove_expired "$all" || die "the backup is stored, but the expired ones cannot be removed"
    if needs_check; then
        echo 'no check has proven this data or schema yet, so this backup is checked now'
        check_with_restic
    fi
}
