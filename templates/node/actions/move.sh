# --- install.sh --send, --receive, --checksum, --moved and --resume --------------------------------------------------
# Owns the copy of data, and the checks before and after it. Only incomplete copies are deleted.

print_checksum() { # FOLDER|VOLUME
    local path sum
    path=$(path_of "$1") || exit 1
    sum=$(checksum "$path") || die "$path could not be read"
    report checksum "\"$sum\""
    say "$sum"
}

# With --dry-run, it only checks that the data can be sent, and reports its size in KiB.
send_data() { # FOLDER|VOLUME
    local path users name
    path=$(path_of "$1") || exit 1
    [ -d "$path" ] || die "$path is not a folder on $NODE"
    if [ -n "$(state_of_copy "$1")" ] && ! is_claimed "$1"; then die "$NODE does not have the newest data in $(place_of "$1")"; fi
    if [ -n "$DRY" ]; then
        users_of "$path" >/dev/null
        report size "$(du -sk "$path/" 2>/dev/null | cut -f1)"
        return
    fi
    # The standard output is for the archive.
    {
        pause_jobs
        users=$(users_of "$path" "$(claims | cut -f2)") || exit 1
        for name in $users; do
            # Its stop removes a one-off container, so nothing could start it again.
            if ! is_one_off "$name"; then add_stopped_user "$name" "$1"; fi
        done
        with_installed_clients remember_addresses
        # shellcheck disable=SC2086
        control_users stop $users
        add_sent "$(fingerprint "$path")" "$1"
    } >&2
    tar -C "$path" "${ATTRIBUTES[@]}" --sparse --anchored --exclude=./lost+found -cf - . || die "$path could not be read" # never empty
}

# Reports the file system that a folder is on or would be on, with its free KiB.
report_room() { # PATH [partial]
    local place=$1 free mount
    while [ ! -e "$place/" ]; do place=${place%/*}; done
    read -r free mount < <(df -k --output=avail,target "$place/" | tail -n1)
    # A new copy replaces an incomplete one.
    if [ -n "${2-}" ]; then free=$((free + $(du -sk "$1/" | cut -f1))); fi
    report room "[$(json "$mount"),$free]"
}

# With --dry-run, it only checks that the data can be received, and reports the room for it.
receive_data() { # FOLDER|VOLUME
    local path users is_partial='' earlier='' owners=--numeric-owner
    if [[ $1 != /* ]] && ! docker_has volume "$1"; then
        run docker volume create --name "$1"
        if [ -n "$DRY" ]; then
            path=$(docker_setting DockerRootDir)
            report_room "${path:-/var/lib/docker}/volumes"
            return
        fi
    fi
    { path=$(path_of "$1") && users=$(users_of "$path"); } || exit 1
    [ -z "$users" ] || die "a service on $NODE uses $1 already"
    if [ ! -d "$path" ]; then
        [ ! -e "$path" ] || die "$path is not a folder on $NODE"
    elif [ "$(state_of_copy "$1")" = partial ] && ! is_claimed "$1"; then
        is_partial=yes
    elif has_files "$path"; then
        earlier=$path.before-$(date +%Y-%m-%d-%H%M%S)
        # The folder can be a file system of its own, which has no other name.
        if mountpoint -q "$path"; then die "$path has other data: move it away"; fi
    fi
    if [ -n "$DRY" ]; then report_room "$path" "$is_partial" && return; fi
    pause_jobs
    if [ -n "$is_partial" ]; then remove_partial_copy "$path"; fi
    if [ -n "$earlier" ]; then
        run mv -T "$path" "$earlier"
        change sync "${path%/*}/"
        say "  note: the earlier contents of $path are in $earlier now. No service uses them, and they stay until you remove them"
    fi
    drop_claims "$1"
    record_copy "$1" partial
    # The user of a package has another number on each node. The user of an image has the same.
    if grep -qsxF "data$TAB$1" "$HERE"/processes/*/settings; then owners=--same-owner; fi
    if ! change unpack "$path" "$owners"; then
        # Otherwise the disk can stay full.
        remove_partial_copy "$path" && record_copy "$1" stale
        resume_jobs
        die "$path could not be written"
    fi
    resume_jobs
}

# The last step passes the data to the new node. Until then, the next update copies it again.
record_moved() { # SERVICE FOLDER|VOLUME
    local path users sent
    { path=$(path_of "$2") && users=$(users_of "$path"); } || exit 1
    [ -z "$users" ] || die "$1 started again while its data was copied"
    sent=$(sent_fingerprint "$2")
    # A subfolder has no line, because it was sent with the folder around it.
    if has_restarted_since_copy; then die "$NODE has restarted since the copy, so $1 can have changed its data"; fi
    if [ -n "$sent" ] && [ "$sent" != "$(fingerprint "$path")" ]; then die "$path has changed since its copy began"; fi
    fence "$2"
    record_copy "$2" stale
    forget_users_of "$2"
    drop_claims "$2" "$1"
    resume_jobs staying
}

# Reports the data, because a move can have been recorded although its answer was lost.
resume_users() {
    report_data
    resume_jobs
    if ! has_stopped_users; then return; fi
    # shellcheck disable=SC2046
    control_users start $(stopped_users)
    with_installed_clients settle_clients
    forget_stopped_users
    forget_sent
    report changed true
}
