# --- Docker ----------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question has three results: an answer, "there is no such thing", and "cannot tell".

. compose/docker-stopped.sh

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
