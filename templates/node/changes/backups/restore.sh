# --- backups, and their restore. The present data is set aside, and never deleted ------------------------------------
# Owns the calls of backup.sh, and the exchange of the folders.

# Sets `told` of the caller to the output without the notes, which it passes on if the call succeeds.
call_backup() { # SUBJECT, WORDS for backup.sh
    local code=0 note settings=(LC_ALL=C "OTHER_STORAGE=$(other_storage)" "PINNED_IMAGE=${PINNED_IMAGE-}")
    if accepts backup-differs; then settings+=(ACCEPTS_DIFFERENCES=yes); fi
    if accepts failed-statements; then settings+=(LENIENT=yes); fi
    waiting_for "$1" '' change_quietly run_with_secrets env "${settings[@]}" bash "$HERE/backup.sh" "${@:2}" || code=$? # never empty
    told=$(printf %s "$told" | without_secrets | sed 's/backup\.sh: //g')
    if [ "$code" != 0 ]; then return "$code"; fi
    while IFS= read -rd '' note; do say "  note: $note"; done < <(notes_in <<<"$told")
}

# Prints each line `note: …` with the indented lines after it, and a NUL character.
notes_in() {
    local line note=''
    while IFS= read -r line || { [ -z "$note" ] || printf '%s\0' "$note"; false; }; do
        if [[ -n $note && $line == '    '* ]]; then note+=$'\n'$line && continue; fi
        [ -z "$note" ] || printf '%s\0' "$note"
        if [[ $line == 'note: '* ]]; then note=${line#note: }; else note=''; fi
    done
}

# Fails if restic is missing in a dry run. The user has not confirmed the plan yet, so no other package is installed.
provide_restic() {
    if ! command -v restic >/dev/null; then
        if [ -n "$DRY" ]; then report pull true && return 1; fi
        install_packages restic
    fi
    restic_is_usable
    return 0
}

list_backups() { # SERVICE
    local told
    provide_restic || return 0
    told=$(run_with_secrets env "OTHER_STORAGE=$(other_storage)" bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null) ||
        die "$(why_not_listed "$1" "$(printf %s "$told" | without_secrets)")"
    report_backups "$1" "$told"
}

# Like `list_backups`, for the archives of a database. The end of a closed one is in its log, which only PostgreSQL can read.
list_spans() { # SERVICE
    local told span data
    data=$(process_setting "$HERE" "$1" database)
    data=${data%/*}
    if ! command -v pgbackrest >/dev/null || [ ! -e "/usr/lib/postgresql/${data##*/}/bin/pg_waldump" ]; then
        if [ -n "$DRY" ]; then report pull true && return; fi
        install_packages "pgbackrest openssh-client postgresql-${data##*/}"
    fi
    find_member_program "$1"
    told=$(run_with_secrets sh "$MEMBER_PROGRAM" spans 2>&1 </dev/null) ||
        die "the archive of $1 cannot be read. Check the server, its login and the password: $(printf %s "$told" | without_secrets)"
    while IFS= read -r span; do
        if [[ $span == '{'* ]]; then report_item spans "$span"; fi
    done <<<"$told"
}

# restic tries a silent server for up to a quarter of an hour, and a deployment waits meanwhile.
SEARCH_SECONDS=60

# Like `list_backups`, for a deployment. A repository that does not exist yet has no backups, and any other failure is only reported.
search_backups() { # SERVICE
    local told password repository seconds=$SEARCH_SECONDS
    provide_restic || return 0
    # Only this list lets the backups go on, so it gets no limit.
    if has_later_backups "$1"; then seconds=0; fi
    told=$(run_with_secrets timeout "$seconds" bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null)
    case $? in
    0) report_backups "$1" "$told" && return ;;
    124) told="it has not answered within $SEARCH_SECONDS s" ;;
    esac
    # A new password opens the storage only after the first step of the deployment, which adds it for installed services.
    password=$(replaced_secrets_of "$1" BACKUP_PASSWORD)
    if [[ -n $password && $told == *'wrong password'* ]] && has_line "$(services_with_storage)" "$1"; then
        SECRET_VALUES[$password]=${REPLACED_VALUES[$password]} REPLACED_VALUES[$password]=''
        search_backups "$1"
        return
    fi
    repository=$(backup_setting "$HERE" "$1" REPOSITORY)
    if [[ $repository == /* ]] && missing_mount_of "$repository" >/dev/null; then
        told="$(missing_mount_of "$repository") is not mounted"
    elif lacks_repository "$told"; then
        return
    fi
    report_string unreadable "$(printf %s "$told" | without_secrets | grep -v '^Is there a repository' | head -n 3)"
}

report_backups() { # SERVICE LIST
    local time id data bytes cluster term number node machine fields
    while read -r time id data bytes _ _ cluster term number node machine _; do
        fields="\"time\":$time,\"id\":\"$id\",\"data\":\"$data\",\"bytes\":$bytes"
        if is_ahead "$time"; then fields+=',"is-ahead":true'; fi
        if [ "${number:-0}" != 0 ]; then
            fields+=",\"cluster\":$(json "$cluster"),\"term\":$term,\"number\":$number,\"node\":$(json "$node"),\"machine\":$(json "$machine")"
        fi
        report_item snapshots "{$fields}"
    done < <(grep -E '^[0-9]+ [0-9a-f]+ [0-9a-f]+ [0-9]+ ' <<<"$2")
    # It is read after the list, so that a backup that has just ended does not look forgotten.
    read_last_maker "$1"
    if [ -n "$FILE_TEXT" ]; then report_string last-maker "$FILE_TEXT"; fi
}

why_not_listed() { # SERVICE MESSAGES
    local remedy='Check the server and its login'
    case $2 in
    *'wrong password'*) remedy='BACKUP_PASSWORD does not open them' ;;
    *'does not exist'* | *'no such file'*)
        remedy='Its repository does not exist. Either it has had no backup yet, or the service, the cluster or its environment has a new name: then rename that folder in the storage'
        if [ -n "$(backup_setting "$HERE" "$1" HAS_ARCHIVE)" ]; then remedy='It has no dump in this storage. Its archive needs none: choose a time with --at'; fi
        ;;
    esac
    if [ -n "$(other_storage)" ]; then remedy+='. --from-secrets passes the secrets of the other environment'; fi
    echo "the backups of $1 cannot be listed. $remedy. restic says:"
    grep -v '^Is there a repository' <<<"$2" | sed 's/^/  /'
}

# Sets PINNED_IMAGE of the caller to the build that the service runs.
prepare_scratch_container() { # SERVICE
    local name image build
    name=$(backup_setting "$HERE" "$1" CONTAINER)
    if [ -n "$name" ] && ! exists_here "$name"; then ONLY_JOB=$name install_certificates; fi
    if read -r _ _ image build _ < <(pinned_containers | awk -v name="$name" '$2 == name'); then
        PINNED_IMAGE=$(repository_of "$image"):rancher-gen-$build
    fi
}

start_copy_of_backup() { # SERVICE ID
    local told PINNED_IMAGE=''
    load_secrets
    prepare_scratch_container "$1"
    call_backup "the copy of $1" start-copy "$1" "$2" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
}

remove_copies_of_backups() {
    local service
    for service in $(services_with_copy); do run bash "$(program_of_copy "$service")" remove-copy "$service"; done
}

stage_backup() { # SERVICE CHOICE
    local told PINNED_IMAGE=''
    prepare
    prepare_scratch_container "$1"
    prepare_choice "$1" "$2"
    call_backup "the scratch copy of $1" stage "$1" "$2" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
    record_choice "$1" "$2"
}

# A repeated restore sets aside what its first attempt has restored.
note_aside() { # SERVICE FOLDER PATH
    local first
    first=$(first_aside "$1" "$2")
    if [[ $first == /* && -e $first ]]; then
        say "  note: the earlier data of $1 is in $first, until you remove it. \`restore --undo\` brings it back"
    fi
    if [[ $first != "$3" && -e $3 ]]; then say "  note: the data of $1 since the interrupted restore is in $3, until you remove it"; fi
}

replace_data() { # SERVICE
    local at folder folders path paths=() aside told
    mapfile -t folders < <(backup_setting "$HERE" "$1" FOLDERS)
    with_installed_clients remember_addresses
    for folder in "${folders[@]}"; do # never empty
        [[ $folder == /* ]] || docker_has volume "$folder" || run docker volume create --name "$folder"
        stop_writers "$folder"
        path=$(path_of "$folder") || exit 1
        paths+=("$(readlink -m "$path")")
    done
    begin_restore "$1"
    if is_staged "$1" undo || [[ $(backup_setting "$HERE" "$1" METHOD) != dump ]]; then expect_former_passwords "$1"; fi
    forget_staged "$1"
    for at in "${!folders[@]}"; do
        path=${paths[at]} aside=${paths[at]}.before-restore-$(date +%Y-%m-%d-%H%M%S)
        while [ -e "$aside" ]; do aside+=+; done
        record_aside "$1" "${folders[at]}" "$(if is_empty "$path"; then echo -; else echo "$aside"; fi)"
        waiting_for "the exchange of $path" '' change_quietly exchange_folder "$path" "$(scratch_folder "$1" "$at")" "$aside" ||
            die "$path cannot be replaced: $told"
        note_aside "$1" "${folders[at]}" "$aside"
        [[ ${folders[at]} == /* ]] || attempt docker volume rm "${folders[at]}.rancher-gen-scratch"
        forget_identity "${folders[at]}"
        record_received "$1" "${folders[at]}"
    done
    forget_scratch "$1"
    report changed true
}

load_backup() { # SERVICE
    local told note="$1 keeps its earlier databases as before-restore-…, until you drop them. \`restore --undo\` brings them back"
    if is_staged "$1" upgrade; then
        # No other member has the last dump.
        take_lead "$1"
        note="the files of the old version of $1 stay in their place, until you remove them"
    fi
    # An undo now concerns this load, and no earlier return to a point in time.
    forget_aside "$1"
    call_backup "$1 to load its dump" load "$1" </dev/null
    case $? in
    0) report changed true && say "  note: $note" ;;
    3) ;;
    *) die "$told" ;;
    esac
}

refuse_unfinished_restores() {
    local service
    # `rancher-gen deploy` decides from the report.
    if ! live || ! has_backup_records || [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    for service in $(unfinished_restores); do
        is_left "$service" || die "a restore of $service has not finished. Run \`rancher-gen restore\` again, or accept its data as it is with: --leave $service"
        end_restore "$service"
    done
}
