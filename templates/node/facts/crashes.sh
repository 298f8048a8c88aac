# --- services that crash again and again ----------------------------------------------------------------------------
# Owns the rule for a service that runs between its crashes, and the report of recent restarts.

# After so many seconds without a crash, any service counts as healthy again.
SETTLED=120
# `rancher-gen status` shows a restart for so many seconds.
RECENT=86400
# A restart is a problem for so many seconds, so that at least one round of the watcher sees it.
JUST_NOW=75

# Prints for how many seconds a service has to run: twice as long as its previous run.
settling_time() { # RESTARTS PREVIOUS_SECONDS|''
    local previous=$2
    # Without a history, only the count tells a habit from an accident.
    if [ -z "$previous" ] && [ "$1" -ge 3 ]; then previous=$SETTLED; fi
    if [ "$1" -lt 2 ] || [ -z "$previous" ] || [ "$previous" -gt "$CRASH_MEMORY" ]; then echo 0 && return; fi
    echo "$((2 * previous < SETTLED ? 2 * previous : SETTLED))"
}

# Succeeds if a service has run long enough since its last crash. COMMAND prints the length of the previous run.
outlasts_crashes() { # RESTARTS START COMMAND...
    local seconds
    if [ "$1" -lt 2 ] || is_older "$2" "$SETTLED"; then return 0; fi
    seconds=$(settling_time "$1" "$("${@:3}")")
    if is_older "$2" "$seconds"; then return 0; fi
    # Up to the comma, the reason changes only with the next crash.
    WHY="it keeps crashing: after $1 restarts, it has to run for $seconds s"
    return 1
}

container_outlasts_crashes() { # CONTAINER, with its FACT
    local unit=''
    if [[ ${FACT[policy]} == no && -n ${UNIT_OF[$1]-} ]] && ! is_older "${FACT[started]}" "$SETTLED"; then unit=$(supervisor_of "$1"); fi
    if [ -n "$unit" ]; then
        outlasts_crashes "$(restarts_of_unit "$unit")" "${FACT[started]}" previous_run_of_unit "$unit"
    else
        outlasts_crashes "${FACT[restarts]}" "${FACT[started]}" previous_run_of_container "${FACT[id]}"
    fi
}

is_settling() { [[ $1 == 'it keeps crashing'* ]]; } # REASON

# Reports how often each service was restarted after a crash, if the last time is recent.
report_crashes() {
    local name unit count started
    for name in $INSTALLED_PROCESSES $INSTALLED_CONTAINERS; do
        if is_process "$name"; then
            unit=$(process_setting "$ETC" "$name" unit)
        elif [ -n "${FACTS[$name]-}" ] && facts_of "$name"; then
            unit=$(supervisor_of "$name") count=${FACT[restarts]} started=${FACT[started]}
        else
            continue
        fi
        if [ -n "$unit" ]; then count=$(restarts_of_unit "$unit"); fi
        if [ "$count" = 0 ]; then continue; fi
        if [ -n "$unit" ]; then started=$(property "$unit" InactiveExitTimestamp); fi
        is_older "$started" "$RECENT" || report_item crashes "[\"$name\",$count]"
        is_older "$started" "$JUST_NOW" || service_problem "$name" 'it was restarted after a crash'
    done
}
