# --- the wait for healthy services -----------------------------------------------------------------------------------
# Owns its rounds, and the explanation of a failure.

# The seconds after which a new quorum is taken to wait for members on other nodes.
QUORUM_PATIENCE=10
# The seconds after which a service that ends again and again has failed.
CRASH_PATIENCE=12
# The members of a new quorum that wait for members on other nodes.
AWAITING=''

# Succeeds if a service has ended, and each other one has too or waits to be created or replaced.
only_crashes() { # NAME: REASON for each service that is not healthy
    local line
    for line; do
        case $line in *': it ended'* | *': it was not '* | *': it waits for its turn'*) ;; *) return 1 ;; esac
    done
    [[ $* == *': it ended'* ]]
}

# The next four functions are the steps of a round of `wait_until_healthy`, and work on its variables.

# Sets `good` to the number of healthy services, and `bad` to NAME: REASON for each one that is still awaited.
check_round() {
    local name
    bad=() good=0 AWAITING=''
    for name in $names; do
        # Checks take CPU time from the services that start. So a healthy one is checked again only at the end.
        if [ -n "${passed[$name]-}" ]; then good=$((good + 1)) && continue; fi
        WHY=${reasons[$name]-}
        if ! awaits_replacement "$name" && looked_well "$name"; then
            good=$((good + 1)) passed[$name]=$round
            if is_process "$name"; then record_applied "$name" healthy once; fi
        elif [ "$((SECONDS - begin))" -ge "$QUORUM_PATIENCE" ] && awaits_quorum "$name"; then
            AWAITING+=" $name"
        else
            note_unhealthy "$name"
        fi
    done
}

note_unhealthy() { # NAME, with its WHY
    bad+=("$1: $WHY") reasons[$1]=$WHY
    if [ "$((SECONDS - begin))" -gt "$STEADY" ] && [ -z "${announced["$1: $WHY"]-}" ]; then
        announce_wait "$1: $WHY"
        announced["$1: $WHY"]=yes
    fi
    # It gets the time that it needs, unless it crashes again.
    if is_settling "$WHY"; then
        if [ "${settling[$1]:=${WHY%%,*}}" = "${WHY%%,*}" ]; then since=$SECONDS; else patience=0; fi
    fi
}

# Succeeds if the services that passed in earlier rounds are still healthy.
are_still_well() {
    local name
    for name in "${!passed[@]}"; do
        if [ "${passed[$name]}" = "$round" ] || { WHY='' && looked_well "$name"; }; then continue; fi
        bad+=("$name: $WHY") passed[$name]='' reasons[$name]=$WHY
    done
    [ -z "${bad[*]-}" ]
}

is_worth_waiting() {
    if [ "$good" -gt "$best" ]; then best=$good since=$SECONDS; fi
    # In a new cluster or after a reboot, a service can crash until its server on another node runs. Only a deployment is easy to repeat.
    if [[ -z $HOLDER || $ACTION == maintain ]] || ! was_healthy || ! only_crashes "${bad[@]}"; then crashing=$SECONDS; fi # never empty
    if [ "$((SECONDS - crashing))" -ge "$CRASH_PATIENCE" ]; then
        echo "install.sh: a service has kept crashing for $CRASH_PATIENCE s" >&2
        return 1
    fi
    [ "$((SECONDS - since))" -lt "$patience" ]
}

# Waits for all containers. It gives up when nothing has improved for PATIENCE seconds, and earlier after crashes.
wait_until_healthy() { # CONTAINERS
    local name names bad good best=-1 since=$SECONDS begin=$SECONDS crashing=$SECONDS round patience
    local -A announced=() reasons=() passed=() settling=()
    find_servers "$@"
    names=$SERVERS patience=$PATIENCE
    if [ -n "$REPLACING" ]; then patience=$((PATIENCE + $(replacement_patience))); fi
    for ((round = 1; ; round++)); do
        look_at_replacements
        # shellcheck disable=SC2086
        if look_at $names; then
            check_round
            # A client's check can fail until it restarts, so this does not wait for a healthy node.
            restart_clients
            for name in $RESTARTED_CLIENTS; do bad+=("$name: it runs for less than $STEADY s") passed[$name]=''; done
        else
            bad=() good=0
            for name in $names; do is_process "$name" || WHY='Docker does not answer' note_unhealthy "$name"; done
        fi
        if [ -z "${bad[*]-}" ] && are_still_well; then return; fi
        is_worth_waiting || break
        if [ "$SECONDS" -le "$((begin + 1))" ]; then sleep 0.3; else sleep 1; fi
    done
    for name in "${bad[@]}"; do explain "${name%%: *}" "${name#*: }" >&2; done # never empty
    explain_blocked_connections "${bad[@]%%: *}" >&2 # never empty
    advise
}

explain() { # NAME REASON
    local unit=''
    echo "install.sh: not healthy: $1: $2"
    if is_process "$1"; then unit=$(process_setting "$ETC" "$1" unit); fi
    if [[ $2 == 'it waits for its turn in '* ]]; then unit=${2##* }; fi
    if [ -n "$unit" ]; then
        echo "  the last lines of \`journalctl -u $unit\`:"
        show_journal "$unit" -n 20
        explain_dependencies "$unit"
    else
        echo "  the last lines of \`docker logs $1\`:"
        container_log "$1" | without_secrets | sed 's/^/    /'
    fi
}

# A deployment gives its own advice.
advise() {
    if [ -n "$HOLDER" ]; then exit 1; fi
    echo "What to do:" >&2
    echo "  correct the cause, then run this again: $HERE/install.sh" >&2
    if was_healthy && ! is_kept_folder; then
        echo "  or go back to the version that was healthy last: $KEPT_INSTALLER" >&2
    fi
    if can_ask_docker && has_way_back; then echo "  or remove this installation, and start the containers that it took over: $(way_back_command)" >&2; fi
    exit 1
}
