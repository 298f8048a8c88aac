# --- backups, and their restore. The present data is set aside, and never deleted ---------------------------------------
# Owns the calls of backup.sh, and the exchange of the folders.
# Shares: BACKUPS

# A folder for each service. Beside the records of backup.sh, it has these files:
#   staged      the choice that the scratch copy has
#   chosen      that choice, until a deployment has ended. So a repeated restore continues with it
#   restoring   exists while the data must not serve
#   aside       FOLDER<tab>PATH<tab>IMAGE for the data before the last restore, with the path `-` for an empty folder.
#               It is `aside.next` until a deployment has ended, so that a repeated restore does not replace it
#   migrated    the holder of the last deployment that has run a job against the service
BACKUPS=$STATE/backups

# Prints a variable of a service's backup.conf, with a line for each value.
# shellcheck disable=SC2016 # the inner bash expands it
backup_setting() { bash -c '. "$0" && printf "%s\n" "${!1}"' "$1/backups/$2/backup.conf" "$3[@]"; } # FOLDER SERVICE NAME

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

# `restore --from-environment` brings this file. It is outside this folder, because the node keeps a copy of that.
other_storage() { if [ -e "${HERE%/nodes/*}/other-storage.env" ]; then echo "${HERE%/nodes/*}/other-storage.env"; fi; }

list_backups() { # SERVICE
    local told time id data bytes cluster term number node machine fields
    if ! command -v restic >/dev/null; then
        if [ -n "$DRY" ]; then report pull true && return; fi
        install_packages
    fi
    restic_is_usable
    told=$(run_with_secrets env "OTHER_STORAGE=$(other_storage)" bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null) ||
        die "$(why_not_listed "$1" "$(printf %s "$told" | without_secrets)")"
    while read -r time id data bytes _ _ cluster term number node machine _; do
        fields="\"time\":$time,\"id\":\"$id\",\"data\":\"$data\",\"bytes\":$bytes"
        if is_ahead "$time"; then fields+=',"is-ahead":true'; fi
        if [ "${number:-0}" != 0 ]; then
            fields+=",\"cluster\":$(json "$cluster"),\"term\":$term,\"number\":$number,\"node\":$(json "$node"),\"machine\":$(json "$machine")"
        fi
        report_item snapshots "{$fields}"
    done < <(grep -E '^[0-9]+ [0-9a-f]+ [0-9a-f]+ [0-9]+ ' <<<"$told")
}

why_not_listed() { # SERVICE MESSAGES
    local remedy='Check the server and its login'
    case $2 in
    *'wrong password'*) remedy='BACKUP_PASSWORD does not open them' ;;
    *'does not exist'* | *'no such file'*)
        remedy='Its repository does not exist. Either it has had no backup yet, or the service, the cluster or its environment has a new name: then rename that folder in the storage'
        ;;
    esac
    if [ -n "$(other_storage)" ]; then remedy+='. --from-secrets passes the secrets of the other environment'; fi
    echo "the backups of $1 cannot be listed. $remedy. restic says:"
    grep -v '^Is there a repository' <<<"$2" | sed 's/^/  /'
}

stage_backup() { # SERVICE CHOICE
    local told name image build PINNED_IMAGE=''
    prepare
    name=$(backup_setting "$HERE" "$1" CONTAINER)
    if [ -n "$name" ] && ! exists_here "$name"; then ONLY_JOB=$name install_certificates; fi
    if read -r _ _ image build _ < <(pinned_containers | awk -v name="$name" '$2 == name'); then
        PINNED_IMAGE=$(repository_of "$image"):rancher-gen-$build
    fi
    if [ "$2" = undo ] && [ "$(aside_to_undo "$1")" != "$BACKUPS/$1/aside" ]; then change mv -f "$BACKUPS/$1/aside.next" "$BACKUPS/$1/aside"; fi
    if [ "$2" != undo ]; then change rm -f "$BACKUPS/$1/undone"; fi
    call_backup "the scratch copy of $1" stage "$1" "$2" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
    write_file "$BACKUPS/$1/chosen" "$2"
}

# A repeated restore sets the half-restored data aside too. `--undo` needs the data from before the first attempt.
# shellcheck disable=SC2016 # awk expands it
record_aside() { # SERVICE FOLDER PATH
    local file=$BACKUPS/$1/aside.next folder path
    if [ -e "$file" ]; then
        while IFS=$TAB read -r folder path _; do
            if [[ $folder == "$2" && ($path == - || -e $path) ]]; then return; fi
        done <"$file"
    fi
    folder=$2 filter_lines "$file" awk -F"$TAB" '$1 != ENVIRON["folder"]'
    append_lines "$file" "$2$TAB$3$TAB$(defined_in image "$ETC/backups/$1/compose.yaml")"
}

# An undo that is repeated has to take the same folders again.
aside_to_undo() { # SERVICE
    if [ -e "$BACKUPS/$1/aside.next" ] && ! grep -qsx undo "$BACKUPS/$1/chosen"; then echo "$BACKUPS/$1/aside.next"; else echo "$BACKUPS/$1/aside"; fi
}

report_aside() { # SERVICE
    local file path image
    file=$(aside_to_undo "$1")
    [ -e "$file" ] || return 0
    while IFS=$TAB read -r _ path image; do
        if [[ $path == /* && -d $path ]]; then report_row set-aside "$path" "$image"; fi
    done <"$file"
}

# Gives a folder the contents of its scratch copy. A mount point cannot be renamed, so its contents are copied.
exchange_folder() { # PATH COPY ASIDE
    if mountpoint -q "$1"; then
        is_empty "$1" || { cp -aT "$1" "$3.partial" && sync && mv -T "$3.partial" "$3" && sync; } || { rm -rf "$3.partial" && return 1; }
        remove_partial_copy "$1" && cp -aT "$2" "$1" && rm -rf "$2"
    else
        { [ ! -e "$1" ] || rmdir "$1" 2>/dev/null || mv -T "$1" "$3"; } && mv -T "$2" "$1"
    fi && sync
}

replace_data() { # SERVICE
    local at folder folders path paths=() aside told
    mapfile -t folders < <(backup_setting "$HERE" "$1" FOLDERS)
    with_installed_clients remember_addresses
    for folder in "${folders[@]}"; do # never empty
        [[ $folder == /* ]] || docker volume inspect "$folder" >/dev/null 2>&1 || run docker volume create --name "$folder"
        stop_writers "$folder"
        path=$(path_of "$folder") || exit 1
        paths+=("$(readlink -m "$path")")
    done
    begin_restore "$1"
    change rm "$BACKUPS/$1/staged"
    for at in "${!folders[@]}"; do
        path=${paths[at]} aside=${paths[at]}.before-restore-$(date +%Y-%m-%d-%H%M%S)
        while [ -e "$aside" ]; do aside+=+; done
        record_aside "$1" "${folders[at]}" "$(if is_empty "$path"; then echo -; else echo "$aside"; fi)"
        waiting_for "the exchange of $path" '' change_quietly exchange_folder "$path" "$(readlink "$BACKUPS/$1/scratch/data/$at")" "$aside" ||
            die "$path cannot be replaced: $told"
        if [ -e "$aside" ]; then say "  note: the earlier data of $1 is in $aside, until you remove it. \`restore --undo\` brings it back"; fi
        [[ ${folders[at]} == /* ]] || attempt docker volume rm "${folders[at]}.rancher-gen-scratch"
        forget_identity "${folders[at]}"
        record_received "$1" "${folders[at]}"
    done
    change rm -rf "$BACKUPS/$1/scratch"
    report changed true
}

load_backup() { # SERVICE
    local told
    call_backup "$1 to load its dump" load "$1" </dev/null
    case $? in
    0) report changed true && say "  note: $1 keeps its earlier databases as before-restore-…, until you drop them. \`restore --undo\` brings them back" ;;
    3) ;;
    *) die "$told" ;;
    esac
}

begin_restore() { write_file "$BACKUPS/$1/restoring" yes; } # SERVICE

end_restore() { filter_lines "$BACKUPS/$1/restoring" true; } # SERVICE

backup_action() { # ACTION OPERANDS
    local told
    if ! live; then die "--backup is for the running host, without --root"; fi
    right_host
    if [ "${1-}" = stop ]; then stop_clients "${@:2}" && return; fi
    if [ "${1-}" = resume ]; then resume_backups "${@:2}" && return; fi
    [[ ${2-/} != */* && -e $HERE/backups/$2/backup.conf ]] || die "--backup needs an action, and a service of $NODE with backups"
    case $1/$# in
    list/2) load_secrets && list_backups "$2" ;;
    stage/3) stage_backup "$2" "$3" ;;
    aside/2) report_aside "$2" ;;
    receive/2) call_backup "the file for $2" receive "$2" || die "$told" ;;
    freeze/2) load_secrets && make_last_dump "$2" ;;
    begin/2) begin_restore "$2" ;;
    end/2) end_restore "$2" ;;
    replace/3 | load/3)
        if [ -n "$DRY" ]; then return; fi
        load_secrets
        pause_jobs
        # The weekly check uses the same folders.
        grep -qsxF -- "$3" "$BACKUPS/$2/staged" || die "the scratch copy of $2 is gone, and its data was not changed"
        if [ "$1" = load ]; then load_backup "$2"; else replace_data "$2"; fi
        ;;
    *) usage ;;
    esac
}

unfinished_restores() {
    local path
    for path in "$BACKUPS"/*/restoring; do
        if [ -e "$path" ]; then path=${path%/*} && echo "${path##*/}"; fi
    done
}

refuse_unfinished_restores() {
    local service
    # `rancher-gen deploy` decides from the report.
    if ! live || [ ! -d "$BACKUPS" ] || [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    for service in $(unfinished_restores); do
        is_left "$service" || die "a restore of $service has not finished. Run \`rancher-gen restore\` again, or accept its data as it is with: --leave $service"
        end_restore "$service"
    done
}

# Comes after a deployment, which has finished these restores or accepted their data.
forget_restores() {
    local service path
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do end_restore "$service"; done
    for path in "$BACKUPS"/*/chosen; do
        [ -e "$path" ] || continue
        path=${path%/*}
        [ ! -e "$path/aside.next" ] || change mv -f "$path/aside.next" "$path/aside"
        change rm -f "$path"/{chosen,undone}
    done
}

report_restores() {
    local service path
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do report_text restoring "$service"; done
    for path in "$BACKUPS"/*/chosen; do
        service=${path%/*}
        if [ -e "$path" ]; then report_row unfinished-choices "${service##*/}" "$(<"$path")"; fi
    done
}

# The node can have the only copy of the password that the repositories know.
backups_stay_readable() {
    local path
    if [ -z "${REPLACED_VALUES[BACKUP_PASSWORD]-}" ]; then return; fi
    for path in "$BACKUPS"/*/last; do
        path=${path%/*}
        if [ ! -e "$HERE/backups/${path##*/}" ] || run_with_secrets bash "$HERE/backup.sh" list "${path##*/}" >/dev/null 2>&1; then continue; fi
        refuses backup-password || continue
        die "the new BACKUP_PASSWORD does not open the backups of ${path##*/}, and nothing was changed. To add it, run on $NODE: $ETC/backup.sh restic ${path##*/} key add
To replace the password anyway, add: --accept backup-password"
    done
}
