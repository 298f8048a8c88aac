#!/bin/bash
# Guards the firewall and the data of this node between deployments. Rendered by rancher-gen, the same on every node.
# The rendered units call this script:
#
#   guard.sh round             bring a lost firewall or tunnel back, notice the first files of a folder, and start the services whose data has arrived
#   guard.sh before-docker     keep Docker from starting the containers whose data is missing
#   guard.sh waiting NAMES     print the containers among these that have to wait for their data
#   guard.sh may-start NAME    fail if the data of a host process, a job or a container is missing
#   guard.sh may-save SERVICE  fail if a service does not run on its recorded data
#   guard.sh networks          create the missing networks of networks.list with the MTU of this node, if that is small
#
# guarded.list has a line for each folder or volume of each container, process and job: NAME, SERVICE, FOLDER, NEED and UNIT.
# NEED is `own` for data that exists only here, `member` if other members can copy it, and `mount` if only its disk matters.
set -u

HERE=${BASH_SOURCE[0]%/*}
FIREWALL=/etc/rancher-gen/iptables/firewall.sh
DAEMON=/etc/docker/daemon.json
INSTALLER_LOCK=/run/rancher-gen-install.lock
# It has an empty file for each container or process that was kept from starting.
WAITING=/run/rancher-gen-waiting-for-data
TAB=$'\t'
# Docker's folder, while Docker cannot be asked.
DOCKER_ROOT=''

# --- questions without an answer -------------------------------------------------------------------------------------
# Owns the rule that a failed question counts neither as yes nor as no.
#
# Most questions run in a subshell, whose exit its caller can miss. So the reason goes into a pipe that all subshells share.
# While the pipe has a line, the program changes nothing, and cannot end with success.

exec {DOUBTS}<> <(:)

has_doubts() { read -rt 0 -u "$DOUBTS"; }

# Ends this shell. The pipe gets only the first reason, so it never fills up.
cannot_tell() { # REASON
    local reason=${1//$'\n'/ }
    has_doubts || printf '%s\n' "${reason:0:600}" >&"$DOUBTS"
    exit 1
}

stop_in_doubt() { if has_doubts; then exit 1; fi; }

# For the end of a program. It prints the reason and sets DOUBT, and fails if there is none.
explain_doubt() { # PROGRAM
    has_doubts && IFS= read -ru "$DOUBTS" DOUBT && echo "$1: $DOUBT" >&2
}
# --- texts -----------------------------------------------------------------------------------------------------------
# Owns the search for a line, digests, and the comparison of times and versions.

has_line() { [[ -n $2 && $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # TEXT LINE

# For a short file, this is much faster than the start of grep.
file_has_line() { # FILE LINE
    local FILE_TEXT
    read_file "$1"
    has_line "$FILE_TEXT" "$2"
}

find_digest() { # FILE: sets DIGEST
    DIGEST=$(sha256sum -- "$1")
    # A backslash marks an unusual name.
    DIGEST=${DIGEST#\\} DIGEST=${DIGEST%% *}
}

digest() { find_digest "$1" && echo "$DIGEST"; } # FILE

# The texts are on no command line, because printf is part of the shell.
find_digest_of() { find_digest <(printf '%s\0' "$@"); } # TEXTS

digest_of() { find_digest_of "$@" && echo "$DIGEST"; } # TEXTS

# Sets EPOCH to the seconds since 1970. The forms of Docker and systemd are calculated, in years that begin in March and so end with the leap day.
to_epoch() { # TIME
    local time=$1 year month day hour minute second
    if [[ $time == ???\ [1-9]???-??-??\ ??:??:??\ UTC ]]; then time=${time:4:10}T${time:15:8}Z; fi
    if [[ $time != [1-9]???-??-??T??:??:??*Z ]]; then
        EPOCH=$(date -d "$1" +%s)
        return
    fi
    IFS=-T: read -r year month day hour minute second <<<"${time:0:19}"
    month=$(((10#$month + 9) % 12)) year=$((year - month / 10))
    day=$((365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + 10#$day - 719469))
    EPOCH=$((day * 86400 + 10#$hour * 3600 + 10#$minute * 60 + 10#$second))
}

to_utc() { # TIME: sets UTC_TIME to the date and the time of day
    # shellcheck disable=SC2034 # not every script with this part prints a time
    if [[ $1 == ????-??-??T??:??:??*Z ]]; then UTC_TIME="${1:0:10} ${1:11:8}"; else UTC_TIME=$(date -ud "$1" '+%F %T'); fi
}

is_older() { # TIME SECONDS
    local now
    printf -v now '%(%s)T' -1
    to_epoch "$1" && [ "$((now - EPOCH))" -ge "$2" ]
}

is_ahead() { # TIME
    local now
    printf -v now '%(%s)T' -1
    [ "$1" -gt "$((now + CLOCK_TOLERANCE))" ]
}

# The clocks of two nodes can differ by so many seconds without a report.
CLOCK_TOLERANCE=600

first_version() { # TEXT
    if [[ $1 =~ [0-9]+\.[0-9]+\.[0-9]+ ]]; then echo "${BASH_REMATCH[0]}"; fi
}

place_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1"; else echo "the volume $1"; fi
}

# IPv6 ranges are compared as text.
ranges_overlap() { # RANGE RANGE
    local range a b c d length shortest=32 starts=()
    if [[ $1$2 == *:* ]]; then
        [ "$1" = "$2" ]
        return
    fi
    for range; do
        IFS=./ read -r a b c d length <<<"$range"
        starts+=($((a << 24 | b << 16 | c << 8 | d)))
        shortest=$((length < shortest ? length : shortest))
    done
    [ $(((starts[0] ^ starts[1]) >> (32 - shortest))) = 0 ]
}

# Sets FILE_TEXT to a short file without its last line break, or to nothing for a missing one. It starts no process.
read_file() { # FILE
    FILE_TEXT=''
    if [ -f "$1" ]; then IFS= read -rd '' FILE_TEXT <"$1"; fi
    FILE_TEXT=${FILE_TEXT%$'\n'}
}

# Prints a short file without the start of a program, and nothing for a missing one.
print_file() { # FILE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    printf %s "$text"
}

# Sets DISTINCT to the first occurrence of each word, a line each.
find_distinct() { # WORDS
    local word
    DISTINCT=''
    for word; do has_line "$DISTINCT" "$word" || DISTINCT+=${DISTINCT:+$'\n'}$word; done
}

prefixed() { # PREFIX for each line of the standard input
    local line
    while IFS= read -r line; do printf '%s%s\n' "$1" "$line"; done
}

# --- systemd ---------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question that it does not answer ends the run.

# Sets ANSWER, and fails if systemd does not answer.
try_systemd() { # ARGUMENTS
    local code=0
    { ANSWER=$(TZ=UTC systemctl "$@"); } 2>/dev/null || code=$?
    if [ "$code" = 0 ] || [ "$1" != show ]; then return "$code"; fi
    # Some versions before 233, also that of CentOS 7, fail for a property that they lack. Each unit has an id, so that shows an answer.
    ANSWER=$(TZ=UTC systemctl show -p Id "${@:2}" 2>/dev/null)
    [[ $'\n'$ANSWER == *$'\nId='* ]] || return 1
    if [[ " $* " != *' Id '* ]]; then ANSWER=$(sed /^Id=/d <<<"$ANSWER"); fi
}

systemd_cannot_tell() { cannot_tell "systemd does not answer \`systemctl $*\`, so nothing more was changed. Run this again when it does"; } # ARGUMENTS

ask_systemd() { try_systemd "$@" || systemd_cannot_tell "$@"; } # ARGUMENTS

property() { # UNIT NAME
    ask_systemd show -p "$2" "$1"
    if [ -n "$ANSWER" ]; then printf '%s\n' "${ANSWER#*=}"; fi
}

# The exit code is 3 for a unit that is not active, and 4 for an unknown one. Source: systemctl(1), "Exit status".
unit_is_active() { # UNIT
    systemctl -q is-active "$1" 2>/dev/null
    case $? in
    0) return 0 ;;
    3 | 4) return 1 ;;
    *) systemd_cannot_tell is-active "$1" ;;
    esac
}

# Sets ANSWER to a word such as `active` or `failed` for each unit, a line each.
read_unit_states() { # UNITS
    try_systemd is-active "$@"
    case $? in 0 | 3 | 4) ;; *) systemd_cannot_tell is-active "$@" ;; esac
}

unit_has_state() { read_unit_states "$1" && [[ $ANSWER =~ ^($2)$ ]]; } # UNIT STATE|STATE...

# --- Docker ----------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question has three results: an answer, "there is no such thing", and "cannot tell".

# A call of `docker` would start it again through its socket, although an administrator has stopped it.
docker_is_stopped() {
    [ -z "${DOCKER_HOST-}" ] && [ "${DOCKER_STATE-}" != answers ] && ! systemctl -q is-active docker.service && systemctl -q is-active docker.socket
} 2>/dev/null

# After the first question, `answers` or `silent`. DOCKER_ERROR has the message of the last call that has failed.
DOCKER_STATE='' DOCKER_ERROR=''

# These errors are answers: the object does not exist, or this Docker is too old to know a field or an option.
DOCKER_LACKS='no such (object|container|image|volume|network)|(:|network .*) not found$|template pars|flag provided but not|unknown (shorthand )?flag'
# So are these: a power loss has taken the object's files.
DOCKER_LACKS+='|(rwlayer|/overlay2/).*(no such file|invalid argument|nil)|layer does not exist|devmapper: unknown device'

only_lacks() { # ERRORS
    local line code=1
    while IFS= read -r line; do
        # For example about the user's config.json.
        if [[ $line == warning* || $line == *' level=warning '* ]]; then continue; fi
        if [[ $line =~ $DOCKER_LACKS ]]; then code=0; elif [[ $line =~ error|cannot|failed ]]; then return 1; fi
    done <<<"${1,,}"
    return "$code"
}

# Like `try_docker`, for one start of the program.
call_docker() { # ARGUMENTS
    local output errors code separator=$'\036'
    ANSWER=''
    output=$({ errors=$(exec 2>&1 >&3 3>&- && docker "$@"); } 3>&1; printf '\036%s\036%s' "$?" "$errors")
    errors=${output##*"$separator"} output=${output%"$separator"*} code=${output##*"$separator"}
    if [ "$code" != 0 ]; then
        DOCKER_ERROR=${errors:-\`docker $1\` has ended with exit code $code}
        if ! only_lacks "$errors"; then DOCKER_STATE=silent && return 2; fi
    fi
    DOCKER_STATE=answers ANSWER=${output%"$separator"*}
    while [[ $ANSWER == *$'\n' ]]; do ANSWER=${ANSWER%$'\n'}; done
    [ "$code" = 0 ]
}

# Sets ANSWER. Returns 1 if an object or Docker itself does not exist, with the other objects in ANSWER. Returns 2 if it cannot tell.
try_docker() { # ARGUMENTS
    local code=0 argument missing others=()
    if ! command -v docker >/dev/null; then ANSWER='' && return 1; fi
    call_docker "$@" || code=$?
    missing=${DOCKER_ERROR##* }
    # An old client stops at the first missing object. A new one goes on, and reports each.
    if [[ $code != 1 || $1 != inspect || $missing == "${*: -1}" || ${DOCKER_ERROR,,} == *'no such '*'no such '* ]]; then return "$code"; fi
    for argument; do
        if [ "$argument" != "$missing" ]; then others+=("$argument"); fi
    done
    if [ "${#others[@]}" = "$#" ]; then return 1; fi
    try_docker "${others[@]}" # never empty
    if [ "$?" = 2 ]; then return 2; else return 1; fi
}

docker_cannot_tell() { cannot_tell "Docker does not answer, so nothing more was changed. Run this again when \`docker ps\` works. Docker says: $DOCKER_ERROR"; }

# Like `try_docker`, but a missing answer ends the run.
ask_docker() { # ARGUMENTS
    try_docker "$@"
    case $? in
    2) docker_cannot_tell ;;
    1) return 1 ;;
    esac
}

# Prints the answer. It prints nothing for an object that does not exist.
print_from_docker() { # ARGUMENTS
    ask_docker "$@"
    if [ -n "$ANSWER" ]; then printf '%s\n' "$ANSWER"; fi
}

docker_has() { # container|image|volume|network NAMES
    case $1 in
    container | image) ask_docker inspect "--type=$1" "${@:2}" ;;
    *) ask_docker "$1" inspect "${@:2}" ;;
    esac
}

container_runs() { ask_docker inspect --type=container -f '{{.State.Running}}' "$1" && [ "$ANSWER" = true ]; } # NAME

# Succeeds if Docker's silence is explained: it does not run, and so no container of it can be asked for.
docker_is_down() { ! unit_is_active docker.service; }

# --- folders and volumes ---------------------------------------------------------------------------------------------
# Owns their paths and identities.

is_plain_volume() { [[ $1 == *'"Driver": "local"'* && $1 != *'"device":'* ]]; } # OUTPUT of `docker volume inspect`

# Prints the folder of a bind mount or of a named volume. Docker mounts other kinds of volumes only while they are in use.
path_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    docker_has volume "$1" || die "the volume $1 does not exist"
    is_plain_volume "$ANSWER" || die "the volume $1 is not a plain folder: copy its data yourself"
    print_from_docker volume inspect -f '{{.Mountpoint}}' "$1"
}

# Prints the time of birth, or else the inode. A new folder often gets the inode of a removed one, and overlays renumber theirs at boot.
identity_of() { # PATH
    local birth inode
    read -r birth inode < <(stat -Lc '%.9W %i' "$1" 2>/dev/null) || return
    # uutils leaves out the fraction here, and has it in the other format.
    if [[ $birth == [1-9]* && $birth != *.*[1-9]* ]]; then birth=$(date -d "$(stat -Lc %w "$1")" +%s.%N); fi
    if [[ $birth == [1-9]* ]]; then echo "$birth"; else echo "$inode"; fi
}

VOLUMES=/var/lib/docker/volumes

# Prints the path of a folder or volume, or nothing for a missing volume.
# Returns 1 for a volume that has no path, and 2 if Docker cannot tell.
locate_data() { # FOLDER|VOLUME
    local pattern='"Mountpoint": "([^"]*)"'
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    if ! command -v docker >/dev/null; then echo "$VOLUMES/$1/_data" && return; fi
    if docker_is_stopped; then return 2; fi
    try_docker volume inspect "$1"
    case $? in
    0) is_plain_volume "$ANSWER" && [[ $ANSWER =~ $pattern ]] && echo "${BASH_REMATCH[1]}" ;;
    1) return 0 ;;
    *) return 2 ;;
    esac
}

data_exists() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then [ -e "$1" ]; else docker_has volume "$1"; fi
}

# A container keeps the folder that it started with, also when a disk is mounted over it or the folder is renamed.
# Prints a line for each folder or volume of which a running container sees another one than the node:
# NAME<tab>FOLDER<tab>the path at which the node finds the container's.
hidden_mounts() { # CONTAINERS
    local name pid folder source target
    # shellcheck disable=SC2016 # Docker expands it
    local format='{{$name := .Name}}{{$pid := .State.Pid}}{{range .Mounts}}{{$name}}|{{$pid}}|{{or (index . "Name") .Source}}|{{.Source}}|{{.Destination}}{{println}}{{end}}'
    if [ "$#" = 0 ] || docker_is_stopped; then return; fi
    ask_docker inspect --type=container -f "$format" "$@"
    while IFS='|' read -r name pid folder source target; do
        if [ "${pid:-0}" = 0 ] || [ ! -d "/proc/$pid/root$target" ] || [ "/proc/$pid/root$target" -ef "$source" ]; then continue; fi
        # If the target is a symbolic link of the image, it leads somewhere else from here.
        if grep -qF " $target " "/proc/$pid/mountinfo" 2>/dev/null; then printf '%s\t%s\t%s\n' "${name#/}" "$folder" "/proc/$pid/root$target"; fi
    done <<<"$ANSWER"
}

# --- disks and folders -----------------------------------------------------------------------------------------------
# Owns the questions about mounts, and about the contents of a folder.

FSTAB=/etc/fstab
MOUNT_UNITS=/etc/systemd/system

# Folders do not count, because Docker creates them for the mounts inside a mount.
is_empty() { # PATH
    local found
    if [ ! -e "$1" ]; then return 0; fi
    found=$(find -H "$1" -name lost+found -prune -o ! -type d -print -quit 2>/dev/null) && [ -z "$found" ]
}

# Succeeds if a folder has a file that was written after some time, and was copied here later with its times.
# A service that starts anew writes its files after their birth, and the files of an image have whole seconds.
has_copied_files() { # PATH SECONDS since 1970
    find -H "$1" -type f -newermt "@$2" -print0 2>/dev/null | TZ=UTC xargs -0r stat -c '%y|%w' 2>/dev/null |
        awk -F'|' '$1 !~ /\.000000000/ && $2 ~ /^[0-9]/ && $1 < $2 { found = 1 } found || NR == 1000 { exit } END { exit !found }'
}

# The mount points that a boot should fill, a line each.
mount_points_of_fstab() {
    local source target options
    if [ ! -e "$FSTAB" ]; then return; fi
    while read -r source target _ options _ || [ -n "$source" ]; do
        target=${target//\\040/ }
        if [[ $source != '#'* && ,$options, != *,noauto,* ]]; then echo "${target%/}"; fi
    done <"$FSTAB"
}

# Only an enabled unit has a link in such a folder.
mount_points_of_units() {
    sed -n 's|/*[[:space:]]*$||; s|^[[:space:]]*Where[[:space:]]*=[[:space:]]*||p' "$MOUNT_UNITS"/*.{wants,requires}/*.{mount,automount} 2>/dev/null
}

# Prints such a mount point that contains a path, and fails unless nothing is mounted there. If that is unknown, the data waits too.
missing_mount_of() { # PATH
    local path target
    if [ -z "$1" ]; then return 1; fi
    path=$(readlink -m "$1")
    while IFS= read -r target; do
        if [[ $target == /* && $path/ == "$target"/* ]] && ! mountpoint -q "$target"; then echo "$target" && return; fi
    done < <(mount_points_of_fstab; mount_points_of_units)
    return 1
}

# `mount` reads only fstab, and systemctl finds the unit of a path.
command_to_mount() { # MOUNT-POINT
    if has_line "$(mount_points_of_fstab)" "$1"; then printf 'mount %q' "$1"; else printf 'systemctl start %q' "$1"; fi
}

# It needs no answer from Docker.
docker_root() { sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null | grep . || echo /var/lib/docker; }

# Prints the mount point of the disk that Docker's own folder is missing with.
missing_mount_of_docker() {
    local root
    root=$(docker_root)
    is_empty "$root" && missing_mount_of "$root"
}

# Fails if a disk with one of these files has not answered in time. No signal ends such a wait, so its process keeps none of our output.
disks_answer() { # SECONDS FILES
    local file
    read -rt "$1" _ < <(
        exec 2>/dev/null 4>&- 5>&- 8>&- </dev/null
        for file in "${@:2}"; do
            # This writes the inode, and changes neither the content nor the time of the file.
            if [ -f "$file" ]; then touch --no-create --reference="$file" "$file" && sync "$file"; fi
        done
        echo
    )
}

# --- the MTU of this node -----------------------------------------------------------------------------------------------
# Owns the size of packets that containers may send, for guard.sh. Docker's default is 1500 on any node.

# Prints the smallest MTU on the way to the other nodes and to the internet. It fails if that is not below Docker's default.
small_mtu() {
    local device mtu smallest=1500 address
    # Before a stand-in starts, the script runs from the new folder, where it is below `installer`.
    address=$(sed -n "s/^ADDRESSES=['\"]*\([0-9.]*\).*/\1/p" "${HERE%/installer}/iptables/firewall.conf" 2>/dev/null)
    while read -r device; do
        if read -r mtu 2>/dev/null <"/sys/class/net/$device/mtu" && [ "$mtu" -lt "$smallest" ]; then smallest=$mtu; fi
    done < <(
        ip -4 -o route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'
        if [ -n "$address" ]; then ip -o addr show to "$address" | awk '{ print $2 }'; fi
    )
    [ "$smallest" -lt 1500 ] && echo "$smallest"
}

# Most nodes have no such interface at all, which needs no process to find out.
has_small_mtu() {
    local file mtu
    for file in /sys/class/net/*/mtu; do
        if read -r mtu 2>/dev/null <"$file" && [ "$mtu" -lt 1500 ]; then return 0; fi
    done
    return 1
}

# --- the identities of data ------------------------------------------------------------------------------------------
# Owns their record, and its comparison with the folders that are in its place.

# IDENTITY<tab>FOLDER for each claimed folder that a service has started on.
IDENTITIES=/var/lib/rancher-gen/identities
# A line for each of these folders that has had no file since the last installation, and so has nothing to lose.
WITHOUT_FILES=/var/lib/rancher-gen/without-files
# TIME<tab>FOLDER for each copy that the guard has taken for the data.
ACCEPTED_COPIES=/run/rancher-gen-accepted-copies

has_accepted_copies() { [ -s "$ACCEPTED_COPIES" ]; }

accepted_copies() { print_file "$ACCEPTED_COPIES"; }

was_without_files() { file_has_line "$WITHOUT_FILES" "$1"; } # FOLDER|VOLUME

folders_without_files() { print_file "$WITHOUT_FILES"; }

write_folders_without_files() { put_list "$WITHOUT_FILES" "$1"; } # LINES

recorded_identity() { # FOLDER|VOLUME
    local identity folder
    [ -e "$IDENTITIES" ] || return
    while IFS=$TAB read -r identity folder; do
        if [ "$folder" = "$1" ]; then echo "$identity" && return; fi
    done <"$IDENTITIES"
    return 1
}

# Prints one of these words:
#   recorded    the path has the recorded folder, or nothing tells otherwise
#   unmounted   it has another folder, and its disk is not mounted
#   empty       it has no folder, or another one without files
#   copied      it has a copy of the recorded folder, or that folder had nothing to copy
#   replaced    it has another folder with other files, such as a database that has started anew
state_of_data() { # FOLDER|VOLUME PATH
    local recorded present
    recorded=$(recorded_identity "$1")
    if [ -n "$recorded" ]; then present=$(identity_of "$2"); else present=''; fi
    # An identity can have whole seconds. No migration can add the fraction, because the disk need not be mounted.
    if [[ $present == "$recorded" || ${present%.*} == "${recorded%.000000000}" ]]; then
        echo recorded
    elif missing_mount_of "$2" >/dev/null; then
        echo unmounted
    elif was_without_files "$1"; then
        echo copied
    elif is_empty "$2"; then
        echo empty
    # An inode can change with each mount, and an editor replaces a single file whenever it saves.
    elif [[ $recorded == *.* && $present == *.* && -d $2 ]]; then
        if has_copied_files "$2" "$recorded"; then echo copied; else echo replaced; fi
    else
        echo recorded
    fi
}

# shellcheck disable=SC2016 # awk expands it
forget_identity() { folder=$1 filter_lines "$IDENTITIES" awk -F"$TAB" '$2 != ENVIRON["folder"]'; } # FOLDER|VOLUME

has_identities() { [ -e "$IDENTITIES" ]; }

identified_folders() { has_identities && cut -f2 "$IDENTITIES"; }

write_identities() { put_list "$IDENTITIES" "$1"; } # LINES

# For guard.sh, which has no `change`: the folder at a path has files now, and is the data. The first record has to be right before the second changes.
# shellcheck disable=SC2016 # awk expands it
accept_files() { # FOLDER|VOLUME PATH
    local identity
    identity=$(identity_of "$2") || return
    was_without_files "$1" || printf '%(%s)T\t%s\n' -1 "$1" >>"$ACCEPTED_COPIES"
    folder=$1 rewrite_record "$IDENTITIES" awk -F"$TAB" -v OFS="$TAB" -v identity="$identity" '$2 == ENVIRON["folder"] { $1 = identity } 1'
    # A removal needs no room on the disk, and protects more folders than necessary.
    if was_without_files "$1"; then folder=$1 rewrite_record "$WITHOUT_FILES" awk '$0 != ENVIRON["folder"]' || rm -f "$WITHOUT_FILES"; fi
}

rewrite_record() { "${@:2}" "$1" >"$1.new" && sync "$1.new" && mv -f "$1.new" "$1" && sync "${1%/*}"; } # FILE COMMAND...

# --- the installed mesh ----------------------------------------------------------------------------------------------
# Owns the place of its script, its key and its members. mesh.sh writes them.

MESH_FOLDER=/var/lib/rancher-gen/mesh

has_mesh() { [ -e "$MESH_FOLDER/mesh.sh" ]; }

installed_mesh() { bash "$MESH_FOLDER/mesh.sh" "$@"; } # ARGUMENTS

# Prints NAME ADDRESS ENDPOINT PUBLIC-KEY of each member, also of this node.
mesh_members() { print_file "$MESH_FOLDER/members"; }

# Sets JOINED_ADDRESS to this node's address in the tunnel.
# shellcheck disable=SC2034 # guard.sh and mesh.sh do not use it
find_joined_address() {
    local pattern=$'\n'"ADDRESS=['\"]*([0-9.]+)"
    read_file "$MESH_FOLDER/mesh.conf"
    [[ $FILE_TEXT =~ $pattern ]] && JOINED_ADDRESS=${BASH_REMATCH[1]}
}

guarded() { [ ! -e "$HERE/guarded.list" ] || cat "$HERE/guarded.list"; }

find_data() { # FOLDER|VOLUME
    if [[ -n $DOCKER_ROOT && $1 != /* ]]; then echo "$DOCKER_ROOT/volumes/$1/_data"; else locate_data "$1"; fi
}

# An installer that runs records the folders itself. Before systemd 231, a process runs this as its own user.
follow_data() { # FOLDER|VOLUME PATH
    if is_empty "$2" || [ "$EUID" != 0 ]; then return; fi
    { flock -n 8 && accept_files "$1" "$2"; } 8>>"$INSTALLER_LOCK"
}

# From its first file on, a folder has something to lose.
notice_first_files() {
    local folder path
    while IFS= read -r folder; do
        if path=$(find_data "$folder") && [ "$(state_of_data "$folder" "$path")" != unmounted ]; then follow_data "$folder" "$path"; fi
    done < <(folders_without_files)
}

# Prints the reason, and succeeds if there is one.
why_waiting() { # NAME
    local name folder need path
    while IFS=$TAB read -r name _ folder need _; do
        if [ "$name" != "$1" ]; then continue; fi
        path=$(find_data "$folder")
        case $? in
        1) continue ;;
        # The next round asks again.
        2) echo "$1 does not start yet, because Docker cannot tell where $folder is" && return ;;
        esac
        case $(state_of_data "$folder" "$path")/$need in
        # The service can rewrite all files that show this.
        copied/*) follow_data "$folder" "$path" ;;
        unmounted/*) echo "$1 does not start, because $(missing_mount_of "$path") is not mounted" && return ;;
        empty/own | empty/member) echo "$1 does not start, because its data in $folder is gone" && return ;;
        esac
    done < <(guarded)
    return 1
}

# Succeeds if a container or a process has to wait, and then leaves a mark for `start_waiting`.
must_wait() { # NAME
    why_waiting "$1" >&2 || return 1
    # Before systemd 231, a process runs this as its own user.
    { mkdir -p "$WAITING" && : >"$WAITING/$1"; } 2>/dev/null
    return 0
}

print_waiting() { # NAMES
    local name
    for name in $(guarded | cut -f1 | uniq); do
        if [[ " $* " == *" $name "* ]] && must_wait "$name"; then echo "$name"; fi
    done
}

# At its start, Docker applies the restart policy only to containers with HasBeenStartedBefore, and the next start of a container
# sets it again. Source: `restore` in moby's daemon/daemon.go. Nothing else stops that restart without a change of the container.
before_docker() {
    local name file mount
    # All containers and volumes are on that disk.
    if mount=$(missing_mount_of_docker); then echo "Docker waits until $mount is mounted"; fi
    while missing_mount_of_docker >/dev/null; do sleep 2; done
    DOCKER_ROOT=$(docker_root)
    for name in $(guarded | cut -f1 | uniq); do
        while IFS= read -r file; do
            must_wait "$name" || continue
            # The new file is on the disk before it replaces the old one.
            cp -p "$file" "$file.rancher-gen" &&
                sed -i 's/"HasBeenStartedBefore":true/"HasBeenStartedBefore":false/' "$file.rancher-gen" &&
                sync "$file.rancher-gen" && mv -f "$file.rancher-gen" "$file"
        done < <(grep -lsF "\"Name\":\"/$name\"" "$DOCKER_ROOT"/containers/*/config.v2.json)
    done
}

# Fails if it is too early, so that the next round tries again.
start_with_data() { # NAME UNIT
    local action
    read_unit_states "$2"
    case $2/$ANSWER in
    # A job waits for its next run.
    rancher-gen-job@*) return 0 ;;
    rancher-gen-person.service/active | rancher-gen-person.service/failed)
        if ! docker_is_stopped && container_runs "$1"; then return 0; fi
        action=reload-or-restart
        ;;
    rancher-gen-person.service/*) return 1 ;;
    */active) return 0 ;;
    */inactive | */failed) action=start ;;
    *) return 1 ;;
    esac
    # An installer can have replaced only some files so far. It starts the services itself.
    flock -n "$INSTALLER_LOCK" systemctl --no-block "$action" "$2" && echo "$1 starts, because its data is there"
}

start_waiting() {
    local name unit
    if [ ! -d "$WAITING" ]; then return; fi
    while IFS=$TAB read -r name unit; do
        if [ ! -e "$WAITING/$name" ] || why_waiting "$name" >/dev/null; then continue; fi
        # In a subshell, a question without an answer holds up only this service.
        if (start_with_data "$name" "$unit"); then rm -f "$WAITING/$name"; fi
    done < <(guarded | cut -f1,5 | uniq)
}

may_save() { # SERVICE
    local name service folder need path
    notice_first_files
    while IFS=$TAB read -r name service folder need _; do
        if [ "$service" != "$1" ]; then continue; fi
        path=$(find_data "$folder")
        case $? in
        1) continue ;;
        2) echo "Docker cannot tell where $folder is" >&2 && return 1 ;;
        esac
        case $(state_of_data "$folder" "$path")/$need in
        unmounted/* | empty/own | empty/member | replaced/own) ;;
        *) hidden_mounts "$name" | cut -f1,2 | grep -qxF -- "$name$TAB$folder" || continue ;;
        esac
        echo "$service does not run on its recorded data in $folder" >&2
        return 1
    done < <(guarded)
}

# Like `small_mtu`, with the tunnel of a mesh. That one is always below Docker's default.
mtu_for_networks() {
    local tunnel other
    read -r tunnel 2>/dev/null </sys/class/net/rgen-mesh/mtu || { small_mtu; return; }
    if other=$(small_mtu) && [ "$other" -lt "$tunnel" ]; then echo "$other"; else echo "$tunnel"; fi
}

# A line of networks.list has the name of a network, and then the words after `docker network create`.
# If the creation fails here, the caller's own command creates the network, or tells why it cannot.
create_networks() {
    local mtu words
    if [ ! -e "$HERE/networks.list" ] || ! mtu=$(mtu_for_networks); then return 0; fi
    while IFS=$TAB read -ra words; do
        if docker_has network "${words[0]}"; then continue; fi
        docker network create -o "com.docker.network.driver.mtu=$mtu" "${words[@]:1}" >/dev/null # never empty
    done <"$HERE/networks.list"
    return 0
}

# An installer can be changing the tunnel.
repair_mesh() {
    has_mesh || return 0
    installed_mesh fault >/dev/null
    case $? in
    0) { if flock -n 8; then installed_mesh repair; fi; } 8>>"$INSTALLER_LOCK" ;;
    1) return 0 ;;
    # mesh.sh cannot tell, and has printed the reason.
    *) return 1 ;;
    esac
}

main() { # ACTION OPERANDS
    local code=0
    export LC_ALL=C
    trap 'if explain_doubt guard.sh; then exit 1; fi' EXIT
    # A process or a job can set its own PATH.
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$PATH
    case ${1-} in
    round)
        if [ -e "$FIREWALL" ]; then bash "$FIREWALL" repair || code=1; fi
        repair_mesh || code=1
        notice_first_files
        start_waiting
        return "$code"
        ;;
    before-docker) before_docker ;;
    waiting) print_waiting "${@:2}" ;;
    may-start) ! must_wait "$2" ;;
    may-save) may_save "$2" ;;
    networks) create_networks ;;
    *) sed -n 's/^#   //p' "$HERE/guard.sh" >&2 && exit 2 ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
