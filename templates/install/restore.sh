# --- backups, and their restore. The present data is set aside, and never deleted ---------------------------------------
# Owns the calls of backup.sh, the stop of the clients, and the exchange of the folders.
# Shares: BACKUPS

# For each service: the `last` and the `proven` backup, the id of the `staged` one, and `restoring` while its data must not serve.
BACKUPS=$STATE/backups

# Prints a variable of a service's backup.conf, with a line for each value.
# shellcheck disable=SC2016 # the inner bash expands it
backup_setting() { bash -c '. "$0" && printf "%s\n" "${!1}"' "$1/backups/$2/backup.conf" "$3[@]"; } # FOLDER SERVICE NAME

# Sets `told` of the caller to the output.
call_backup() { # SUBJECT [NAME=VALUE...] bash SCRIPT WORDS
    local code=0
    waiting_for "$1" '' change_quietly run_with_secrets env "${@:2}" </dev/null || code=$?
    told=$(printf %s "$told" | without_secrets | sed 's/backup\.sh: //g')
    return "$code"
}

list_backups() { # SERVICE
    local told time id data bytes
    if ! command -v restic >/dev/null; then
        if [ -n "$DRY" ]; then report pull true && return; fi
        install_packages
    fi
    told=$(run_with_secrets bash "$HERE/backup.sh" list "$1" 2>&1 </dev/null) || die "the backups of $1 cannot be listed: $(printf %s "$told" | without_secrets)
Check the server, its login and BACKUP_PASSWORD"
    while read -r time id data bytes _; do
        report_item snapshots "{\"time\":$time,\"id\":\"$id\",\"data\":\"$data\",\"bytes\":$bytes}"
    done < <(grep -E '^[0-9]+ [0-9a-f]+ [0-9a-f]+ [0-9]+ ' <<<"$told")
}

stage_backup() { # SERVICE ID
    local told name image build settings=(LC_ALL=C)
    prepare
    name=$(backup_setting "$HERE" "$1" CONTAINER)
    if [ -n "$name" ] && ! exists_here "$name"; then ONLY_JOB=$name install_certificates; fi
    if read -r _ _ image build _ < <(pinned_containers | awk -v name="$name" '$2 == name'); then
        settings+=("PINNED_IMAGE=$(repository_of "$image"):rancher-gen-$build")
    fi
    if accepts backup-differs; then settings+=(ACCEPTS_DIFFERENCES=yes); fi
    call_backup "the scratch copy of $1" "${settings[@]}" bash "$HERE/backup.sh" stage "$1" "$2" || # never empty
        die "$told"$'\n'"The data of $1 was not changed"
}

# A client that waits for a migration is removed, because the units start a held container that exists, also at boot.
stop_clients() { # NAMES
    local name
    pause_jobs
    for name; do
        exists_here "$name" || continue
        if is_process "$name"; then
            control_users stop "$(process_setting "$ETC" "$name" unit)"
        elif has_line "$(wait_list | cut -f1)" "$name"; then
            # shellcheck disable=SC2046
            write_hold "$name" $(on_hold)
            remove_container "$name"
        else
            control_users stop "$name"
        fi
    done
}

# Gives a folder the contents of its scratch copy. A mount point cannot be renamed, so its contents are copied.
exchange_folder() { # PATH COPY ASIDE
    if mountpoint -q "$1"; then
        is_empty "$1" || { cp -aT "$1" "$3" && sync; } || { rm -rf "$3" && return 1; }
        remove_partial_copy "$1" && cp -aT "$2" "$1" && rm -rf "$2"
    else
        { [ ! -e "$1" ] || rmdir "$1" 2>/dev/null || mv -T "$1" "$3"; } && mv -T "$2" "$1"
    fi && sync
}

# From the fence until the next installation, nothing starts the service, also at boot.
replace_data() { # SERVICE
    local at folder folders path paths=() users aside told
    mapfile -t folders < <(backup_setting "$HERE" "$1" FOLDERS)
    with_installed_clients remember_addresses
    for folder in "${folders[@]}"; do # never empty
        [[ $folder == /* ]] || docker volume inspect "$folder" >/dev/null 2>&1 || run docker volume create --name "$folder"
        { path=$(path_of "$folder") && users=$(users_of "$path"); } || exit 1
        paths+=("$(readlink -m "$path")")
        fence "$folder"
        # shellcheck disable=SC2046
        if [ -n "$users" ]; then control_users stop $(users_of "$path"); fi
    done
    write_file "$BACKUPS/$1/restoring" yes
    change rm "$BACKUPS/$1/staged"
    for at in "${!folders[@]}"; do
        path=${paths[at]} aside=${paths[at]}.before-restore-$(date +%Y-%m-%d-%H%M%S)
        while [ -e "$aside" ]; do aside+=+; done
        waiting_for "the exchange of $path" '' change_quietly exchange_folder "$path" "$(readlink "$BACKUPS/$1/scratch/data/$at")" "$aside" ||
            die "$path cannot be replaced: $told"
        if [ -e "$aside" ]; then say "  note: the earlier data of $1 is in $aside, until you remove it"; fi
        [[ ${folders[at]} == /* ]] || attempt docker volume rm "${folders[at]}.rancher-gen-scratch"
        forget_identity "${folders[at]}"
        record_received "$1" "${folders[at]}"
    done
    change rm -rf "$BACKUPS/$1/scratch"
    report changed true
}

load_backup() { # SERVICE
    local told
    call_backup "$1 to load its dump" bash "$HERE/backup.sh" load "$1"
    case $? in
    0) report changed true && say "  note: $1 keeps its earlier databases as before-restore-…, until you drop them" ;;
    3) ;;
    *) die "$told" ;;
    esac
}

end_restore() { filter_lines "$BACKUPS/$1/restoring" true; } # SERVICE

backup_action() { # ACTION OPERANDS
    if ! live; then die "--backup is for the running host, without --root"; fi
    right_host
    if [ "${1-}" = stop ]; then stop_clients "${@:2}" && return; fi
    [[ ${2-/} != */* && -e $HERE/backups/$2/backup.conf ]] || die "--backup needs an action, and a service of $NODE with backups"
    case $1/$# in
    list/2) load_secrets && list_backups "$2" ;;
    stage/3) stage_backup "$2" "$3" ;;
    begin/2) write_file "$BACKUPS/$2/restoring" yes ;;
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
    local service
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do end_restore "$service"; done
}

report_restores() {
    local service
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do report_text restoring "$service"; done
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
