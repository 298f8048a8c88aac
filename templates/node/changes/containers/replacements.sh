# --- containers that are replaced in the background -----------------------------------------------------------------
# Owns the list of containers that this run has yet to replace. Their health says nothing about the new version.
#
# A container that waits for the health check of another one is replaced by a separate unit, after `systemctl reload` has ended.

# By the name of such a container: that unit, and the id of the container before the change.
declare -A REPLACED_BY=() EARLIER_ID=()
# The units that are still at work.
REPLACING=''

# Runs before the containers change.
expect_replacements() {
    local stack unit name
    for stack in $STARTED_STACKS; do
        unit=$(waiting_unit_of "rancher-gen-$stack.service")
        if [ ! -e "$HERE/systemd/$unit" ]; then continue; fi
        REPLACING+=" $unit"
        for name in $(waiting_containers "$stack"); do
            if facts_of "$name"; then REPLACED_BY[$name]=$unit EARLIER_ID[$name]=${FACT[id]}; fi
        done
    done
}

# Call it before `look_at`, so that no container changes in between. The installation is finished with the last unit.
look_at_replacements() {
    local unit busy=''
    if [ -z "$REPLACING" ]; then return; fi
    for unit in $REPLACING; do
        if unit_is_busy "$unit"; then busy+=" $unit"; fi
    done
    REPLACING=$busy
    finish_unless_replacing
}

finish_unless_replacing() { [ -n "$REPLACING" ] || mark_finished; }

# Succeeds if a container is still the one from before this run, and can yet be replaced. It sets WHY.
awaits_replacement() { # NAME
    [[ -n ${REPLACED_BY[$1]-} && "$REPLACING " == *" ${REPLACED_BY[$1]} "* ]] || return 1
    if facts_of "$1" && [ "${FACT[id]}" != "${EARLIER_ID[$1]}" ]; then return 1; fi
    WHY="it waits for its turn in ${REPLACED_BY[$1]}"
}

# Prints the seconds that the containers of those units may need to stop.
replacement_patience() {
    local unit seconds most=0
    for unit in $REPLACING; do
        find_setting TimeoutStopSec "rancher-gen-${unit#*@}"
        seconds=${SETTING%$'\n'}
        if [ "${seconds:-0}" -gt "$most" ]; then most=$seconds; fi
    done
    echo "$most"
}
