# --- the installed version ----------------------------------------------------------------------------------------
# Owns the snapshot of the installed units. It works from any folder, and needs no record.

INSTALLED_MODE=''
# The containers of that mode, a name on each line. The present ones include the held ones that no compose file has any more.
INSTALLED_CONTAINERS='' PRESENT_CONTAINERS=''
# By the name of an installed container: its unit.
declare -A UNIT_OF=()

# `main` takes this snapshot. The steps that install or remove files, enable units or change the hold renew it.
read_installed() {
    local name
    read_installed_jobs
    read_installed_processes
    read_hold
    read_installed_mode
    read_installed_containers
    PRESENT_CONTAINERS=$INSTALLED_CONTAINERS
    for name in $ON_HOLD; do
        if is_process "$name" || has_line "$INSTALLED_JOBS" "$name" || [ -n "${UNIT_OF[$name]-}" ]; then continue; fi
        PRESENT_CONTAINERS+=$name$'\n'
    done
}

read_installed_mode() {
    for INSTALLED_MODE in managed static; do
        if [ -e "$ROOT$UNITS/rancher-gen-$INSTALLED_MODE.target" ] && unit_is_enabled "rancher-gen-$INSTALLED_MODE.target"; then return; fi
    done
    INSTALLED_MODE=''
}

read_installed_containers() {
    local unit name
    INSTALLED_CONTAINERS='' UNIT_OF=()
    find_units_of_stacks "$UNITS/rancher-gen-$INSTALLED_MODE.target"
    for unit in $STACK_UNITS; do
        find_compose_file "$unit" || continue
        find_defined container "$COMPOSE_FILE"
        INSTALLED_CONTAINERS+=$DEFINED
        for name in $DEFINED; do UNIT_OF[$name]=$unit; done
    done
}

is_installed() { has_node_record || [ -n "$INSTALLED_MODE" ]; }

exists_here() { # SERVICE
    is_process "$1" || { can_ask_docker && docker_has container "$1"; }
}

# Sets SERVERS to the services that have to run now.
find_servers() { # NAMES in this folder
    local name
    SERVERS=''
    for name; do
        if ! is_held "$name" && [ ! -e "$HERE/systemd/rancher-gen-job@$name.service" ]; then SERVERS+=" $name"; fi
    done
}

# Sets SERVERS to the installed processes and containers that have to run now.
find_installed_servers() {
    local name
    SERVERS=''
    for name in $INSTALLED_PROCESSES $PRESENT_CONTAINERS; do
        if has_line "$INSTALLED_JOBS" "$name" && is_process "$name"; then continue; fi
        if is_on_hold "$name" && ! exists_here "$name"; then continue; fi
        SERVERS+=" $name"
    done
}

is_enabled() {
    [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ] || unit_is_enabled "rancher-gen-$MODE.target"
}

choose_mode() {
    if [ -z "$MODE" ]; then
        MODE=$INSTALLED_MODE
        case " $MODES " in *" $MODE "*) ;; *) MODE=${MODES%% *} ;; esac
    fi
    case " $MODES " in
    *" $MODE "*) ;;
    *) die "$NODE has no mode $MODE; it has: $MODES" ;;
    esac
    read_stacks
}

# Set once this run has found an address of its node.
IS_RIGHT_HOST=''

right_host() {
    local address remedy='--any-host skips this check'
    right_environment
    if [ -n "$ANY_HOST$IS_RIGHT_HOST" ]; then return; fi
    for address in ${MACHINE_ADDRESS:-$ADDRESSES}; do
        if [ -n "$(ip -o addr show to "$address")" ]; then IS_RIGHT_HOST=yes && return; fi
    done
    # The programs that call this script have no such option.
    if [ -n "$WITH_RESULT" ]; then remedy="check \`address\` and \`ssh\` of the host in the topology file"; fi
    die "this host is not $NODE: it has none of its addresses (${MACHINE_ADDRESS:-$ADDRESSES}); $remedy"
}

# Prints the unit that restarts a container in place of Docker.
supervisor_of() { # CONTAINER, with its FACT
    if [[ ${FACT[policy]} == no && -n ${UNIT_OF[$1]-} ]] && supervises "${UNIT_OF[$1]}"; then echo "${UNIT_OF[$1]}"; fi
}
