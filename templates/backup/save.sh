# --- making a backup ----------------------------------------------------------------------------------------------------

path_of() { # FOLDER|VOLUME
    local path
    if [[ $1 == /* ]]; then readlink -m "$1" && return; fi
    # Docker mounts other kinds of volumes only while they are in use.
    path=$(docker volume inspect -f '{{if and (eq .Driver "local") (not .Options)}}{{.Mountpoint}}{{end}}' "$1") || return
    [ -n "$path" ] || die "the volume $1 is not a plain folder"
    readlink -m "$path"
}

kind_of_backup() { if [[ $METHOD == dump || $METHOD == in-place ]]; then echo dump; else echo copy; fi; }

# Without a script, the identity is the birth of the folders. An overlay renumbers its inodes at boot.
identity_of_data() { # PATHS
    if [ -n "${SCRIPTS[identity]-}" ]; then
        on_server identity </dev/null
    else
        cat /etc/machine-id 2>/dev/null
        stat -c '%.9W %i' "$@" | sed 's/^\([1-9][^ ]*\) .*/\1/'
    fi | sha256sum | cut -c1-8
}

# Files can vanish while they are counted.
size_of() { du -sc "$@" 2>/dev/null | tail -n1 | cut -f1; } # OPTIONS PATHS

pause_service() {
    is_running || return 0
    touch "$WORK/paused" || return
    echo "stopping $SERVICE for the copy"
    if [ -z "$CONTAINER" ]; then systemctl stop "$UNIT"; else docker stop -t "$GRACE" "$CONTAINER" >/dev/null; fi
}

resume_service() {
    [ -e "$WORK/paused" ] || return 0
    rm "$WORK/paused"
    if [ -z "$CONTAINER" ]; then systemctl start "$UNIT"; else docker start "$CONTAINER" >/dev/null; fi
}

# The host is a constant, so a service that has moved keeps its history.
snapshot() { with_restic --quiet backup --host rancher-gen --tag "unfinished=$1" "${@:2}"; } # MARK PATHS

save() {
    local folder path paths=() time data bytes mark=$RANDOM$RANDOM
    [ ! -e "$WORK/restoring" ] || die "a restore of $SERVICE has not finished, so its data is not saved"
    { rm -rf "$WORK/new" && mkdir "$WORK/new"; } || die "$WORK cannot be written"
    if [ "$(kind_of_backup)" = dump ]; then wait_for_service; fi
    if is_standby; then
        record_newest
        echo "this member of $SERVICE is a standby, and the active one makes the backup"
        return
    fi
    # restic 0.14 succeeds if one of two folders is missing.
    for folder in "${FOLDERS[@]}"; do
        { path=$(path_of "$folder") && [ -e "$path" ]; } || die "$folder is missing, and no backup was stored"
        paths+=("$path")
        printf '%s\t%s\n' "$folder" "$path" >>"$WORK/new/folders" || exit 1
    done
    open_repository
    time=$(date +%s)
    data=$(identity_of_data "${paths[@]}") || die "the data of $SERVICE cannot be identified"
    if [ "$(kind_of_backup)" = dump ]; then
        guarded "$WORK" dump_into "$WORK/new" || die "the dump of $SERVICE has failed or is incomplete, and no backup was stored"
        bytes=$(size_of -b "$WORK/new/dump")
        (cd "$WORK/new" && snapshot "$mark" dump facts) || die "the dump cannot be stored in $REPOSITORY"
    else
        bytes=$(size_of -b "${paths[@]}")
        # This pass uploads most of the data, so the stop is short.
        if [ "$METHOD" = stopped ]; then
            snapshot early "$WORK/new/folders" "${paths[@]}" 2>/dev/null
            pause_service || die "$SERVICE cannot be stopped"
        fi
        snapshot "$mark" "$WORK/new/folders" "${paths[@]}" || die "not all files could be stored, so this is no backup"
        if [ "$METHOD" = stopped ] && is_running; then die "$SERVICE was started during the copy, so this is no backup"; fi
        resume_service || die "$SERVICE cannot be started again"
    fi
    with_restic --quiet tag --tag "unfinished=$mark" --set "backup=$time:$data:$bytes:$(size_of -k "${paths[@]}"):$(kind_of_backup)" >/dev/null
    [[ $'\n'$(list_backups) == *$'\n'"$time "* ]] || die "$REPOSITORY does not list the new backup"
    record last "$time" || die "$WORK cannot be written"
    echo "the backup of $SERVICE ($(numfmt --to=iec-i --suffix=B "$bytes")) is in $REPOSITORY"
    remove_expired || die "the backup is stored, but the expired ones cannot be removed"
}
