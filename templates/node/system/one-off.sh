# --- the containers of one-off commands ------------------------------------------------------------------------------
# Owns their names, and the functions that run.sh gets.

# The start of each folder's path. It is in memory, because it holds secrets.
ONE_OFF=/run/rancher-gen-one-off

is_one_off() { # CONTAINER by name or id
    ask_docker inspect --type=container -f '{{.Name}}' "$1" && [[ $ANSWER == "/${ONE_OFF##*/}"-* ]]
}

one_off_containers() { print_from_docker ps -a --filter "name=${ONE_OFF##*/}-" --format '{{.Names}}'; }

# Runs until the command or its connection has ended. Without a terminal, sshd sends no signal for a lost connection.
watch_one_off() { # FOLDER CONTAINER, and the process ids of the SCRIPT and its LOGIN
    trap '' HUP INT
    while [ -d "/proc/$3" ] && [ -d "/proc/$4" ]; do sleep 1; done
    # Compose can still be creating the container.
    while [ -d "$1" ]; do
        docker stop "$2"
        docker rm -fv "$2"
        if [ ! -d "/proc/$3" ]; then rm -rf "$1"; fi
        sleep 1
    done
}

# The body of run.sh, which has no other function than `watch_one_off`.
run_one_off() { # FOLDER COMPOSE terminal|pipe COMMAND...
    local folder=$1 name=${1##*/} login=$PPID options=(--rm) code
    mv "$folder/prepared" "$folder/started" || return
    while [ "$(cat "/proc/$login/comm")" = sudo ]; do login=$(awk '$1 == "PPid:" { print $2 }' "/proc/$login/status"); done
    setsid bash -c "$(declare -f watch_one_off); watch_one_off \"\$@\"" watch "$folder" "$name" "$$" "$login" </dev/null >/dev/null 2>&1 &
    if [ "$3" != terminal ]; then options+=(-T); fi
    # A secret can have the name of a variable of this script, so the command is complete before they are read.
    # shellcheck disable=SC2016,SC2086
    HOME=/root bash -c 'set -a; . "$0"; exec "$@"' "$folder/secrets.env" \
        $2 -p "$name" -f "$folder/compose.yaml" -f "$folder/override.yaml" run "${options[@]}" --name "$name" one-off "${@:4}" # never empty
    code=$?
    docker rm -fv "$name" >/dev/null 2>&1
    rm -rf "$folder"
    return "$code"
}
