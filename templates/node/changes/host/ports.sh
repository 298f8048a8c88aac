# --- ports that other programs hold ----------------------------------------------------------------------------------
# Owns the comparison of the ports that services need with the open sockets of this host.
#
# ports.list has a line for each: the container or process, the protocol, the first and the last port, and the address.
# The address is `all` for every one, and `unknown` if the service's own settings choose it.

is_running_here() { # CONTAINER or PROCESS
    local id
    if is_process "$1"; then
        find_process_setting "$ETC" "$1" unit
        unit_is_active "$PROCESS_SETTING"
        return
    fi
    for id in ${OWN[@]+"${OWN[@]}"}; do
        if [ "${NAME_OF[$id]}/${RUNS[$id]}" = "$1/true" ]; then return 0; fi
    done
    return 1
}

# Sets `claims` of the caller to the lines of ports.list whose ports their services do not have yet.
find_new_port_claims() {
    local line name
    claims=''
    while IFS= read -r line; do
        name=${line%% *}
        if [[ " $PROCESSES " != *" $name "* ]] && ! has_line "$STARTED_CONTAINERS" "$name"; then continue; fi
        # A helper of a running service can hold its port.
        if is_kept_port "$line" && is_running_here "$name"; then continue; fi
        claims+=${claims:+$'\n'}$line
    done <"$HERE/installer/ports.list"
}

addresses_collide() { # OURS THEIRS
    case $1 in
    all) true ;;
    # A resolver on 127.0.0.53 leaves room for a server on the node's address.
    unknown) [[ $2 == all || $2 == 127.0.0.1 || " $ADDRESSES " == *" $2 "* ]] ;;
    *) [[ $2 == all || $2 == "$1" ]] ;;
    esac
}

describe_rival() { # ID
    if is_rival "$1"; then echo "$(described "$1") has it. To replace it, write \`takes-over: [$(entry_of "$1")]\` in the pool of $NODE"; fi
}

# Prints who holds a socket, and the remedy. It prints nothing if the socket is ours, or if this installation replaces its holder.
describe_holder() { # CLAIMANT PROTOCOL PORT PID|'' PROGRAM
    local groups id unit claimant_unit
    claimant_unit=$(process_setting "$HERE" "$1" unit)
    if [ -z "$4" ]; then
        # The unit of WireGuard or NFS asks the kernel to listen.
        if [ -z "$claimant_unit" ] || ! unit_is_active "$claimant_unit"; then echo 'the kernel has it. Choose another port'; fi
        return
    fi
    if [ "$4" = 1 ]; then
        if [ -n "$claimant_unit" ] && [[ $(property "$claimant_unit" TriggeredBy) == *.socket* ]]; then return; fi
        echo "systemd has it for a socket unit, which \`systemctl list-sockets\` names. Disable that unit, or choose another port"
        return
    fi
    if [[ $5 == docker* ]] && id=$(container_with_port "$2" "$3"); then
        # `find_conflicts` has judged this for a container that does not run yet.
        if [ -n "$claimant_unit" ] || is_running_here "$1"; then describe_rival "$id"; fi
        return
    fi
    # If Docker does not answer, the container can be ours.
    if [[ $5 == docker-proxy && -z ${NAME_OF[*]-} ]]; then return; fi
    groups=$(control_groups_of "$4")
    if [[ $groups =~ [0-9a-f]{64} ]] && [ -n "${NAME_OF[${BASH_REMATCH[0]}]-}" ]; then
        describe_rival "${BASH_REMATCH[0]}"
    elif [[ $groups =~ /system\.slice/([^/]*\.slice/)?([^/[:space:]]*\.service) ]]; then
        unit=${BASH_REMATCH[2]}
        is_unit_of_process "$unit" || echo "$5 (process $4 of $unit) has it. Choose another port, or disable that unit and stop it: systemctl stop $unit"
    else
        echo "$5 (process $4) has it. Choose another port, or stop that program"
    fi
}

port_conflicts() { # CLAIMS
    local sockets name protocol first last address their_address port process program holder
    sockets=$(open_sockets)
    while read -r name protocol first last address; do
        while read -r _ their_address port process program; do
            addresses_collide "$address" "$their_address" || continue
            holder=$(describe_holder "$name" "$protocol" "$port" "$process" "$program")
            if [ -n "$holder" ]; then echo "$name needs the port $port/$protocol, but $holder"; fi
        done < <(awk -v protocol="$protocol" -v first="$first" -v last="$last" '$1 == protocol && $3 >= first && $3 <= last' <<<"$sockets")
    done <<<"$1" | awk '!seen[$0]++'
}

# Comes after `check_neighbours`, which has read the containers of a node that needs Docker.
check_ports() {
    local claims conflicts line
    if ! live || [ ! -e "$HERE/installer/ports.list" ]; then return; fi
    find_new_port_claims
    if [ -z "$claims" ]; then return; fi
    if [ -z "$COMPOSE" ] && command -v docker >/dev/null 2>&1 && ! docker_is_stopped; then read_containers; fi
    conflicts=$(port_conflicts "$claims")
    if [ -z "$conflicts" ]; then return; fi
    if refuses port-in-use; then
        die "no service was changed, because ports are in use on $NODE:
  ${conflicts//$'\n'/$'\n'  }
If both programs can have the port, for example on different addresses, add --accept port-in-use"
    fi
    while IFS= read -r line; do say "  note: ${line%%. *}"; done <<<"$conflicts"
}
