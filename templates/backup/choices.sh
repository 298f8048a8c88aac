# --- the data that a restore can choose -------------------------------------------------------------------------------------
# A backup of this or another environment, a time in an archive, a file, the last dump before an upgrade, or the folders that a restore has set aside.

stage() { # CHOICE
    local size archive time
    case $1 in
    at:*)
        IFS=: read -r _ archive time <<<"$1"
        on_member stage "$archive" "$time" </dev/null || exit 1
        ;;
    file)
        SUBJECT="the file for $SERVICE" size=$(size_of -b "$WORK/file")
        # A file that is refused for its size must not stay on the disk.
        { mkdir -p "$WORK/new" && mv "$WORK/file" "$WORK/new/file"; } || die "$WORK cannot be written"
        build_scratch "0 file - $size $((size / 1024)) dump" 90 restore
        ;;
    upgrade)
        [ -e "$WORK/final" ] || die "the last dump of $SERVICE is gone"
        SUBJECT="the last dump of $SERVICE"
        build_scratch "0 upgrade - 0 $(<"$WORK/final/kib") dump" 90 restore
        ;;
    undo)
        SUBJECT="the earlier data of $SERVICE"
        if [ "$METHOD" != in-place ]; then
            build_scratch "0 undo - 0 0 $(kind_of_backup)" 90 restore
        elif [[ -n $FORMAT && -e $WORK/aside ]]; then
            on_member stage-folder "$(cut -f2 "$WORK/aside")" </dev/null || exit 1
        else
            expect_earlier_data
        fi
        ;;
    *) stage_snapshot "$1" ;;
    esac
    # No backup of that data has been loaded yet.
    if [[ $1 =~ ^(file|upgrade|undo)$|@ ]]; then touch "$WORK/unchecked"; fi
    sync
    echo "$1" >"$WORK/staged"
}

backup_with_id() { awk -v id="$1" '$2 "" == id "" { print; found = 1 } END { exit !found }'; } # ID

stage_snapshot() { # ID[@ENVIRONMENT]
    local all line id=${1%@*}
    if [ "$id" != "$1" ]; then
        [ -n "${OTHER_STORAGE-}" ] || die "the settings for the storage of ${1#*@} have not arrived"
        WITHOUT_PASSWORDS=yes
    fi
    { all=$(list_backups) && line=$(backup_with_id "$id" <<<"$all"); } || die "$REPOSITORY lists no backup $id"
    build_scratch "$line" 90 restore
    if [ "$id" != "$1" ]; then return; fi
    if is_proof && { [ "$line" = "${all%%$'\n'*}" ] || ! recorded_time proven >/dev/null; }; then record proven "${line%% *}"; fi
    # After the loss of all nodes, this backup becomes an own one only with the end of the restore.
    knows_backups || record last "${line%% *}"
    record_times "$all"
}

receive() {
    local problem=''
    guarded -- decompress_file 3<&0 && problem=$(short_of_room 0 "$WORK") && [ -z "$problem" ] && return
    rm -f "$WORK/file"
    die "the file cannot be stored in $WORK${problem:+: $problem}"
}

decompress_file() { gzip -dcf <&3 >"$WORK/file"; }

# `restore --fetch` has made comments of the lines that a plain dump must not run. Each has a mark with the id in the first line.
unmark_file() {
    local id
    id=$(head -c 100 "$WORK/scratch/dump" | sed -nE '1s/^-- rancher-gen backup ([0-9a-f]+)\r?$/\1/p')
    [ -n "$id" ] || return 0
    sed -i "s/-- $id| //g" "$WORK/scratch/dump" || exit 1
    find_facts "$WORK/scratch" || die "the file comes from \`restore --fetch\`, and lacks its last lines"
}

# A file without facts comes from the product's own tools, or is incomplete. The scratch copy then finds out which.
take_file() {
    mv "$WORK/new/file" "$WORK/scratch/dump" && touch "$WORK/scratch/messages" || return
    unmark_file
    if find_facts "$WORK/scratch" 2>/dev/null; then
        [ -s "$WORK/scratch/facts" ] || echo "note: the file does not say how much data it has, so nothing is compared"
        return
    fi
    rm -f "$WORK/scratch/facts"
    if [ -n "$FORMAT" ]; then
        convert_file
        return
    fi
    [[ $METHOD == dump && -n ${SCRIPTS[import]-} ]] || die "the file is incomplete, or does not come from \`restore --fetch\`"
}

import_file() {
    mv "$WORK/scratch/dump" "$WORK/scratch/file" || exit 1
    { on_server import <"$WORK/scratch/file" >"$WORK/scratch/dump" 2>"$WORK/scratch/messages" && find_facts "$WORK/scratch"; } ||
        die "the file is no dump that $SERVICE can load:"$'\n'"$(tail -n 5 "$WORK/scratch/messages" | indented 5)"
    rm "$WORK/scratch/file"
}

# Prints the lines of `saved_folders`. install.sh has recorded FOLDER<tab>PATH<tab>IMAGE. An empty folder has the path `-`.
folders_set_aside() {
    local folder path
    while IFS=$'\t' read -r folder path _; do
        if [ "$path" = - ]; then continue; fi
        [ -d "$path" ] || die "$path had the earlier data of $folder, and is gone"
        printf '%s\t%s\t%s\n' "$folder" "$path" "$(size_of -k "$path")"
    done <"$WORK/aside"
}

# The folders stay as they are, so an interrupted command can start again.
copy_folders_set_aside() {
    local folder source
    for folder in "${FOLDERS[@]}"; do # never empty
        source=$(saved_column "$folder" 2)
        if [ -n "$source" ]; then
            cp -aT --reflink=auto "$source" "$(scratch_of "$folder")" || return
        else
            echo "note: $folder was empty before the last restore, and is empty again"
        fi
    done
}

# The container of a scratch copy runs on the real data here. It has no network, so no client can write after the dump has begun.
# install.sh has stopped the service, and removes the dump before the service can start again.
freeze() {
    local at path kib=0
    if [ -e "$WORK/final" ]; then echo "note: $SERVICE has not run since its last dump, so this run uses that dump" && return; fi
    remove_scratch
    if [ "$METHOD" = in-place ]; then freeze_process && return; fi
    { mkdir -p "$WORK/scratch/data" && copy_other_mounts && copy_configuration; } || die "$WORK cannot be written"
    for at in "${!FOLDERS[@]}"; do
        { path=$(real_path_of "${FOLDERS[at]}") && ln -s "$path" "$WORK/scratch/data/$at"; } || exit 1
        kib=$((kib + $(size_of -k "$path")))
    done
    edit_container_files "s/\\$SUFFIX//g" || exit 1
    { touch "$WORK/scratch/on-real-data" && sync; } || die "$WORK cannot be written"
    create_scratch_container
    start_scratch
    SCRATCH='' guarded -- dump_into "$WORK/new" || { stop_scratch; die "the last dump of $SERVICE has failed or is incomplete"; }
    stop_scratch
    keep_last_dump "$kib"
}

# The server runs on. `deploy` has stopped its clients, and the firewall allows no others.
freeze_process() {
    if is_standby; then die "this member of $SERVICE does not lead any more"; fi
    guarded -- dump_into "$WORK/new" || die "the last dump of $SERVICE has failed or is incomplete"
    keep_last_dump "$(size_of -k "${FOLDERS[@]}")" # never empty
}

keep_last_dump() { # KIB of the data
    { echo "$1" >"$WORK/new/kib" && sync && mv -T "$WORK/new" "$WORK/final" && sync; } || die "$WORK cannot be written"
}
