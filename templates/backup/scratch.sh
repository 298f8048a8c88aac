# --- the scratch copy ---------------------------------------------------------------------------------------------------
# The weekly check and a restore build the same copy. Each of its folders and volumes is beside the real one.

# The start of the container's name, and the end of the folders' names.
TWIN=rancher-gen-scratch SUFFIX=.rancher-gen-scratch
# Set for the copy of `restore --beside`, whose server runs on.
IS_KEPT=''
# The result of `saved_folders` for the backup that is being restored.
SAVED=''
# The data that goes into the copy, in words.
SUBJECT=''

scratch_of() { if [[ $1 == /* ]]; then echo "$(readlink -m "$1")$SUFFIX"; else real_path_of "$1$SUFFIX"; fi; } # FOLDER|VOLUME

remove_scratch() {
    local folder
    [ -e "$WORK/scratch" ] || return 0
    rm -f "$WORK/staged"
    if [ "$METHOD" = dump ]; then docker rm -fv "$TWIN.$SERVICE" >/dev/null 2>&1; fi
    if [ -e "$WORK/scratch/has-server" ]; then SCRATCH_FOLDER=$(scratch_of "${FOLDERS[0]}") on_server stop-scratch </dev/null >/dev/null 2>&1; fi
    for folder in "${FOLDERS[@]}"; do # never empty
        if [[ $folder == /* ]]; then
            rm -rf "$(scratch_of "$folder")"{,.unpacking}
        else
            docker volume rm "$folder$SUFFIX" >/dev/null 2>&1
        fi
    done
    rm -rf "$WORK/scratch"
}

# The compose file mounts the links in `data`. A folder gets the owner that the installer or the user gave to the real one.
create_scratch_folders() {
    local at folder path owner
    mkdir -p "$WORK/scratch/data" || return
    for at in "${!FOLDERS[@]}"; do
        folder=${FOLDERS[at]}
        [[ $folder == /* ]] || docker volume create --name "$folder$SUFFIX" >/dev/null || return
        path=$(scratch_of "$folder") && mkdir -p "$path" && ln -s "$path" "$WORK/scratch/data/$at" || return
        if [[ $folder != /* ]]; then continue; fi
        owner=$(folder=$folder awk -F'\t' '$2 == ENVIRON["folder"] { print $1; exit }' "$HERE/installer/folders" 2>/dev/null)
        if [ -d "$folder" ]; then chown --reference="$folder/" "$path" && chmod --reference="$folder/" "$path" || return; fi
        [ -z "$owner" ] || chown "$owner" "$path" || return
    done
}

# Prints FOLDER<tab>PATH<tab>KIB for each folder at the time of a backup.
saved_folders() { # ID, KIB of all folders
    if [ "$1" = undo ]; then
        folders_set_aside
    elif [[ $1 == file || $1 == upgrade ]]; then
        printf '%s\t\t%s\n' "${FOLDERS[0]}" "$2"
    elif [ "$(kind_of_backup)" = copy ]; then
        read_repository dump "$1" "/var/lib/rancher-gen/backups/$SERVICE/new/folders"
    elif [ "${#FOLDERS[@]}" -gt 1 ]; then
        read_repository dump "$1" /folders 2>/dev/null || true
    else
        printf '%s\t\t%s\n' "${FOLDERS[0]}" "$2"
    fi
}

saved_column() { folder=$1 awk -F'\t' -v column="$2" '$1 == ENVIRON["folder"] { print $column }' <<<"$SAVED"; } # FOLDER NUMBER

# restic compares each piece with its checksum before it writes it, so only the check takes the time to read the files again.
# Without a cache, it would ask the storage for each folder, several times. A new one hides no damage.
unpack_folders() { # ID [`restore`]
    local folder source target pattern options=(--no-cache=false --cache-dir "$WORK/scratch/cache")
    [ -n "${2-}$IS_KEPT" ] || options+=(--verify)
    for folder in "${FOLDERS[@]}"; do # never empty
        source=$(saved_column "$folder" 2)
        [ -n "$source" ] || die "this backup lacks $folder. It has: $(cut -f1 <<<"$SAVED" | paste -sd' ')"
        pattern=$(literal_pattern "$source")
        target=$(scratch_of "$folder") && mkdir -m 700 "$target.unpacking" &&
            read_repository restore "$1" "${options[@]}" --include "$pattern" --target "$target.unpacking" >/dev/null && # never empty
            rmdir "$target" && mv -T "$target.unpacking$source" "$target" && rm -r "$target.unpacking" || return
    done
}

# The container must not write to a real folder. A large one has logs or the like, and is empty in the copy.
copy_other_mounts() {
    local at path target=$WORK/scratch/mounts
    mkdir "$target" || return
    for at in "${!OTHER_MOUNTS[@]}"; do
        if ! path=$(real_path_of "${OTHER_MOUNTS[at]}" 2>/dev/null) || [ ! -e "$path" ] || [ "$(size_of -m "$path")" -gt 100 ]; then
            mkdir -m 1777 "$target/$at"
        else
            cp -aT "$path" "$target/$at" && find "$target/$at" \( -type s -o -name '*.lock' -o -name '*.pid' \) -delete
        fi || return
    done
}

edit_container_files() { find "$WORK/scratch" -maxdepth 1 \( -name compose.yaml -o -name prepare.sh \) -exec sed -i "$1" {} +; } # SCRIPT of sed

copy_configuration() {
    local mode owner path target=$WORK/scratch/etc/rancher-gen
    mkdir -p "$target/files" "$target/certificates" && cp "$HERE/backups/$SERVICE"/* "$WORK/scratch" || return
    [ ! -e "$HERE/files/$CONTAINER" ] || cp -a "$HERE/files/$CONTAINER" "$target/files" || return
    [ ! -e "/etc/rancher-gen/certificates/$CONTAINER" ] || cp -a "/etc/rancher-gen/certificates/$CONTAINER" "$target/certificates" || return
    # Only installed files have their owners already.
    while IFS=$'\t' read -r mode owner path; do
        chown "$owner" "$target/$path" && chmod "$mode" "$target/$path" || return
    done < <(grep -sF $'\t'"files/$CONTAINER/" "$HERE/installer/files.list")
    [ -z "$IS_KEPT" ] || edit_container_files "s|rancher-gen-scratch|$TWIN|g; s|/var/lib/rancher-gen/backups/$SERVICE/scratch|$WORK/scratch|g"
}

# shellcheck disable=SC2086
create_container() (
    name=${SERVICE,,}
    set -- "$WORK/scratch" --no-start $COMPOSE -p "${TWIN}_${name//./-}"
    installed_secrets
    RANCHER_GEN_SCRATCH_IMAGE=${PINNED_IMAGE:-$IMAGE} create_twin "$@"
)

# On a kernel without memory limits, `docker update` succeeds and does nothing. The container still has `oom_score_adj`.
has_memory_limits() { [ "$(docker info -f '{{.MemoryLimit}}' 2>/dev/null)" != false ]; }

limit_memory() { # PERCENT of the available memory
    local told memory
    has_memory_limits || return 0
    memory=$(awk -v percent="$1" '$1 == "MemAvailable:" { printf "%dm", $2 / 1024 * percent / 100 }' /proc/meminfo)
    told=$(docker update --memory "$memory" --memory-swap "$memory" "$CONTAINER" 2>&1) ||
        die "the scratch copy of $SERVICE was not started, because its memory cannot be limited to $memory: $told"
}

scratch_failed() { # PREDICATE
    is_running || docker logs --tail 10 "$CONTAINER" 2>&1 | sed 's/^/    /' >&2
    if [ "$(docker inspect -f '{{.State.OOMKilled}}' "$CONTAINER")" = true ]; then set -- "$1, because it had no more memory"; fi
    die "the scratch copy of $SERVICE $1"
}

start_scratch() {
    docker start "$CONTAINER" >/dev/null || scratch_failed 'cannot start'
    wait_until_ready 900
}

stop_scratch() {
    docker stop -t 900 "$CONTAINER" >/dev/null
    [ "$(docker inspect -f '{{.State.ExitCode}}' "$CONTAINER")" != 137 ] || scratch_failed 'did not stop cleanly'
}

create_scratch_container() {
    local told
    told=$(create_container 2>&1) || die "the scratch copy of $SERVICE cannot be created: $told"
    CONTAINER=$TWIN.$SERVICE SCRATCH=yes
}

# Loads the dump into a new server, restarts it, and compares the facts of a second dump with the facts of the first.
# The check loads no present accounts, because a restore after the loss of the data has none either.
fill_scratch() { # ID, PERCENT of the available memory, [`restore`]
    local before names_logins=''
    if [[ -n ${3-} && $1 != upgrade ]]; then names_logins=yes && save_present_accounts; fi
    copy_other_mounts && copy_configuration || return
    create_scratch_container
    limit_memory "$2"
    start_scratch
    [ -e "$WORK/scratch/facts" ] || import_file
    load_present_accounts
    before=$(logins)
    if ! load_dump; then
        is_running || scratch_failed 'has ended'
        return 1
    fi
    rm "$WORK/scratch/dump"
    load_present_accounts
    stop_scratch
    start_scratch
    compare_with_dump 'To restore it anyway, add: --accept backup-differs'
    if [ -n "$names_logins" ]; then name_new_logins "$before"; fi
    if [ -z "$IS_KEPT" ]; then stop_scratch && docker rm -v "$CONTAINER" >/dev/null || return; fi
    has_memory_limits || echo 'this kernel cannot limit the memory of the scratch copy. If memory runs out, it ends that copy first'
}

# A server must not inherit our locks, nor the pipes whose end install.sh waits for.
close_descriptors() {
    local path descriptor
    for path in /proc/"$BASHPID"/fd/*; do
        descriptor=${path##*/}
        if ((descriptor > 2)); then exec {descriptor}>&-; fi
    done
}

# Only the check and `--beside` need it: a restore loads the dump into the running server, beside the present data.
fill_scratch_of_process() {
    local SCRATCH_FOLDER told
    SCRATCH_FOLDER=$(scratch_of "${FOLDERS[0]}")
    chown "$RUN_AS" "$SCRATCH_FOLDER" && touch "$WORK/scratch/has-server" || return
    # Without a network, no subscription or foreign table in the dump reaches a real server.
    told=$(echo 1000 >/proc/self/oom_score_adj; close_descriptors; WITHOUT_NETWORK=yes on_server start-scratch 2>&1 </dev/null) ||
        die "the scratch copy of $SERVICE cannot start: $told"
    load_dump || return
    rm "$WORK/scratch/dump"
    compare_with_dump 'To restore it anyway, add: --accept backup-differs'
}

unpack() { # ID PERCENT [`restore`]
    case $1/$(kind_of_backup) in
    undo/*) copy_folders_set_aside; return ;;
    */copy) unpack_folders "$1" "${3-}"; return ;;
    file/*) take_file ;;
    upgrade/*) ln "$WORK/final"/{dump,facts} "$WORK/scratch" ;;
    *) read_repository restore "$1" --verify --target "$WORK/scratch" >/dev/null ;;
    esac || return
    if [ "$METHOD" != in-place ]; then
        fill_scratch "$@"
    elif [ -z "${3-}" ] && can_prove; then
        fill_scratch_of_process
    fi
}

# Adds to `needs` and `places` of the caller. A folder that the backup does not name has no known size, and is only watched.
add_needs() { # `restore` or nothing
    local folder kib place present
    for folder in "${FOLDERS[@]}"; do # never empty
        kib=$(saved_column "$folder" 3) place=$(dirname "$(scratch_of "$folder")")
        if [ "$METHOD" = in-place ]; then
            if [ -z "$1" ] && ! can_prove; then kib=0; fi
            if [[ -n $1 && $folder == /* && -d $folder ]]; then place=$folder; fi
        elif [[ -n $1 && $folder == /* ]] && mountpoint -q "$folder"; then
            # A mount point cannot be renamed. Its present data is copied aside, and the restored data into it.
            present=$(size_of -k "$folder/")
            if ((kib > present)); then needs+=("$((kib - present))" "$folder"); fi
            kib=$((kib + present))
        fi
        needs+=("${kib:-0}" "$place") places+=("$place")
    done
    # A load can write temporary files into its container.
    if [ "$METHOD" = dump ] && place=$(docker info -f '{{.DockerRootDir}}' 2>/dev/null) && [ -d "$place" ]; then places+=("$place"); fi
}

build_scratch() { # LINE of the list, PERCENT of the available memory, [`restore`]
    local id bytes kib kind problem needs=() places=()
    read -r _ id _ bytes kib kind _ <<<"$1"
    SUBJECT=${SUBJECT:-the backup $id of $SERVICE}
    [ "$kind" = "$(kind_of_backup)" ] || die "$SUBJECT is a $kind. To restore it, give $SERVICE the \`copy\` that it had then"
    remove_scratch
    create_scratch_folders || die "the folders of the scratch copy cannot be created"
    if [ "$kind" = copy ]; then bytes=0; fi
    SAVED=$(saved_folders "$id" "$kib") || die "$SUBJECT cannot be restored"
    add_needs "${3-}"
    problem=$(short_of_room "$((bytes / 1024))" "$WORK" "${needs[@]}") # never empty
    # The backups of a large database must not fail each night for lack of their proof.
    if [[ -n $problem && $METHOD == in-place && -z ${3-}$IS_KEPT ]] && can_prove; then
        echo "note: there is no room for a scratch copy, so $SUBJECT is not proven: $problem"
        SCRIPTS['start-scratch']='' problem=$(short_of_room "$((bytes / 1024))" "$WORK")
    fi
    [ -z "$problem" ] || die "there is no room to restore $SUBJECT beside the current data: $problem"
    guarded "${places[@]}" -- unpack "$id" "${@:2}" || die "$SUBJECT cannot be restored" # never empty
}

can_prove() { [[ $METHOD != in-place || -n ${SCRIPTS[start-scratch]-} ]]; }

# Reading a dump proves nothing, and neither does a load whose errors or differences were accepted.
is_proof() { [[ ($METHOD != in-place || -e $WORK/scratch/has-server) && -z $LENIENT${ACCEPTS_DIFFERENCES-} ]]; }

check() {
    if [ -n "$HAS_ARCHIVE" ] && wait_for_service && ! is_standby; then
        on_member check </dev/null || { check_with_restic; die "the archive of $SERVICE cannot be restored"; }
    fi
    check_with_restic
}

check_with_restic() {
    local all
    if ! knows_backups; then echo "$SERVICE has no backup yet" && return; fi
    if [ -e "$WORK/staged" ] && running_deployment >/dev/null; then echo "a restore of $SERVICE uses the scratch copy, so this check is left out" && return; fi
    if [ "$METHOD" = in-place ]; then wait_for_service; fi
    if is_standby; then echo "this member of $SERVICE is a standby, and the active one makes the check" && return; fi
    exec 5>"$WORK/../check.lock" && lock 5 'the check of another service'
    if ! all=$(list_backups 2>"$WORK/messages"); then
        note_missing_repository "$(<"$WORK/messages")"
        die "the backups in $REPOSITORY cannot be listed: $(<"$WORK/messages")"
    fi
    compare_with_known "$all"
    all=$(own_backups <<<"$all")
    [ -n "$all" ] || die "$REPOSITORY lists no backup of the current data of $SERVICE"
    build_scratch "${all%%$'\n'*}" 50
    rm -f "$WORK/unchecked"
    if ! is_proof; then echo "$SUBJECT was read" && return; fi
    record proven "${all%% *}"
    echo "$SUBJECT was restored into a scratch copy, which has the recorded contents"
}
