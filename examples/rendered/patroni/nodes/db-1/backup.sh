#!/bin/bash
# Makes, checks and unpacks the backups of a service with restic. Rendered by rancher-gen.
#
#   backup.sh save SERVICE           make a backup, and remove the expired ones
#   backup.sh check SERVICE          restore the newest backup into a scratch copy, compare it, and remove the copy
#   backup.sh list SERVICE           print each backup, this cluster's newest first: time, id, data, bytes, KiB on disk, kind,
#                                    cluster, term, number, node, machine, and `own` or `other`
#   backup.sh restic SERVICE WORDS   run restic on the service's repository
#   backup.sh forget SERVICE         accept that backups are gone from the storage
#   backup.sh read-copy SERVICE      start the database's client in the copy of `restore --beside`; further words go to the client
#   backup.sh remove-copy SERVICE    remove that copy
#
# For install.sh:
#   backup.sh start-copy SERVICE ID  like `check`, and keep the copy and its server
#   backup.sh locales SERVICE        print the locales of the installed PostgreSQL
#   backup.sh password SERVICE WORK  `check` a new password, `add` it, or `retire` the others
#   backup.sh receive SERVICE        keep the dump on standard input, as the choice `file`
#   backup.sh freeze SERVICE         dump the stopped service with its installed image, as the choice `upgrade`
#   backup.sh stage SERVICE CHOICE   like `check`, and keep the copy. CHOICE is ID, ID@ENVIRONMENT, at:ARCHIVE:TIME, `file`, `undo` or `upgrade`
#   backup.sh load SERVICE           load the staged dump into the running server; exits 3 on a standby
#
# install.sh can set ACCEPTS_DIFFERENCES, LENIENT, PINNED_IMAGE, and OTHER_STORAGE: a file with the settings of another environment.
# shellcheck disable=SC2153
set -uo pipefail

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1
# From backups/SERVICE/backup.conf, which names at least one folder.
REPOSITORY='' REGION='' KEEP_DAYS='' OVERDUE='' METHOD='' CONTAINER='' IMAGE='' UNIT='' RUN_AS='' GRACE='' COMPOSE='' FOLDERS=() OTHER_MOUNTS=() OTHER_WRITERS=() EXCLUDED=()
SECRET_SUFFIX='' FORMAT='' HAS_ARCHIVE=''
declare -A SCRIPTS=()

die() {
    echo "backup.sh: $*" >&2
    exit 1
}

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

# --- restic ----------------------------------------------------------------------------------------------------------
# Owns the meaning of its messages.

# restic 0.14 has one exit code for all failures. S3 also says of a wrong access key that it does not exist.
lacks_repository() { # MESSAGES of restic
    local pattern='repository does not exist|unable to open config file: .*((file|specified key|specified bucket|<config/>) does not exist|no such file)'
    [[ $1 =~ $pattern ]]
}
# Creates a stand-in or a scratch copy from a folder with its compose file and secrets.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
create_twin() { # FOLDER, an OPTION of `up`, and the COMMAND of Compose
    bash -ec '[ ! -e "$0/prepare.sh" ] || bash "$0/prepare.sh"
        set -a
        [ ! -e "$0/secrets/encoded.env" ] || . "$0/secrets/encoded.env"
        exec "${@:2}" -f "$0/compose.yaml" up "$1"' "$@"
}
# --- the machine that was installed ----------------------------------------------------------------------------------
# Owns its record, which tells it from a machine with a copy of its disk.

# A digest of /etc/machine-id, and the node's address if the machine had that. Without this record, no machine is a copy.
# The hardware's UUID is left out, because a provider can change it without any copy.
MACHINE_RECORD=/var/lib/rancher-gen/machine
MACHINE_ID=/etc/machine-id

find_system_id() { read_file "$MACHINE_ID" && find_digest_of rancher-gen "$FILE_TEXT"; } # sets DIGEST

# machine-id(5) asks programs not to publish the id itself.
machine_in_backups() { { echo rancher-gen && cat "$MACHINE_ID" /sys/class/dmi/id/product_uuid; } 2>/dev/null | sha256sum | cut -c1-8; }

# Without an answer, the backups and the alerts go on.
lacks_address() { # ADDRESS
    local found
    found=$(ip -o address show to "$1" 2>/dev/null) && [ -z "$found" ]
}

record_machine() {
    local address=${MACHINE_ADDRESS:-${ADDRESSES%% *}}
    if lacks_address "$address"; then address=''; fi
    find_system_id
    put_setting "$MACHINE_RECORD" "$DIGEST $address"
}

# Sets DIFFERENCE. A copy cannot tell itself from a server that has got a new address: only a deployment decides that.
is_other_machine() {
    local id address
    read -r id address 2>/dev/null <"$MACHINE_RECORD" || return 1
    if [ -n "$address" ] && lacks_address "$address"; then
        DIFFERENCE="this machine lacks the address $address, with which it was installed"
        return 0
    fi
    find_system_id
    DIFFERENCE='this machine has another machine-id than at its installation'
    [ "$DIGEST" != "$id" ]
}

# --- the repository -------------------------------------------------------------------------------------------------
# A snapshot counts as a backup only with the tag backup=TIME:DATA:BYTES:KIB:KIND, which it gets when it is complete.
# It then also gets made-by=CLUSTER:TERM:NUMBER:NODE:MACHINE. A backup without that tag has the cluster `-` and the term 0.

LOCK_MINUTES=60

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

run_restic() ( # WORDS
    set -- --repo "$REPOSITORY" --cache-dir "$WORK/cache" "$@"
    local password=BACKUP_PASSWORD$SECRET_SUFFIX ssh_key=BACKUP_SSH_KEY$SECRET_SUFFIX
    local key_id=BACKUP_ACCESS_KEY_ID$SECRET_SUFFIX access_key=BACKUP_SECRET_ACCESS_KEY$SECRET_SUFFIX
    [ -n "${!password-}" ] || installed_secrets
    export RESTIC_PASSWORD=${!password-}
    # The keys of an application must not replace the role of the node.
    unset "${!AWS_@}"
    if [ -n "$REGION" ]; then export AWS_DEFAULT_REGION=$REGION; fi
    if [ -n "${!key_id-}" ]; then export AWS_ACCESS_KEY_ID=${!key_id} AWS_SECRET_ACCESS_KEY=${!access_key-}; fi
    if [[ $REPOSITORY == sftp:* ]]; then
        key=$(mktemp /run/rancher-gen-backup-key.XXXXXX) || exit
        trap 'rm -f "$key"' EXIT
        printf '%s\n' "${!ssh_key-}" >"$key"
        set -- -o "sftp.command=$(sftp_command "$key")" "$@"
    fi
    restic "$@"
)

# restic prints a line for each attempt, and with --json its errors are JSON too.
plain_messages() {
    sed -E '/^\{"message_type"/ { s/.*"message":"(([^"\\]|\\.)*)".*/\1/; s/\\n/\n/g; s/\\(["\\])/\1/g; s/\\u003c/</g; s/\\u003e/>/g; }' |
        awk '{ reason = $0; sub(/^.* returned error, retrying after [^ ]* /, "", reason); gsub(/[0-9a-f][0-9a-f][0-9a-f][0-9a-f]+/, "", reason) }
            reason == $0 || !seen[reason]++'
}

with_restic() { { run_restic "$@" 2>&1 >&3 3>&- | plain_messages >&2; } 3>&1; } # WORDS

# Only `read_repository` runs afterwards, so that storage gets not even a lock.
use_other_storage() {
    local FOLDER_OF_REPOSITORIES=''
    # shellcheck source=/dev/null
    . "$OTHER_STORAGE" || exit 1
    REPOSITORY=$FOLDER_OF_REPOSITORIES/$SERVICE
}

# Waits while another run of restic holds a lock that is in the way. Only restic 0.16 has an option for that.
when_unlocked() { # COMMAND...
    local told code waits='' until=$((SECONDS + LOCK_MINUTES * 60))
    while true; do
        told=$("$@" 2>&1 >/dev/null)
        code=$?
        if [[ $code == 0 || $told != *'already locked'* ]]; then break; fi
        if [ "$SECONDS" -ge "$until" ]; then
            told="another run of restic has locked $REPOSITORY for $LOCK_MINUTES minutes. Wait for its end: $(grep -m1 'already locked' <<<"$told")"
            break
        fi
        [ -n "$waits" ] || echo "  waiting for another run of restic, which has locked $REPOSITORY"
        waits=yes
        sleep 5
        # That run can have been killed meanwhile.
        with_restic --quiet unlock >/dev/null 2>&1
    done
    [ -z "$told" ] || echo "$told" >&2
    return "$code"
}

# A cache would hide damage.
read_repository() { with_restic --no-lock --no-cache --quiet "$@"; } # WORDS

snapshots() { read_repository snapshots --json | sed 's/{"time"/\n/g'; }

# Reads snapshots, and prints the backups among them, with all columns of `list` but the last.
finished() {
    awk 'function after(start) { return match($0, "\"" start "[^\"]+") ? substr($0, RSTART + 1 + length(start), RLENGTH - 1 - length(start)) : "" }
        split(after("backup="), facts, ":") == 5 {
            if (split(after("made-by="), maker, ":") != 5) split("-:0:0:-:-", maker, ":")
            print facts[1], after("short_id\":\""), facts[2], facts[3], facts[4], facts[5], maker[1], maker[2], maker[3], maker[4], maker[5]
        }'
}

list_backups() { snapshots | finished | in_order; }

# The time of the `last` backup, the `oldest` one or the last `proven` one. It is void for another repository.
record() { echo "$2 $REPOSITORY" >"$WORK/$1.new" && mv -f "$WORK/$1.new" "$WORK/$1"; } # NAME TIME

recorded_time() { # NAME
    local time repository
    read -r time repository 2>/dev/null <"$WORK/$1" && [ "$repository" = "$REPOSITORY" ] && echo "$time"
}

knows_backups() { recorded_time last >/dev/null; }

record_times() { # LIST
    local own
    own=$(own_backups <<<"$1")
    [ -z "$own" ] || { record last "${own%% *}" && record oldest "$(cut -d' ' -f1 <<<"$own" | sort -n | sed -n 1p)"; }
}

# restic 0.14 has one exit code for a wrong password and for no repository. `init` refuses a repository that exists.
open_repository() {
    local told
    if told=$(read_repository cat config 2>&1 >/dev/null); then
        # This removes only the locks of runs that have ended.
        with_restic --quiet unlock
        return
    fi
    note_missing_repository "$told"
    ! knows_backups || die "the backups in $REPOSITORY cannot be read: $told"$'\n'"Check the server, its login and BACKUP_PASSWORD$SECRET_SUFFIX. If the cluster or its environment has a new name, rename its folder in the storage. Only if you have deleted the backups on purpose, remove $WORK/last to start anew"
    [[ $REPOSITORY != /* || -d ${REPOSITORY%/*/*} ]] || die "${REPOSITORY%/*/*} is no folder. Create it, or mount its disk"
    with_restic --quiet init >/dev/null || die "$REPOSITORY can neither be read nor created: $told"
}

# --- the owner of a backup ----------------------------------------------------------------------------------------------
# Other clusters and removed nodes can write to the same repository, and clocks can be wrong. So a backup counts by its maker.
#
# A term is the time from one restore or move of the data to the next. The backups of a term are numbered from 1.
# `rancher-gen deploy` writes the terms of the present data into the file `terms`, the newest first, each as CLUSTER:TERM:LAST-NUMBER.
# The last number is `-` for a term without a known end. The cluster is `-` for backups without `made-by`, and for nodes without a deployment.

terms() { cat "$WORK/terms" 2>/dev/null || echo -:0:-; }

present_term() { terms | awk '{ split($1, parts, ":"); print parts[1], parts[2] }'; }

# Reads backups, and prints the own ones from the newest on, and then the others.
in_order() {
    awk -v terms="$(terms)" 'BEGIN {
            for (count = place = split(terms, all, " "); place > 0; place--) {
                split(all[place], parts, ":"); rank[parts[1] ":" parts[2]] = place; last[parts[1] ":" parts[2]] = parts[3]
            }
        }
        { term = $7 ":" $8 }
        term in rank && (last[term] == "-" || $9 <= last[term] + 0) { print rank[term], $9, $0, "own"; next }
        { print count + 1, 0, $0, "other" }' | sort -k1,1n -k2,2nr -k3,3nr | cut -d' ' -f3-
}

own_backups() { awk '$12 == "own"'; }

node_name() { cat /var/lib/rancher-gen/node 2>/dev/null || echo -; }

# Marks this node's unfinished snapshots. Clones share the ids of their machines.
writer() { { present_term | cut -d' ' -f1 && node_name && machine_in_backups; } | sha256sum | cut -c1-8; }

next_maker() { # LIST: prints the value of the tag made-by
    local cluster term number
    read -r cluster term < <(present_term)
    number=$(awk -v term="$cluster:$term" '$7 ":" $8 == term && $9 > most { most = $9 } END { print most + 1 }' <<<"$1")
    echo "$cluster:$term:$number:$(node_name):$(machine_in_backups)"
}

# It is on the disk before the backup counts. So only a disk that has gone back in time can have an earlier one than the storage.
# The members of a replicated service get their later data again from the others.
record_maker() { # MAKER
    if [ "$METHOD" = in-place ]; then
        rm -f "$WORK/maker"
        return
    fi
    echo "$1" >"$WORK/maker.new" && sync "$WORK/maker.new" && mv -f "$WORK/maker.new" "$WORK/maker" && sync "$WORK"
}

# Prints the node of a backup that is later than the present data: one of a later term, or one of this machine that it does not remember.
# Only a deployment begins a term, so a node without one cannot wait for that.
maker_of_later_backup() { # LIST
    local cluster term
    read -r cluster term < <(present_term)
    awk -v cluster="$cluster" -v term="$term" -v maker="$(cat "$WORK/maker" 2>/dev/null)" 'BEGIN { split(maker, last, ":") }
        $7 "" != cluster "" || cluster == "-" { next }
        { is_forgotten = $7 ":" $10 ":" $11 == last[1] ":" last[4] ":" last[5] && ($8 > last[2] + 0 || $9 > last[3] + 0) }
        $8 > term + 0 || $8 == term + 0 && is_forgotten { print $10; exit }' <<<"$1"
}

# It has a file for each service, with `current` or `behind`. A reset to a snapshot ends with a boot, which removes it.
COMPARISONS=/run/rancher-gen-backups

record_comparison() { { mkdir -p "$COMPARISONS" && echo "$1" >"$COMPARISONS/$SERVICE"; } 2>/dev/null || true; } # RESULT

# A node that was off while the cluster restored its data elsewhere knows nothing of that. Nor does one that was reset to a snapshot.
refuse_after_takeover() { # LIST
    # The status knows whether a deployment or a rollback installs the present version.
    local node remedy='If your file names this server, this has the command that keeps the later backups and goes on with the current data: rancher-gen status FILE'
    node=$(maker_of_later_backup "$1")
    if [ -z "$node" ]; then record_comparison current && return; fi
    record_comparison behind
    if [ "$node" = "$(node_name)" ]; then
        die "$SERVICE has backups that are later than its data, as after a reset to a snapshot, so the data is not saved. $remedy"
    fi
    die "$node has taken $SERVICE over, so this node's data is out of date, and is not saved. $remedy
If this node has left the cluster, remove its services. Run here: /var/lib/rancher-gen/folder/install.sh --uninstall"
}

# --- a new password -----------------------------------------------------------------------------------------------------
# A repository has a key for each password that opens it. All of them lead to the same data, so no backup is rewritten.

with_password() { # PASSWORD COMMAND...
    local "BACKUP_PASSWORD$SECRET_SUFFIX=$1"
    "${@:2}"
}

# Fails for a wrong password, and ends the run if the storage fails. Sets KEY to the key of the password.
opens_with() { # PASSWORD
    local told
    if ! told=$(with_password "$1" read_repository key list 2>&1); then
        [[ $told == *'wrong password'* ]] || die "$told"
        return 1
    fi
    KEY=$(awk '/^\*/ { print substr($1, 2) }' <<<"$told")
}

# Sets WORKING to the first of these passwords that opens the repository.
find_working_password() { # PASSWORDS
    for WORKING; do
        if opens_with "$WORKING"; then return 0; fi
    done
    return 1
}

has_no_repository() {
    local told
    ! knows_backups && ! told=$(read_repository cat config 2>&1) && lacks_repository "$told"
}

# Succeeds if another cluster has made a backup that is not overdue yet.
is_shared() {
    local cluster
    read -r cluster _ < <(present_term)
    list_backups | awk -v cluster="$cluster" -v since="$(($(date +%s) - OVERDUE))" '$7 != "-" && $7 "" != cluster "" && $1 > since { found = 1 } END { exit !found }'
}

add_key() { printf '%s\n' "$1" | with_password "$WORKING" with_restic --quiet key add; } # PASSWORD

remove_keys() { # PASSWORD
    while opens_with "$1"; do when_unlocked with_restic --quiet key remove "$KEY" || die "the former password cannot be removed from $REPOSITORY"; done
}

# Standard input has the other passwords that the repository can have, in Base64.
password() { # check|add|retire
    local name=BACKUP_PASSWORD$SECRET_SUFFIX line other others=()
    while read -r line; do
        IFS= read -rd '' other < <(base64 -d <<<"$line")
        if [ "$other" != "${!name}" ]; then others+=("$other"); fi
    done
    if has_no_repository; then return; fi
    if ! find_working_password "${!name}" ${others[@]+"${others[@]}"}; then
        [ "$1" = check ] || die "no known password opens $REPOSITORY"
        echo 'opens with none'
        return
    fi
    if [ "$1" = check ]; then
        if [ "$WORKING" != "${!name}" ]; then echo 'opens with another'; fi
        if with_password "$WORKING" is_shared; then echo 'is shared'; fi
        return
    fi
    if [ "$WORKING" != "${!name}" ]; then
        { when_unlocked add_key "${!name}" && opens_with "${!name}"; } || die "the new password cannot be added to $REPOSITORY"
    fi
    if [ "$1" = add ]; then return; fi
    # A backup that is running still has the former password.
    { install -d -m 700 "$WORK" && exec 6>"$WORK/lock"; } || die "$WORK cannot be written"
    lock 6 "a backup or check of $SERVICE"
    for other in ${others[@]+"${others[@]}"}; do remove_keys "$other"; done
}

# --- expiry ---------------------------------------------------------------------------------------------------------------

# Reads the own backups, the newest first, and prints the ids that have expired.
#
# - An age is the sum of the gaps between later backups. A gap that the schedule cannot explain is a jump of the clock, and counts as 0.
# - Only a backup with at least a tenth of the size replaces an old one, and only if the data is the same or came from it by
#   a restore or a move. So an empty replacement or an emptied database pushes nothing out.
# - The two newest backups stay, and so does the newest proven one. So do the backups of another cluster that a restore has read.
expired() {
    awk -v keep="$((KEEP_DAYS * 86400))" -v longest_gap="$OVERDUE" -v proven="$(recorded_time proven)" '
        NR == 1 { newest = $1; data = $3; bytes = $4; cluster = $7; later = $1 }
        { gap = later - $1; later = $1; if (gap > 0 && gap <= longest_gap) age += gap }
        { is_same = $3 "" == data ""; is_of_cluster = $7 "" == cluster "" }
        # The first backup of the new data stays too, so that later runs see the replacement.
        $7 != "-" && $7 ":" $8 == later_term && $3 "" != later_data "" { was_replaced = 1; delete ids[NR - 1] }
        { later_term = $7 ":" $8; later_data = $3 }
        NR <= 2 || $1 == proven || age <= keep || ($1 <= newest && newest - $1 <= keep) || $4 > 10 * bytes { next }
        is_same ? is_of_cluster || $7 == "-" : is_of_cluster && $7 != "-" && !was_replaced { ids[NR] = $2 }
        END { for (row = 1; row <= NR; row++) if (row in ids) print ids[row] }'
}

# Another machine can be writing its snapshot right now.
abandoned() { sed -nE 's/.*"unfinished='"$(writer)"'-.*"short_id":"([0-9a-f]+)".*/\1/p'; }

remove_expired() { # SNAPSHOTS
    local ids
    ids=$(finished <<<"$1" | in_order | own_backups | expired && abandoned <<<"$1") || return
    # shellcheck disable=SC2086
    [ -z "$ids" ] || when_unlocked with_restic --quiet forget --prune $ids
}

# SFTP has no code for a full disk. `guarded` stops restic before a disk of this node is full.
is_full() { grep -qiE 'no space left|SSH_FX_FAILURE|quota ?exceeded|storage ?full|insufficient ?storage|cap exceeded|keep room on the disk' <<<"$1"; } # MESSAGES

# The backup that has failed counts as the newest one. Repacking would need room.
make_room() { # ROW of that backup
    local all ids
    all=$(snapshots) && ids=$({ echo "$1" && finished <<<"$all" | in_order | own_backups; } | expired && abandoned <<<"$all") || return
    # shellcheck disable=SC2086
    [ -z "$ids" ] || when_unlocked with_restic --quiet forget $ids || return
    when_unlocked with_restic --quiet prune --max-repack-size 0
}

report_jump() { # TIME of the new backup, LIST before it
    local before
    before=$(own_backups <<<"$2" | sed -n '1s/ .*//p')
    if [ "${before:-0}" -le "$1" ]; then return; fi
    echo "warning: the clock has jumped, because the backup before this one has the later date $(date -ud "@$before" '+%F %R') UTC. No backup expires because of that"
}

# --- backups that vanish from the storage -----------------------------------------------------------------------------------
# The file `known` has the repository, and then the time of each own backup that this node has seen. One that is gone stays
# in it until it would have expired, so the alert ends when it comes back.

known_times() { [ "$(head -n1 "$WORK/known" 2>/dev/null)" != "$REPOSITORY" ] || tail -n +2 "$WORK/known"; }

# Prints the known times that the list lacks, and that were not due to expire.
vanished_times() { # LIST
    known_times | awk -v listed=" $(cut -d' ' -f1 <<<"$1" | paste -sd' ') " -v oldest="$(($(date +%s) - KEEP_DAYS * 86400))" \
        '$1 > oldest && !index(listed, " " $1 " ")'
}

compare_with_known() { # LIST
    local vanished proven count
    vanished=$(vanished_times "$1")
    if proven=$(recorded_time proven) && ! grep -q "^$proven " <<<"$1"; then rm -f "$WORK/proven"; fi
    { echo "$REPOSITORY" && { own_backups <<<"$1" | cut -d' ' -f1 && echo "$vanished"; } | grep . | sort -un; } >"$WORK/known.new"
    mv -f "$WORK/known.new" "$WORK/known"
    if [ -z "$vanished" ]; then rm -f "$WORK/vanished" && return; fi
    count=$(wc -l <<<"$vanished")
    if [ "$(recorded_time vanished)" != "$count" ]; then echo "warning: $count of the backups of $SERVICE have vanished from $REPOSITORY"; fi
    record vanished "$count"
}

# A person has deleted backups on purpose.
forget_known() { rm -f "$WORK/known" "$WORK/vanished"; }

note_missing_repository() { # MESSAGES of restic
    local pattern='repository does not exist|unable to open config file: .*((file|specified key|specified bucket|<config/>) does not exist|no such file)'
    if knows_backups && [[ $1 =~ $pattern ]]; then compare_with_known ''; fi
}

# --- room on the disks ------------------------------------------------------------------------------------------------
# The services keep a reserve: 5 % of a file system, and at most 1 GiB and 10,000 inodes.

# The process group of the work that `guarded` watches.
GUARDED=''

# Prints the file system that would fall below its reserve, if each path got its KiB.
short_of_room() { # KIB PATH...
    local sizes=() paths=()
    while [ "$#" -gt 0 ]; do sizes+=("$1") paths+=("$2") && shift 2; done
    set -- "${paths[@]}" # never empty
    df -k --output=size,avail,target,itotal,iavail "$@" | awk -v sizes="${sizes[*]}" 'NR > 1 {
        split(sizes, all, " "); needed[$3] += all[NR - 1]; reserve = $1 / 20 > 1048576 ? 1048576 : $1 / 20
        if ($2 - needed[$3] < reserve) text = sprintf("%s has %d MiB free, and needs %d MiB", $3, $2 / 1024, (needed[$3] + reserve) / 1024 + 1)
        inodes = NF > 4 ? $(NF - 1) + 0 : 0
        if (inodes && $NF < inodes / 20 && $NF < 10000) text = sprintf("%s has only %d inodes free", $3, $NF)
    } END { printf "%s", text }'
}

# Runs a command. It is stopped, and fails, before it fills the disk of the working folder or of a path.
guarded() { # [PATHS] -- COMMAND...
    local problem code watched=(0 "$WORK")
    while [ "$1" != -- ]; do watched+=(0 "$1") && shift; done
    set -m
    "${@:2}" </dev/null &
    GUARDED=$!
    set +m
    while kill -0 "$GUARDED" 2>/dev/null; do
        problem=$(short_of_room "${watched[@]}") # never empty
        if [ -n "$problem" ]; then
            end_guarded
            GUARDED=''
            echo "backup.sh: the work was stopped, so that the services keep room on the disk: $problem" >&2
            return 1
        fi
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
# Set while the scripts of a host process work on its scratch copy.
SCRATCH_FOLDER=''
# The options of the script `restore`.
LENIENT=${LENIENT-} WITHOUT_PASSWORDS=''
# Set for an interactive client.
HAS_TERMINAL=''

on_server() { # SCRIPT [ARGUMENTS]
    local script=${SCRIPTS[setup]}$'\n'${SCRIPTS[$1]} options=("LENIENT=$LENIENT" "WITHOUT_PASSWORDS=$WITHOUT_PASSWORDS")
    if [ -z "$CONTAINER" ]; then
        ${WITHOUT_NETWORK:+unshare --net} runuser -u "$RUN_AS" -- env -i "PATH=$PATH" ${HAS_TERMINAL:+"TERM=${TERM-}"} \
            SCRATCH= "SCRATCH_FOLDER=$SCRATCH_FOLDER" ARGUMENTS= "${options[@]}" sh -ec "$script" sh "${@:2}" # never empty
        return
    fi
    # The arguments can have a password, so they are on no command line.
    ARGUMENTS=$(docker inspect --type=container -f '{{range .Args}}{{println .}}{{end}}' "$CONTAINER") \
        docker exec -i ${HAS_TERMINAL:+-t} -e ARGUMENTS -e "SCRATCH=$SCRATCH" -e "${options[0]}" -e "${options[1]}" -e "RANCHER_GEN_BACKUP=$SERVICE" \
        "$CONTAINER" sh -ec "$script" sh "${@:2}"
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

is_running() { if [ -z "$CONTAINER" ]; then unit_is_active "$UNIT"; else container_runs "$CONTAINER"; fi; }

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
    find_facts "$1"
}

find_facts() { [ -s "$1/dump" ] && sh -ec "${SCRIPTS[facts]}" facts "$1/dump" "$1/messages" | sort >"$1/facts"; } # FOLDER

# Dumps the server into another folder, and compares the facts of both dumps.
compare_with_dump() { # ADVICE
    local missing
    dump_into "$WORK/scratch/second" || die "the restored data of $SERVICE cannot be read"
    rm "$WORK/scratch/second/dump"
    missing=$(comm -23 "$WORK/scratch/facts" "$WORK/scratch/second/facts")
    if [ -z "$missing" ]; then return; fi
    missing="these facts of the dump do not hold for the restored data:"$'\n'$(indented 10 <<<"$missing")
    [ -n "${ACCEPTS_DIFFERENCES-}" ] || die "$missing"$'\n'"$1"
    echo "note: $missing"
}

indented() { awk -v most="$1" 'NR <= most { print "    " substr($0, 1, 300) } END { if (NR > most) print "    and " NR - most " more lines" }'; } # LINES

# Refuses an undo before any client stops. Without the script `earlier-data`, only the script `undo` notices that the data is missing.
expect_earlier_data() {
    local names
    [ -n "${SCRIPTS[undo]-}" ] || die "the product of $SERVICE has no script \`undo\`"
    if [ -z "${SCRIPTS[earlier-data]-}" ] || ! is_running; then return; fi
    # A member that does not answer leaves the decision to the active one.
    names=$(on_server earlier-data </dev/null 2>/dev/null) || return 0
    [ -n "$names" ] || die "there is nothing to undo: no restore has replaced the data of $SERVICE, or its earlier data was removed"
}

load() {
    local choice folder paths=() before
    read -r choice 2>/dev/null <"$WORK/staged" || die "no backup of $SERVICE is staged"
    rm "$WORK/staged"
    wait_for_service
    if is_standby; then exit 3; fi
    if [ "$choice" = undo ]; then
        # A second exchange would bring the unwanted data back. install.sh removes the mark when the command has ended.
        [ -e "$WORK/undone" ] || on_server undo </dev/null || die "the restore cannot be undone, and $SERVICE keeps its current data"
        touch "$WORK/undone"
        return
    fi
    if [[ $choice == *@* ]]; then WITHOUT_PASSWORDS=yes; fi
    for folder in "${FOLDERS[@]}"; do paths+=("$(path_of "$folder")"); done # never empty
    before=$(logins)
    if ! guarded "${paths[@]}" -- load_dump; then # never empty
        discard_load
        die "$SERVICE keeps its current data"
    fi
    name_new_logins "$before"
    # No scratch copy has compared this dump. Without the option, any error would have stopped the load.
    if [ "$choice" = upgrade ]; then
        compare_with_dump 'To go on anyway, add: --accept backup-differs'
    elif [ -n "$LENIENT" ]; then
        compare_with_dump "$SERVICE has that data now. To go back, run \`restore\` with --undo. To go on, add: --accept backup-differs"
    fi
}

# The half of a load can have taken all room on the disk, up to its reserve.
discard_load() {
    [ -n "${SCRIPTS[discard]-}" ] || return 0
    end_scripts
    on_server discard </dev/null >/dev/null || echo "backup.sh: the incomplete load still takes room in $SERVICE. The next restore removes it" >&2
}

# Prints the cause first.
load_dump() {
    local messages=$WORK/scratch/messages errors code=0
    on_server restore <"$WORK/scratch/dump" >"$messages" 2>&1 || code=$?
    errors=$(grep -iE -A8 'error|fail' "$messages" | grep -vx -- -- || tail -n 10 "$messages")
    if [ "$code" != 0 ]; then
        echo "backup.sh: the server does not accept the dump of $SERVICE:"$'\n'"$(indented 10 <<<"$errors")" >&2
        [ -n "$LENIENT" ] || echo "To load the rest and list what fails, add: --accept failed-statements" >&2
        echo "Or correct the dump: \`restore --fetch\` gets a backup's dump, and \`restore --from-file\` loads a file" >&2
    elif [ -n "$LENIENT" ] && [ -n "$errors" ]; then
        echo "note: these statements of the dump have failed, and $SERVICE lacks their results:"$'\n'"$(indented 100 <<<"$errors")"
    fi
    return "$code"
}

# --- a database with `placement` --------------------------------------------------------------------------------------------
# Its program works on the archive, and converts the files of pg_dump.

# An empty machine has no program installed. /run can forbid the start of a file, so `sh` reads it.
on_member() { # WORDS
    local installed=/etc/patroni/member/run program
    program=$HERE/processes/$SERVICE/files$installed
    [ -e "$program" ] || program=$installed
    sh "$program" "$@" 4>&- 5>&- 6>&- 7>&-
}

# The load exchanges the names at its end, like that of a backup.
convert_file() {
    local name
    mv "$WORK/scratch/dump" "$WORK/scratch/file" || exit 1
    on_member convert <"$WORK/scratch/file" >"$WORK/scratch/dump" 2>"$WORK/scratch/messages" ||
        die "the file is no dump that $SERVICE can load: $(tail -n 5 "$WORK/scratch/messages")"
    rm "$WORK/scratch/file"
    name=$(sed -n '/^-- The database / { s///p; q; }' "$WORK/scratch/dump")
    # shellcheck disable=SC2016 # the other shell expands it
    NAMES="array['$name']" SOURCES="array['restoring-1']" \
        sh -ec "${SCRIPTS[setup]}"$'\n''exchange "$NAMES" "$SOURCES" && echo "-- The dump is complete"' >>"$WORK/scratch/dump" &&
        find_facts "$WORK/scratch"
}

# Prints the locales of the installed version. One that is stopped has been asked before an interruption.
locales() {
    SCRIPTS[locales]='sql -c "select datcollate from pg_database where datallowconn union select datctype from pg_database where datallowconn"'
    if is_running; then on_server locales </dev/null; fi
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

# --- the accounts of a database -------------------------------------------------------------------------------------------
# The clients have today's passwords, and a backup has the passwords of its day.

# A server that has lost its data, or does not run, has no accounts to keep. An interrupted restore can leave it stopped,
# so the accounts from the first attempt are used again.
save_present_accounts() {
    local file=$WORK/scratch/accounts
    [ -n "${SCRIPTS[accounts]-}" ] || return 0
    if is_running && on_server accounts >"$file" 2>/dev/null </dev/null; then
        { cp "$file" "$WORK/accounts.new" && mv -f "$WORK/accounts.new" "$WORK/accounts"; } || die "$WORK cannot be written"
    elif [[ -e $WORK/chosen && -e $WORK/accounts ]]; then
        cp "$WORK/accounts" "$file" || die "$WORK cannot be written"
    else
        rm -f "$file" "$WORK/accounts"
    fi
}

# No load changes the password of an account that exists. After the dump, this also grants the rights to its tables.
load_present_accounts() {
    local told
    [ -s "$WORK/scratch/accounts" ] || return 0
    told=$(LENIENT='' WITHOUT_PASSWORDS='' on_server restore <"$WORK/scratch/accounts" 2>&1) ||
        die "the current accounts of $SERVICE cannot be kept. To restore the backup's accounts instead, stop $SERVICE first. The server says:"$'\n'"$(indented 5 <<<"$told")"
}

logins() { [ -z "${SCRIPTS[logins]-}" ] || on_server logins </dev/null 2>/dev/null | sort; }

name_new_logins() { # LOGINS before the load
    local name command state='has the password of the backup. If its clients have another one'
    if [ -n "$WITHOUT_PASSWORDS" ]; then state='has no password here. To give it one'; fi
    while IFS=$'\t' read -r name command; do
        echo "note: the account $name of $SERVICE $state, run in its client with \`rancher-gen exec\`: $command"
    done < <(comm -13 <(echo "$1") <(logins))
}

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

# --- the copy of `restore --beside` -----------------------------------------------------------------------------------------
# It is a scratch copy with other names and its own working folder, so backups, checks and restores go on beside it.
# That folder has this program and the settings, so the copy can still be removed after the service has left the node.

use_names_of_copy() { TWIN=rancher-gen-copy SUFFIX=.rancher-gen-copy IS_KEPT=yes WORK=$WORK/copy; }

start_copy() { # ID
    local line program=$WORK/backup.sh folder
    can_prove || die "the product of $SERVICE has no script \`start-scratch\`, so no copy can run beside it. \`restore --fetch\` gets the dump"
    line=$(list_backups | backup_with_id "$1") || die "$REPOSITORY lists no backup $1"
    exec 4>&2
    trap 'end_guarded; (remove_copy); explain_doubt backup.sh 2>&4; exit 1' EXIT
    trap 'exit 1' HUP INT PIPE TERM
    { install -d -m 700 "$WORK" && install -D -t "$WORK/backups/$SERVICE" "$HERE/backups/$SERVICE/backup.conf" && install "$0" "$program"; } ||
        die "$WORK cannot be written"
    build_scratch "$line" 50
    trap - EXIT
    if [ "$(kind_of_backup)" = copy ]; then
        for folder in "${FOLDERS[@]}"; do echo "note: the copy of $folder is in $(scratch_of "$folder")"; done # never empty
    else
        echo "note: to read the copy, run there: $program read-copy $SERVICE"
    fi
    echo "note: to remove it, run there: $program remove-copy $SERVICE"
}

read_copy() { # ARGUMENTS of the client
    [ -e "$WORK/scratch" ] || die "$SERVICE has no copy on this node. \`rancher-gen restore --beside\` starts one"
    [ "$(kind_of_backup)" = dump ] || die "the copy has only files, in $(scratch_of "${FOLDERS[0]}")"
    if [ "$METHOD" = in-place ]; then
        SCRATCH_FOLDER=$(scratch_of "${FOLDERS[0]}")
        on_server ready >/dev/null 2>&1 </dev/null || die "the copy has stopped, as after a reboot. \`rancher-gen restore --beside\` starts a new one"
    else
        CONTAINER=$TWIN.$SERVICE SCRATCH=yes
        is_running || start_scratch
    fi
    if [[ -t 0 && -t 1 ]]; then HAS_TERMINAL=yes; fi
    # In a function, the setup cannot replace the arguments.
    SCRIPTS[setup]="set_up() { :; ${SCRIPTS[setup]}"$'\n}; set_up'
    # shellcheck disable=SC2016 # the other shell expands it
    SCRIPTS[client]=${SCRIPTS[client]:-'exec "${@:-sh}"'}
    on_server client "$@"
}

remove_copy() {
    remove_scratch
    rm -rf "$WORK"
}

# A job gets only its own secrets, but a scratch container needs those of the service. install.sh passes all of them.
# shellcheck source=/dev/null
installed_secrets() { [ "$HERE" != /etc/rancher-gen ] || { set -a && . "$HERE/secrets.env" && set +a; }; }

lock() { # DESCRIPTOR SUBJECT
    flock -n "$1" || { echo "  waiting for $2" && flock "$1"; }
}

# A copy that stops other services runs alone. It would end their dumps, and start them during their own copies.
lock_writers() {
    local mode=-s
    if [ -n "${OTHER_WRITERS[*]-}" ]; then mode=-x; fi
    exec 7>"$WORK/../writers.lock" || die "$WORK cannot be written"
    flock "$mode" -n 7 || { echo '  waiting for the backup of another service' && flock "$mode" 7; }
}

# Prints the holder of the node's lock, which also has the uptime of its end.
running_deployment() {
    local holder expiry
    { IFS= read -r holder && read -r expiry; } 2>/dev/null </run/rancher-gen-deployment &&
        [ "$expiry" -gt "$(cut -d. -f1 /proc/uptime)" ] && echo "$holder"
}

clean_up() {
    local code=$?
    trap '' HUP INT PIPE TERM
    end_guarded
    # In a subshell, a question without an answer cannot keep the service stopped.
    [ "$code" = 0 ] || (end_scripts)
    resume_service
    rm -rf "$WORK/new"
    [ -e "$WORK/staged" ] || (remove_scratch)
    if explain_doubt backup.sh 2>&4; then exit 1; fi
}

main() { # ACTION SERVICE OPERANDS
    export LC_ALL=C HOME=/root
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    SERVICE=${2-} WORK=/var/lib/rancher-gen/backups/${2-}
    # The data has the format of the installed image.
    if [[ ${1-} == freeze || ${1-} == locales ]]; then HERE=/etc/rancher-gen; fi
    # shellcheck source=/dev/null
    if [[ ! ${1-} =~ ^(save|check|list|restic|forget|locales|password|receive|freeze|stage|load|(start|read|remove)-copy)$ ]] || ! . "$HERE/backups/$SERVICE/backup.conf"; then
        sed -n 's/^#   //p' "$0" >&2
        exit 2
    fi
    if [ -n "${OTHER_STORAGE-}" ]; then use_other_storage; fi
    case $1 in
    list) list_backups ;;
    restic) run_restic "${@:3}" && if [[ " ${*:3} " == *' forget '* ]]; then forget_known; fi ;;
    forget) forget_known && if [ -n "$HAS_ARCHIVE" ]; then on_member forget-vanished; fi ;;
    locales) locales ;;
    *-copy) cd / && use_names_of_copy && "${1/-/_}" "${@:3}" ;;
    password) password "${3-check}" ;;
    *)
        { install -d -m 700 "$WORK" && exec 6>"$WORK/lock" && cd /; } || die "$WORK cannot be written"
        lock 6 "another backup or check of $SERVICE"
        if [[ $1 == save || $1 == check ]]; then lock_writers; fi
        # The run can end inside a command whose errors are redirected.
        exec 4>&2
        trap clean_up EXIT
        trap 'exit 1' HUP INT PIPE TERM
        "$1" "${@:3}"
        ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
