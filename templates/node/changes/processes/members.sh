# --- changes of the members of a host process ------------------------------------------------------------------------
# Owns the switch before a planned stop, and the steps of a member that joins or leaves.
#
# The node switches over right before it stops a member, because the leader can have changed since the plan was made.

# etcd refuses a change for some seconds after the last one, and a promotion until the learner has caught up.
poll_member_script() { # PROCESS SCRIPT [MEMBER ADDRESS]: sets `told` of the caller
    local until=$((SECONDS + 90))
    until change_quietly run_member_script "$1" "$2" 600 "${@:3}"; do
        [ "$SECONDS" -lt "$until" ] || return 1
        pause 1
    done
}

change_member() { # PROCESS add|promote|remove MEMBER ADDRESS
    local told
    waiting_for "$1 to $2 $3" '' poll_member_script "$@" || die "$1 cannot $2 the member $3: $(tail -n 3 <<<"$told" | without_secrets)"
    if [ "$2" = add ]; then report_string join-variables "$(grep -E '^[A-Za-z_0-9]+=' <<<"$told")"; fi
}

# The stop can be the repair of a member that does not answer, so a failed switch does not prevent it.
hand_over_lead() { # PROCESSES
    local name told
    if [ -n "$DRY" ] || ! live; then return; fi
    for name; do
        if ! is_process "$name" || ! find_member_script "$name" switch || [[ $(list_members "$name") != *'leader '* ]]; then continue; fi
        if ! waiting_for "$name to switch over" '' poll_member_script "$name" switch; then
            say "  note: $name could not switch over, so it fails over when it stops: $(tail -n 1 <<<"$told" | without_secrets)"
        elif [ -n "$told" ]; then
            say "  note: $name has switched over: ${told##*$'\n'}"
        fi
    done
}

take_lead() { # PROCESS
    local told
    waiting_for "$1 to take the lead" '' poll_member_script "$1" take-lead || die "$1 cannot take the lead on $NODE: $told"
}

stop_member() { # PROCESS
    is_process "$1" || return 0
    hand_over_lead "$1"
    progress stop "$1"
    run systemctl stop "$(process_setting "$ETC" "$1" unit)"
}

# With the data of a former membership, the server would not join again. The folder itself stays, because it can be a mount point.
set_member_data_aside() { # PROCESS
    local folder path aside
    stop_member "$1"
    while IFS= read -r folder; do
        aside=$folder/before-join-$(date +%Y-%m-%d-%H%M%S)
        for path in "$folder"/*; do
            if [[ -e $path && $path != "$folder"/before-join-* ]]; then run mkdir -p "$aside" && run mv "$path" "$aside/"; fi
        done
        if [ -d "$aside" ]; then say "  note: the earlier data of $1 is in $aside, until you remove it"; fi
    done < <(process_setting "$HERE" "$1" data)
}
