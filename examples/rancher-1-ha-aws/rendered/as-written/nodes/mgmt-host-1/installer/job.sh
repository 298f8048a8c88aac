#!/bin/bash
# Records the runs of jobs, and keeps the containers that wait for a job as they are. Rendered by rancher-gen.
# The rendered units call this script:
#
#   job.sh started JOB VERSION | succeeded JOB | ended JOB
#   job.sh retry MOST COMMAND... repeats a command that fails; 0 is no limit
#   job.sh guard COMMAND...      runs `compose up` or `docker wait` without the containers that install.sh holds,
#                                or that wait for their data
set -u
export LC_ALL=C
# A job can set its own PATH.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
STATE=/var/lib/rancher-gen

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

trap 'if explain_doubt job.sh; then exit 1; fi' EXIT

# The record has the version, the start in seconds since 1970, and at the end the exit code.
record() { # JOB WORDS...
    local file=$STATE/jobs/$1/last
    shift
    mkdir -p "${file%/*}" && echo "$*" >"$file.new" && mv -f "$file.new" "$file"
}

# systemd runs this only after exit code 0 of a run that nobody stopped.
succeeded() { # JOB
    local version began file=$STATE/jobs/$1/succeeded
    read -r version began _ <"$STATE/jobs/$1/last" || return
    grep -qsxF "$version" "$file" || echo "$version" >>"$file" || return
    sync "$file" 2>/dev/null
    record "$1" "$version" "$began" 0
}

ended() { # JOB
    local version began code kind
    read -r version began code <"$STATE/jobs/$1/last" || return 0
    if [ -n "$code" ]; then return; fi
    code=$(property "rancher-gen-job@$1.service" ExecMainStatus) || exit
    kind=$(property "rancher-gen-job@$1.service" ExecMainCode) || exit
    if [ "${code:-0}" = 0 ]; then return; fi
    # The kind 1 is CLD_EXITED of waitid(2). Otherwise the status is a signal, which shells add to 128.
    if [ "$kind" != 1 ]; then code=$((code + 128)); fi
    record "$1" "$version" "$began" "$code"
}

# Compose ignores `restart` for a single run.
retry() { # MOST COMMAND...
    local code count=0
    while :; do
        "${@:2}" && return
        code=$?
        if [ "$1" != 0 ] && [ "$((++count))" -gt "$1" ]; then return "$code"; fi
        echo "the job ended with exit code $code, and starts again in 3 s" >&2
        sleep 3
    done
}

is_held() { grep -qsxF -- "$1" "$STATE/held"; }

exists() { docker_has container "$1"; }

# Prints the containers among these whose data is missing.
waiting_for_data() { [ ! -e /etc/rancher-gen/guarded.list ] || bash /etc/rancher-gen/guard.sh waiting "$@"; } # NAMES

# Compose would also start a waiting container for those that depend on it. With --no-deps, some versions recreate them instead.
# It works on `command` of the caller.
start_without_dependencies() { # NAMES
    local name present=() absent=()
    for name; do
        if exists "$name"; then present+=("$name"); else absent+=("$name"); fi
    done
    if [ -n "${absent[*]-}" ]; then "${command[@]}" --no-deps "${absent[@]}" || return; fi # never empty
    # The first attempt can reach a container before the one whose network it uses.
    if [ -n "${present[*]-}" ]; then docker start "${present[@]}" || docker start "${present[@]}"; fi # never empty
}

# A stand-in that can stay has the labels of its regular container, and Compose would remove either of them.
# This settles the pairs that a reboot has left, and prints the containers whose stand-in still runs.
settle_stand_ins() {
    local folder name stand_in running policy service
    for folder in "$STATE"/stand-ins/*; do
        name=${folder##*/} stand_in=rancher-gen-stand-in.${folder##*/}
        ask_docker inspect --type=container -f '{{.State.Running}}|{{.HostConfig.RestartPolicy.Name}}|{{index .Config.Labels "com.docker.compose.service"}}' "$stand_in" || continue
        IFS='|' read -r running policy service <<<"$ANSWER"
        if [ "$service" != "$name" ]; then continue; fi
        if [ "$running" = false ]; then
            docker rm "$stand_in" >&2 || return
            continue
        fi
        # It gets a restart policy after the old container has stopped. Docker starts both at boot.
        if [ "${policy:-no}" != no ] && exists "$name"; then
            { docker stop "$name" && docker rm "$name"; } >&2 || return
        fi
        if exists "$name"; then echo "$name"; else docker rename "$stand_in" "$name" >&2 || return; fi
    done
}

# A held container that exists starts with its old definition. Compose would create it anew.
guard() { # COMMAND...
    local whole=("$@") command=() free=() start name all waiting paired
    if [ "$2" = wait ]; then
        waiting=$(waiting_for_data "$3") || exit
        if { is_held "$3" && ! exists "$3"; } || { [ -n "$waiting" ] && ! container_runs "$3"; }; then exec sleep infinity; fi
        exec "$@"
    fi
    while [ "$#" -gt 0 ] && [ "$1" != -f ]; do command+=("$1") && shift; done
    if [ "${3-}" != up ]; then exec "${whole[@]}"; fi # never empty
    all=$(sed -n 's/^    container_name: //p' "$2" | tr -d '"')
    # shellcheck disable=SC2086 # names of containers
    waiting=$(waiting_for_data $all) || exit
    if [ -d "$STATE/stand-ins" ]; then
        paired=$(settle_stand_ins) || exit
        waiting+=${paired:+$'\n'$paired}
    fi
    if [ ! -s "$STATE/held" ] && [ -z "$waiting" ]; then exec "${whole[@]}"; fi # never empty
    command+=("${@:1:4}")
    start=("${command[@]}") # never empty
    # shellcheck disable=SC2086 # names of containers
    if [ "$#" -gt 4 ]; then shift 4; else set -- $all; fi
    for name; do is_held "$name" || grep -qxF -- "$name" <<<"$waiting" || free+=("$name"); done
    # The containers that depend on a held one are held too.
    for name in $waiting; do is_held "$name" || start=(start_without_dependencies); done
    if [ -n "${free[*]-}" ]; then "${start[@]}" "${free[@]}" || return; fi # never empty
    for name; do
        if is_held "$name" && exists "$name" && ! grep -qxF -- "$name" <<<"$waiting"; then docker start "$name"; fi
    done
    return 0
}

case ${1-} in
started)
    cp -f "$STATE/jobs/$2/last" "$STATE/jobs/$2/previous" 2>/dev/null
    record "$2" "$3" "$(date +%s)"
    ;;
succeeded) succeeded "$2" ;;
ended) ended "$2" ;;
retry) retry "${@:2}" ;;
guard) guard "${@:2}" ;;
*) echo "usage: see the top of $0" >&2 && exit 2 ;;
esac
