# --- the installed version ----------------------------------------------------------------------------------------
# Owns the questions about the installed units. They work from any folder, and on nodes that version 0.1 installed.

find_installed_mode() { # sets `mode` of the caller
    for mode in managed static; do
        if [ -e "$ROOT$UNITS/rancher-gen-$mode.target" ] && unit_is_enabled "rancher-gen-$mode.target"; then return 0; fi
    done
    return 1
}

installed_mode() {
    local mode
    if find_installed_mode; then echo "$mode"; fi
}

# A line for each container of the enabled mode: its unit and its name.
installed_containers() { # [names]: only the names
    local mode target line unit file name
    find_installed_mode && target=$UNITS/rancher-gen-$mode.target && [ -e "$target" ] || return 0
    while IFS= read -r line; do
        [[ $line == Wants=* ]] || continue
        for unit in ${line#Wants=}; do
            if [ "$unit" = rancher-gen-firewall.service ]; then continue; fi
            file=$(compose_file_of "$unit")
            [ -n "$file" ] || continue
            if [ -n "${1-}" ]; then unit=''; fi
            for name in $(defined_in container "$file"); do echo "${unit:+$unit }$name"; done
        done
    done <"$target"
}

present_containers() { installed_containers names && kept_containers; }

is_installed() { has_node_record || [ -n "$(installed_mode)" ]; }

# Prints the held containers that the installed compose files no longer have.
kept_containers() {
    local name
    if ! has_hold; then return; fi
    for name in $(on_hold); do
        if is_process "$name" || [ -e "$UNITS/$(job_unit "$name")" ]; then continue; fi
        installed_containers names | grep -qxF -- "$name" || echo "$name"
    done
}

exists_here() { # SERVICE
    is_process "$1" || { can_ask_docker && docker_has container "$1"; }
}

servers_among() { # NAMES in this folder: those that have to run now
    local name
    for name; do
        if ! is_held "$name" && [ ! -e "$HERE/systemd/rancher-gen-job@$name.service" ]; then echo "$name"; fi
    done
}

installed_servers_among() { # NAMES that are installed: those that have to run now
    local name
    for name; do
        if [ -e "$UNITS/rancher-gen-job@$name.service" ] && is_process "$name"; then continue; fi
        if is_on_hold "$name" && ! exists_here "$name"; then continue; fi
        echo "$name"
    done
}

is_enabled() {
    [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ] || unit_is_enabled "rancher-gen-$MODE.target"
}

choose_mode() {
    if [ -z "$MODE" ]; then
        MODE=$(installed_mode)
        case " $MODES " in *" $MODE "*) ;; *) MODE=${MODES%% *} ;; esac
    fi
    case " $MODES " in
    *" $MODE "*) ;;
    *) die "$NODE has no mode $MODE; it has: $MODES" ;;
    esac
}

right_host() {
    local address
    right_environment
    if [ -n "$ANY_HOST" ]; then return; fi
    for address in $ADDRESSES; do
        if [ -n "$(ip -o addr show to "$address")" ]; then return; fi
    done
    die "this host is not $NODE: it has none of its addresses ($ADDRESSES); --any-host skips this check"
}

# Prints the unit that restarts a container in place of Docker.
supervisor_of() { # CONTAINER, with its FACT
    local unit
    if [ "${FACT[policy]}" != no ]; then return; fi
    unit=$(installed_containers | awk -v name="$1" '$2 == name { print $1; exit }')
    if [ -n "$unit" ] && supervises "$unit"; then echo "$unit"; fi
}
