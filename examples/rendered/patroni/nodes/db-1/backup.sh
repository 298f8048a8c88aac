#!/bin/bash
# Makes, checks and unpacks the backups of a service with restic. Rendered by rancher-gen.
#
#   backup.sh save SERVICE           make a backup, and remove those that have expired
#   backup.sh check SERVICE          restore the newest backup into a scratch copy, compare it, and remove the copy
#   backup.sh list SERVICE           print each backup, the newest first: time, id, data, bytes, KiB on disk and kind
#   backup.sh restic SERVICE WORDS   run restic on the service's repository
#
# For install.sh:
#   backup.sh stage SERVICE ID       like `check`, and keep the copy
#   backup.sh load SERVICE           load the staged dump into the running server; exits 3 on a standby
# shellcheck disable=SC2153
set -uo pipefail

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1
# From backups/SERVICE/backup.conf, which names at least one folder.
REPOSITORY='' KEEP_DAYS='' METHOD='' CONTAINER='' UNIT='' RUN_AS='' GRACE='' COMPOSE='' FOLDERS=() OTHER_MOUNTS=()
declare -A SCRIPTS=()

die() {
    echo "backup.sh: $*" >&2
    exit 1
}

# --- folders and volumes ---------------------------------------------------------------------------------------------
# Owns their paths and identities, for install.sh and backup.sh.

is_plain_volume() { [[ $1 == *'"Driver": "local"'* && $1 != *'"device":'* ]]; } # OUTPUT of `docker volume inspect`

# Prints the folder of a bind mount or of a named volume. Docker mounts other kinds of volumes only while they are in use.
path_of() { # FOLDER|VOLUME
    local volume
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    volume=$(docker volume inspect "$1") || exit 1
    is_plain_volume "$volume" || die "the volume $1 is not a plain folder: copy its data yourself"
    docker volume inspect -f '{{.Mountpoint}}' "$1"
}

# Prints the time of birth, or else the inode. A new folder often gets the inode of a removed one, and overlays renumber theirs at boot.
identity_of() { # PATH
    local birth inode
    read -r birth inode < <(stat -Lc '%.9W %i' "$1" 2>/dev/null) || return
    if [[ $birth == [1-9]* ]]; then echo "$birth"; else echo "$inode"; fi
}

# Creates a stand-in or a scratch copy from a folder with its compose file and secrets.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
create_twin() { # FOLDER, an OPTION of `up`, and the COMMAND of Compose
    bash -ec '[ ! -e "$0/prepare.sh" ] || bash "$0/prepare.sh"
        set -a
        [ ! -e "$0/secrets/encoded.env" ] || . "$0/secrets/encoded.env"
        exec "${@:2}" -f "$0/compose.yaml" up "$1"' "$@"
}

# --- the repository -------------------------------------------------------------------------------------------------
# A snapshot counts as a backup only with the tag backup=TIME:DATA:BYTES:KIB:KIND, which it gets when it is complete.

# Prints the command of ssh for `sftp:LOGIN:PATH` or `sftp://LOGIN[:PORT]/PATH`.
sftp_command() { # KEY-FILE
    local login=${REPOSITORY#sftp:} port=22
    if [[ $login == //* ]]; then
        login=${login#//} login=${login%%/*}
        if [[ $login == *:* ]]; then port=${login#*:}; fi
    fi
    echo "ssh -i $1 -p $port -o BatchMode=yes -o IdentitiesOnly=yes -o StrictHostKeyChecking=accept-new -o LogLevel=ERROR" \
        "-o ConnectTimeout=20 -o ServerAliveInterval=30 ${login%%:*} -s sftp"
}

with_restic() ( # WORDS
    set -- --repo "$REPOSITORY" --cache-dir "$WORK/cache" "$@"
    [ -n "${BACKUP_PASSWORD-}" ] || installed_secrets
    export RESTIC_PASSWORD=${BACKUP_PASSWORD-}
    # The keys of an application must not replace the role of the node.
    unset "${!AWS_@}"
    if [ -n "${BACKUP_ACCESS_KEY_ID-}" ]; then export AWS_ACCESS_KEY_ID=$BACKUP_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY=${BACKUP_SECRET_ACCESS_KEY-}; fi
    if [[ $REPOSITORY == sftp:* ]]; then
        key=$(mktemp /run/rancher-gen-backup-key.XXXXXX) || exit
        trap 'rm -f "$key"' EXIT
        printf '%s\n' "${BACKUP_SSH_KEY-}" >"$key"
        set -- -o "sftp.command=$(sftp_command "$key")" "$@"
    fi
    restic "$@"
)

# A cache would hide damage.
read_repository() { with_restic --no-lock --no-cache --quiet "$@"; } # WORDS

snapshots() { read_repository snapshots --json | sed 's/{"time"/\n/g'; }

# Reads snapshots, and prints the list of the backups among them.
finished() {
    sed -nE 's/.*"backup=([0-9]+):([0-9a-f]+):([0-9]+):([0-9]+):([a-z]+)".*"short_id":"([0-9a-f]+)".*/\1 \6 \2 \3 \4 \5/p' | sort -rn
}

list_backups() { snapshots | finished; }

# The time of the `last` backup, or of the last `proven` one. It is void for another repository.
record() { echo "$2 $REPOSITORY" >"$WORK/$1.new" && mv -f "$WORK/$1.new" "$WORK/$1"; } # NAME TIME

knows_backups() { [ "$(cut -d' ' -f2- "$WORK/last" 2>/dev/null)" = "$REPOSITORY" ]; }

record_newest() { [ -z "$1" ] || record last "${1%% *}"; } # LIST

# restic 0.14 has one exit code for a wrong password and for no repository. `init` refuses a repository that exists.
open_repository() {
    local told
    if told=$(read_repository cat config 2>&1 >/dev/null); then
        # This removes only the locks of runs that have ended.
        with_restic --quiet unlock
        return
    fi
    ! knows_backups || die "the backups in $REPOSITORY cannot be read: $told"$'\n'"Check the server, its login and BACKUP_PASSWORD. Only if you have deleted the backups on purpose, remove $WORK/last to start anew"
    [[ $REPOSITORY != /* || -d ${REPOSITORY%/*/*} ]] || die "${REPOSITORY%/*/*} is no folder. Create it, or mount its disk"
    with_restic --quiet init >/dev/null || die "$REPOSITORY can neither be read nor created: $told"
}

# Reads the list, and prints the ids that have expired. Only the newest backup of the same data, with at least a tenth of
# the size, replaces an old one. So an empty replacement or an emptied database pushes nothing out. The second newest
# always stays, because a wrong clock can make all others look old.
expired() {
    awk -v days="$KEEP_DAYS" 'NR == 1 { time = $1; data = $3; bytes = $4 }
        NR > 2 && $3 "" == data "" && $1 < time - days * 86400 && $4 <= 10 * bytes { print $2 }'
}

remove_expired() { # SNAPSHOTS
    local ids
    ids=$(finished <<<"$1" | expired && sed -nE 's/.*"unfinished=.*"short_id":"([0-9a-f]+)".*/\1/p' <<<"$1") || return
    # shellcheck disable=SC2086
    [ -z "$ids" ] || with_restic --quiet forget --prune $ids >/dev/null
}

# --- room on the disks ------------------------------------------------------------------------------------------------
# The services keep a reserve: 5 % of a file system, and at most 1 GiB.

# The process group of the work that `guarded` watches.
GUARDED=''

# Prints the file system that would fall below its reserve, if each path got its KiB.
short_of_room() { # KIB PATH...
    local sizes=() paths=()
    while [ "$#" -gt 0 ]; do sizes+=("$1") paths+=("$2") && shift 2; done
    set -- "${paths[@]}" # never empty
    df -k --output=size,avail,target "$@" | awk -v sizes="${sizes[*]}" 'NR > 1 {
        split(sizes, all, " "); needed[$3] += all[NR - 1]; reserve = $1 / 20 > 1048576 ? 1048576 : $1 / 20
        if ($2 - needed[$3] < reserve) text = sprintf("%s has %d MiB free, and needs %d MiB", $3, $2 / 1024, (needed[$3] + reserve) / 1024 + 1)
    } END { printf "%s", text }'
}

# Runs a command, and stops it before it fills the disk of the working folder or of a path.
guarded() { # [PATHS] -- COMMAND...
    local problem code watched=(0 "$WORK")
    while [ "$1" != -- ]; do watched+=(0 "$1") && shift; done
    set -m
    "${@:2}" </dev/null &
    GUARDED=$!
    set +m
    while kill -0 "$GUARDED" 2>/dev/null; do
        problem=$(short_of_room "${watched[@]}") # never empty
        [ -z "$problem" ] || die "the work was stopped, so that the services keep room on the disk: $problem"
        sleep 0.3
    done
    wait "$GUARDED"
    code=$? GUARDED=''
    return "$code"
}

end_guarded() { [ -z "$GUARDED" ] || { kill -- "-$GUARDED" && wait "$GUARDED"; } 2>/dev/null; }

# --- the server, and the scripts of its product -------------------------------------------------------------------------

# Set while CONTAINER is the scratch copy.
SCRATCH=''

on_server() { # SCRIPT
    local script=${SCRIPTS[setup]}$'\n'${SCRIPTS[$1]}
    if [ -z "$CONTAINER" ]; then
        runuser -u "$RUN_AS" -- env -i "PATH=$PATH" SCRATCH= ARGUMENTS= sh -ec "$script"
        return
    fi
    # The arguments can have a password, so they are on no command line.
    ARGUMENTS=$(docker inspect --type=container -f '{{range .Args}}{{println .}}{{end}}' "$CONTAINER") \
        docker exec -i -e ARGUMENTS -e "SCRATCH=$SCRATCH" -e "RANCHER_GEN_BACKUP=$SERVICE" "$CONTAINER" sh -ec "$script"
}

# A script outlives its `docker exec`, so a load that was stopped could still replace the data. After SIGINT, a client cancels its query.
# Children end before their parents: PostgreSQL as process 1 takes a killed orphan for a crash, and drops all connections.
# shellcheck disable=SC2016 # the shell of the container expands it
end_scripts() {
    { [ -n "$CONTAINER" ] && [ "$(kind_of_backup)" = dump ] && is_running; } || return 0
    timeout 60 docker exec "$CONTAINER" sh -c 'cd /proc && for signal in INT INT TERM TERM KILL KILL KILL KILL 0; do
            all= parents=
            for id in [0-9]*; do
                case $(tr "\0" " " <"$id/environ") in *"$0 "*) all="$all $id" parents="$parents $(sed -n "s/^PPid:.//p" "$id/status") " ;; esac
            done
            [ -n "$all" ] || exit 0
            for id in $all; do case $parents in *" $id "*) ;; *) kill "-$signal" "$id" ;; esac; done
            sleep 1
        done; exit 1' "RANCHER_GEN_BACKUP=$SERVICE" </dev/null 2>/dev/null ||
        echo "backup.sh: a dump or its load can still be running. See: docker top $CONTAINER" >&2
}

is_running() {
    if [ -z "$CONTAINER" ]; then
        systemctl -q is-active "$UNIT"
    else
        [ "$(docker inspect --type=container -f '{{.State.Running}}' "$CONTAINER" 2>/dev/null)" = true ]
    fi
}

wait_until_ready() { # SECONDS
    local told until=$((SECONDS + $1))
    until told=$(on_server ready 2>&1 </dev/null); do
        if [ -n "$SCRATCH" ] && ! is_running; then scratch_failed 'has ended'; fi
        [ "$SECONDS" -lt "$until" ] || die "${SCRATCH:+the scratch copy of }$SERVICE is not ready after $1 s${told:+: $told}"
        sleep 1
    done
}

# A missed run is made up at boot, when the server can still be recovering.
wait_for_service() { if [ "$(cut -d. -f1 /proc/uptime)" -lt 600 ]; then wait_until_ready 600; else wait_until_ready 30; fi; }

is_standby() {
    local answer
    [ "$METHOD" = in-place ] || return
    answer=$(on_server active </dev/null) || die "$SERVICE does not say whether it is active"
    [ "$answer" != active ]
}

# Writes the files `dump` and `facts`. A pipe into restic would store a dump that has failed.
dump_into() { # FOLDER
    mkdir -p "$1" || return
    if ! on_server dump >"$1/dump" 2>"$1/messages" </dev/null; then
        tail -n 10 "$1/messages" >&2
        return 1
    fi
    [ -s "$1/dump" ] && sh -ec "${SCRIPTS[facts]}" facts "$1/dump" "$1/messages" | sort >"$1/facts"
}

load() {
    local folder paths=()
    [ -e "$WORK/staged" ] || die "no backup of $SERVICE is staged"
    rm "$WORK/staged"
    wait_for_service
    if is_standby; then exit 3; fi
    for folder in "${FOLDERS[@]}"; do paths+=("$(path_of "$folder")"); done # never empty
    guarded "${paths[@]}" -- load_dump || die "the dump cannot be loaded, and $SERVICE keeps its present data" # never empty
}

load_dump() {
    on_server restore <"$WORK/scratch/dump" >"$WORK/scratch/messages" 2>&1 && return
    tail -n 10 "$WORK/scratch/messages" >&2
    return 1
}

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
    local folder path paths=() kib total=0 all time data bytes mark=$RANDOM$RANDOM
    [ ! -e "$WORK/restoring" ] || die "a restore of $SERVICE has not finished, so its data is not saved"
    { rm -rf "$WORK/new" && mkdir "$WORK/new"; } || die "$WORK cannot be written"
    if [ "$(kind_of_backup)" = dump ]; then wait_for_service; fi
    if is_standby; then
        record_newest "$(list_backups 2>/dev/null)"
        echo "this member of $SERVICE is a standby, and the active one makes the backup"
        return
    fi
    # restic 0.14 succeeds if one of two folders is missing.
    for folder in "${FOLDERS[@]}"; do # never empty
        { path=$(real_path_of "$folder") && [ -e "$path" ]; } || die "$folder is missing, and no backup was stored"
        paths+=("$path")
        kib=$(size_of -k "$path") total=$((total + kib))
        printf '%s\t%s\t%s\n' "$folder" "$path" "$kib" >>"$WORK/new/folders" || exit 1
    done
    open_repository
    time=$(date +%s)
    data=$(identity_of_data "${paths[@]}") || die "the data of $SERVICE cannot be identified" # never empty
    if [ "$(kind_of_backup)" = dump ]; then
        guarded -- dump_into "$WORK/new" || die "the dump of $SERVICE has failed or is incomplete, and no backup was stored"
        bytes=$(size_of -b "$WORK/new/dump")
        (cd "$WORK/new" && snapshot "$mark" dump facts folders) || die "the dump cannot be stored in $REPOSITORY"
    else
        bytes=$(size_of -b "${paths[@]}") # never empty
        # This pass uploads most of the data, so the stop is short.
        if [ "$METHOD" = stopped ]; then
            snapshot early "$WORK/new/folders" "${paths[@]}" 2>/dev/null # never empty
            pause_service || die "$SERVICE cannot be stopped"
        fi
        snapshot "$mark" "$WORK/new/folders" "${paths[@]}" || die "not all files could be stored, so this is no backup" # never empty
        if [ "$METHOD" = stopped ] && is_running; then die "$SERVICE was started during the copy, so this is no backup"; fi
        resume_service || die "$SERVICE cannot be started again"
    fi
    with_restic --quiet tag --tag "unfinished=$mark" --set "backup=$time:$data:$bytes:$total:$(kind_of_backup)" >/dev/null
    all=$(snapshots)
    [[ $'\n'$(finished <<<"$all") == *$'\n'"$time "* ]] || die "$REPOSITORY does not list the new backup"
    record last "$time" || die "$WORK cannot be written"
    echo "the backup of $SERVICE ($(numfmt --to=iec-i --suffix=B "$bytes" | sed 's/[A-Z]/ &/')) is in $REPOSITORY"
    remove_expired "$all" || die "the backup is stored, but the expired ones cannot be removed"
}

# --- the scratch copy ---------------------------------------------------------------------------------------------------
# The weekly check and a restore build the same copy. Each of its folders and volumes is beside the real one.

SUFFIX=.rancher-gen-scratch
# The result of `saved_folders` for the backup that is being restored.
SAVED=''

scratch_of() { if [[ $1 == /* ]]; then echo "$(readlink -m "$1")$SUFFIX"; else real_path_of "$1$SUFFIX"; fi; } # FOLDER|VOLUME

remove_scratch() {
    local folder
    [ -e "$WORK/scratch" ] || return 0
    rm -f "$WORK/staged"
    if [ "$METHOD" = dump ]; then docker rm -fv "rancher-gen-scratch.$SERVICE" >/dev/null 2>&1; fi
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
        owner=$(folder=$folder awk -F'\t' '$2 == ENVIRON["folder"] { print $1; exit }' "$HERE/folders" 2>/dev/null)
        if [ -d "$folder" ]; then chown --reference="$folder/" "$path" && chmod --reference="$folder/" "$path" || return; fi
        [ -z "$owner" ] || chown "$owner" "$path" || return
    done
}

# Prints FOLDER<tab>PATH<tab>KIB for each folder at the time of a backup.
saved_folders() { # ID, KIB of all folders
    if [ "$(kind_of_backup)" = copy ]; then
        read_repository dump "$1" "$WORK/new/folders"
    elif [ "${#FOLDERS[@]}" -gt 1 ]; then
        read_repository dump "$1" /folders 2>/dev/null || true
    else
        printf '%s\t\t%s\n' "${FOLDERS[0]}" "$2"
    fi
}

saved_column() { folder=$1 awk -F'\t' -v column="$2" '$1 == ENVIRON["folder"] { print $column }' <<<"$SAVED"; } # FOLDER NUMBER

unpack_folders() { # ID
    local folder source target pattern
    for folder in "${FOLDERS[@]}"; do # never empty
        source=$(saved_column "$folder" 2)
        [ -n "$source" ] || die "this backup lacks $folder. It has: $(cut -f1 <<<"$SAVED" | paste -sd' ')"
        # shellcheck disable=SC2001 # `&` needs bash 5.2
        pattern=$(sed 's/[][*?\]/\\&/g' <<<"$source")
        target=$(scratch_of "$folder") && mkdir -m 700 "$target.unpacking" &&
            read_repository restore "$1" --verify --include "$pattern" --target "$target.unpacking" >/dev/null &&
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

copy_configuration() {
    local mode owner path target=$WORK/scratch/etc/rancher-gen
    mkdir -p "$target/files" "$target/certificates" && cp "$HERE/backups/$SERVICE"/* "$WORK/scratch" || return
    [ ! -e "$HERE/files/$CONTAINER" ] || cp -a "$HERE/files/$CONTAINER" "$target/files" || return
    [ ! -e "/etc/rancher-gen/certificates/$CONTAINER" ] || cp -a "/etc/rancher-gen/certificates/$CONTAINER" "$target/certificates" || return
    # Only installed files have their owners already.
    while IFS=$'\t' read -r mode owner path; do
        chown "$owner" "$target/$path" && chmod "$mode" "$target/$path" || return
    done < <(grep -sF $'\t'"files/$CONTAINER/" "$HERE/files.list")
    [ -z "${PINNED_IMAGE-}" ] || sed -i "s|^    image: .*|    image: \"$PINNED_IMAGE\"|" "$WORK/scratch/compose.yaml"
}

# shellcheck disable=SC2086
create_container() (
    name=${SERVICE,,}
    set -- "$WORK/scratch" --no-start $COMPOSE -p "rancher-gen-scratch_${name//./-}"
    installed_secrets
    create_twin "$@"
)

# On a kernel without memory limits, `docker update` succeeds and does nothing. The container still has `oom_score_adj`.
limit_memory() { # PERCENT of the available memory
    local told memory
    if [ "$(docker info -f '{{.MemoryLimit}}' 2>/dev/null)" = false ]; then
        echo 'this kernel cannot limit the memory of the scratch copy. If memory runs out, it ends that copy first'
        return
    fi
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

# Loads the dump into a new server, restarts it, and compares the facts of a second dump with those of the first.
fill_scratch() { # PERCENT of the available memory
    local told missing
    copy_other_mounts && copy_configuration || return
    told=$(create_container 2>&1) || die "the scratch copy of $SERVICE cannot be created: $told"
    CONTAINER=rancher-gen-scratch.$SERVICE SCRATCH=yes
    limit_memory "$1"
    start_scratch
    load_dump || scratch_failed 'does not accept the dump'
    rm "$WORK/scratch/dump"
    stop_scratch
    start_scratch
    dump_into "$WORK/new" || scratch_failed 'cannot be read'
    stop_scratch
    docker rm -v "$CONTAINER" >/dev/null || return
    missing=$(comm -23 "$WORK/scratch/facts" "$WORK/new/facts")
    if [ -z "$missing" ]; then return; fi
    echo "backup.sh: these facts of the dump do not hold for the restored data:"$'\n'"$(head -n 10 <<<"$missing" | sed 's/^/    /')" >&2
    [ -n "${ACCEPTS_DIFFERENCES-}" ] || die 'to restore it anyway, add: --accept backup-differs'
}

unpack() { # ID PERCENT
    if [ "$(kind_of_backup)" = copy ]; then
        unpack_folders "$1"
    else
        read_repository restore "$1" --verify --target "$WORK/scratch" >/dev/null && { [ "$METHOD" = in-place ] || fill_scratch "$2"; }
    fi
}

# Adds to `needs` and `places` of the caller. A folder that the backup does not name has no known size, and is only watched.
add_needs() { # `restore` or nothing
    local folder kib place present
    for folder in "${FOLDERS[@]}"; do # never empty
        kib=$(saved_column "$folder" 3) place=$(dirname "$(scratch_of "$folder")")
        if [ "$METHOD" = in-place ]; then
            if [ -z "$1" ]; then kib=0; fi
            if [[ $folder == /* && -d $folder ]]; then place=$folder; fi
        elif [[ -n $1 && $folder == /* ]] && mountpoint -q "$folder"; then
            # A mount point cannot be renamed. Its present data is copied aside, and the restored data into it.
            present=$(size_of -k "$folder/")
            if ((kib > present)); then needs+=("$((kib - present))" "$folder"); fi
            kib=$((kib + present))
        fi
        needs+=("${kib:-0}" "$place") places+=("$place")
    done
}

build_scratch() { # LINE of the list, PERCENT of the available memory, [`restore`]
    local time id bytes kib kind problem needs=() places=()
    read -r time id _ bytes kib kind <<<"$1"
    [ "$kind" = "$(kind_of_backup)" ] || die "the backup $id is a $kind. To restore it, give $SERVICE the \`copy\` that it had then"
    remove_scratch
    create_scratch_folders || die "the folders of the scratch copy cannot be created"
    if [ "$kind" = copy ]; then bytes=0; fi
    SAVED=$(saved_folders "$id" "$kib") || die "the backup $id of $SERVICE cannot be restored"
    add_needs "${3-}"
    problem=$(short_of_room "$((bytes / 1024))" "$WORK" "${needs[@]}") # never empty
    [ -z "$problem" ] || die "there is no room to restore the backup $id beside the present data: $problem"
    guarded "${places[@]}" -- unpack "$id" "$2" || die "the backup $id of $SERVICE cannot be restored" # never empty
    if [ "$METHOD" = in-place ] || [ -n "${ACCEPTS_DIFFERENCES-}" ]; then
        echo "the backup $id of $SERVICE was read"
    else
        record proven "$time"
        echo "the backup $id of $SERVICE was restored into a scratch copy, which has the recorded contents"
    fi
}

check() {
    local all
    if ! knows_backups; then echo "$SERVICE has no backup yet" && return; fi
    if [ "$METHOD" = in-place ]; then wait_for_service; fi
    if is_standby; then echo "this member of $SERVICE is a standby, and the active one makes the check" && return; fi
    exec 5>"$WORK/../check.lock" && lock 5 'the check of another service'
    { all=$(list_backups) && [ -n "$all" ]; } || die "$REPOSITORY lists no backup"
    build_scratch "${all%%$'\n'*}" 50
}

stage() { # ID
    local all line
    { all=$(list_backups) && line=$(grep -F " $1 " <<<"$all"); } || die "$REPOSITORY lists no backup $1"
    build_scratch "$line" 90 restore
    record_newest "$all"
    sync
    echo "$1" >"$WORK/staged"
}

# A job gets only its own secrets, but a scratch container needs those of the service. install.sh passes all of them.
# shellcheck source=/dev/null
installed_secrets() { [ "$HERE" != /etc/rancher-gen ] || { set -a && . "$HERE/secrets.env" && set +a; }; }

lock() { # DESCRIPTOR SUBJECT
    flock -n "$1" || { echo "  waiting for $2" && flock "$1"; }
}

clean_up() {
    local code=$?
    trap '' HUP INT PIPE TERM
    end_guarded
    [ "$code" = 0 ] || end_scripts
    resume_service
    rm -rf "$WORK/new"
    [ -e "$WORK/staged" ] || remove_scratch
}

main() { # ACTION SERVICE OPERANDS
    export LC_ALL=C HOME=/root
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    SERVICE=${2-} WORK=/var/lib/rancher-gen/backups/${2-}
    # shellcheck source=/dev/null
    if [[ ! ${1-} =~ ^(save|check|list|restic|stage|load)$ ]] || ! . "$HERE/backups/$SERVICE/backup.conf"; then
        sed -n 's/^#   //p' "$0" >&2
        exit 2
    fi
    case $1 in
    list) list_backups ;;
    restic) with_restic "${@:3}" ;;
    *)
        { install -d -m 700 "$WORK" && exec 6>"$WORK/lock" && cd /; } || die "$WORK cannot be written"
        lock 6 "another backup or check of $SERVICE"
        trap clean_up EXIT
        trap 'exit 1' HUP INT PIPE TERM
        "$1" "${@:3}"
        ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
