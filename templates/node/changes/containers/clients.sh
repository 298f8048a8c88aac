# --- clients of containers that get another address ------------------------------------------------------------------
# Owns the restart of the clients whose server has another address.

# The clients that the last call of `restart_clients` has restarted.
RESTARTED_CLIENTS=''

# Prints the running clients that started before one of their servers, if that server has lost a known address.
stale_clients() { # LINES of `read_addresses`
    local name id started addresses row
    local -A ids=() start_times=() current=() moved=()
    while read -r name id started addresses; do
        if [ -n "$addresses" ]; then ids[$name]=$id start_times[$name]=$started current[$name]=" $addresses "; fi
    done <<<"$1"
    while read -r name id addresses; do
        if [[ -z ${ids[$name]-} || ${current[$name]} == *" $addresses "* || $id/$addresses == "${ids[$name]}/-" ]]; then continue; fi
        moved[$name]=$(date -d "${start_times[$name]}" +%s%N)
    done < <(known_addresses)
    for row in "${CLIENTS[@]}"; do # never empty
        started=${start_times[${row%% *}]-}
        for name in ${row#* }; do
            if [[ -n $started && -n ${moved[$name]-} ]] && [ "$(date -d "$started" +%s%N)" -lt "${moved[$name]}" ]; then
                echo "${row%% *}"
                break
            fi
        done
    done
}

loses_container() {
    local stack name
    for stack in $STARTED_STACKS; do
        for name in $(print_from_docker ps --filter "label=com.docker.compose.project=$(project_of "$stack")" --format '{{.Names}}'); do
            has_line "$(containers_of "$stack")" "${name#"$STAND_IN"}" || is_held "$name" || return 0
        done
    done
    return 1
}

# A new server can be a removed one with another name, whose alias the clients know. Prints it like a stopped one.
renamed_servers() { # LINES of `read_addresses`
    local name absent=''
    # shellcheck disable=SC2048 # names of containers
    for name in ${CLIENTS[*]#* }; do
        if [[ $'\n'$1 != *$'\n'"$name "* ]]; then absent+="$name none -"$'\n'; fi
    done
    if [ -n "$absent" ] && loses_container; then printf %s "$absent"; fi
}

servers_of() { # CLIENT LINES: prints the name and the addresses of each
    local row
    for row in "${CLIENTS[@]}"; do # never empty
        if [ "${row%% *}" = "$1" ]; then awk -v names=" ${row#* } " 'index(names, " " $1 " ") { $2 = $3 = ""; print }' <<<"$2"; fi
    done
}

# Comes before a container can get another address. A dry run reports the restarts that an earlier run has left.
remember_addresses() {
    local name lines
    if [ -z "${CLIENTS[*]-}" ]; then return; fi
    if [ -z "$DRY" ]; then
        lines=$(read_addresses)
        store_addresses "$lines"$'\n'"$(renamed_servers "$lines")"
    elif follows_addresses && ! docker_is_stopped && engine_answers; then
        for name in $(stale_clients "$(read_addresses)"); do report_text restarts "$name" && run docker restart "$name"; done
    fi
}

# A client can get another address too, so the caller repeats this until no client has restarted.
restart_clients() {
    local name lines servers only=only
    RESTARTED_CLIENTS=''
    follows_addresses || return 0
    lines=$(read_addresses)
    for name in $(stale_clients "$lines"); do
        # The old container of a client stays stale if its replacement fails.
        if awaits_replacement "$name"; then only='' && continue; fi
        # Meanwhile, two containers that are each other's clients would restart each other for ever.
        servers=$(servers_of "$name" "$lines")
        if [ "${RESTARTED_FOR[$name]-}" = "$servers" ]; then continue; fi
        RESTARTED_FOR[$name]=$servers
        store_addresses "$lines"
        progress restart "$name"
        say "  a server of $name has another address"
        run docker restart "$name"
        RESTARTED_CLIENTS+=" $name"
    done
    store_addresses "$lines" "$only"
}

settle_clients() {
    restart_clients
    while [ -n "$RESTARTED_CLIENTS" ]; do restart_clients; done
}
