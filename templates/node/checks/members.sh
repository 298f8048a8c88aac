# --- the roles of members --------------------------------------------------------------------------------------------
# Owns their report, and the problems that the leader sees.

check_members() {
    local name rows role member address number
    for name in $INSTALLED_PROCESSES; do
        find_member_script "$name" list || continue
        # The watcher asks each minute, and only a leader can have a problem.
        [ -n "$WITH_RESULT" ] || find_member_script "$name" switch || continue
        if ! rows=$(list_members "$name"); then undecided replica "$name" && continue; fi
        while read -r role member address number; do
            [[ $number =~ ^[0-9]+$ ]] || continue
            report_row members "$name" "$role" "$member" "$address" "$number"
            if [ "$role" = leader ] && [ "$ACTION" != inspect ]; then
                check_synchronous_replica "$name" "$rows"
                check_failover "$name" "$number"
            fi
        done <<<"$rows"
    done
}

check_synchronous_replica() { # PROCESS ROWS
    find_process_setting "$ETC" "$1" without-replica
    if [[ -z $PROCESS_SETTING || $'\n'$2 == *$'\nsynchronous '* ]]; then return; fi
    problem replica "$1" "$1 has no synchronous replica, so $PROCESS_SETTING"
    advise_on replica "$1" 'To see why' "$(operator_command logs "$1")" looks
}

check_failover() { # PROCESS, TIME of its promotion
    local now cause=${FAULT_OF_PREDECESSOR:+, because the disk of $PREDECESSOR $FAULT_OF_PREDECESSOR}
    # A leader that starts again is promoted too.
    [[ $PREDECESSOR != "$NODE" && $2 -gt $(time_of_last_switch) ]] || return 0
    printf -v now '%(%s)T' -1
    past_event "$((now - $2))" failover "$1" "$1 has failed over to $NODE at $(date -ud "@$2" '+%F %T') UTC$cause" \
        'To see why' "$(operator_command logs "$1")" looks
}
