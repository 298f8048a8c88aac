# --- stand-ins: containers of the new version that serve while the regular ones are replaced -------------------------
# Owns their containers, and the switch of new connections to them.
#
# An open connection keeps its translation. The rules end with the stand-in or with a reboot, so clients then reach the regular container.

remove_switch_with() { # CONTAINER ID
    trap '' HUP
    wait_for_end_of "$2"
    remove_switch "$1/$2"
}

poll_connections() { # CONTAINER SECONDS
    local count until=$((SECONDS + $2))
    look_at "$1"
    facts_of "$1" || return 0
    while count=$(count_connections "/proc/${FACT[pid]}/net/tcp"{,6}) && [ "$count" -gt 0 ]; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, $1 still has open connections: $count" && return; fi
        sleep 0.2
    done
}

wait_for_connections() { waiting_for "the open requests of $1 to end, for $2 s at most" '' poll_connections "$@"; } # CONTAINER SECONDS

end_stand_in() { # CONTAINER
    local seconds told
    say "  remove the stand-in of $1"
    if [ -n "$DRY" ]; then return; fi
    if switch_rules "$1/" >/dev/null; then
        change remove_switch "$1/" || die "the clients of $1 cannot be led back from its stand-in. See: iptables -t nat -S"
        wait_for_connections "$STAND_IN$1" "$(stand_in_setting "$1" drain)"
    fi
    if docker_has container "$STAND_IN$1"; then
        seconds=$(stand_in_setting "$1" stop)
        waiting_for "the stand-in of $1 to stop" '' change_quietly docker stop -t "${seconds:-10}" "$STAND_IN$1"
        change_quietly docker rm -f "$STAND_IN$1" || die "the stand-in of $1 cannot be removed: $told"
    fi
    forget_stand_in "$1"
}

# Comes after the regular containers have passed their health checks.
end_stand_ins() {
    local name
    find_stand_ins
    for name in $WITH_STAND_INS; do is_held "$name" || end_stand_in "$name"; done
}

# shellcheck disable=SC2086
create_stand_in() { run_with_secrets create_twin "$(folder_of_stand_in "$1")" -d $COMPOSE -p "$(project_of "stand-in_$1")"; } # CONTAINER

# It has the checks of this folder. No later check comes before its first client, so it also has to run for some seconds.
stand_in_is_well() { ETC=$HERE HOLDER='' RANCHER_GEN_SECRETS=$(folder_of_stand_in "$1")/secrets.env is_well "$STAND_IN$1" && [ "${FACT[running]}" = true ]; } # CONTAINER

poll_stand_in() { # CONTAINER
    local until=$((SECONDS + PATIENCE))
    until stand_in_is_well "$1"; do
        if [ "${FACT[running]}" != true ] || [ "$SECONDS" -ge "$until" ]; then return 1; fi
        sleep 0.5
    done
}

give_up_stand_in() { # CONTAINER REASON
    local lines
    if lines=$(container_log "$STAND_IN$1") && [ -n "$lines" ]; then
        echo "install.sh: the last lines of the new $1:" >&2
        printf %s "$lines" | without_secrets | sed 's/^/    /' >&2
    fi
    end_stand_in "$1"
    die "the new version of $1 $2. The old container was not changed, and has all clients"
}

start_stand_in() { # CONTAINER
    local told
    if ! live || [[ $1 == */* || ! -e $HERE/stand-ins/$1/settings ]]; then die "--stand-in needs the running host, and a container with \`update: start-first\`"; fi
    prepare
    refuse_old_data "$1"
    refuse_lost_data "$1"
    [ -z "$(anonymous_volumes "$1")" ] || die "a stand-in would lack the anonymous volume of $1"
    if has_stand_in "$1"; then
        if switch_rules "$1/" >/dev/null && ! is_well "$1"; then say "  note: $1 is not healthy, so its earlier stand-in stays" && return; fi
        end_stand_in "$1"
    fi
    say "  start a stand-in for $1"
    if [ -n "$DRY" ]; then return; fi
    create_folders
    give_volumes "$1"
    add_assets stand-in "$1"
    change copy_stand_in_files "$1" || { end_stand_in "$1" && cannot_write "$(folder_of_stand_in "$1")"; }
    change_quietly create_stand_in "$1" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)"
    look_at "$STAND_IN$1"
    [ -z "$(anonymous_volumes "$STAND_IN$1")" ] ||
        give_up_stand_in "$1" "has an anonymous volume, which would go with the stand-in. Name it in \`volumes\`, or write \`update: stop-first\`"
    WHY=''
    waiting_for "the new $1 to become healthy" '' poll_stand_in "$1" || give_up_stand_in "$1" "is not healthy: $WHY"
    say "  lead the clients of $1 to its stand-in"
    (exec </dev/null >/dev/null 2>&1 4>&- 5>&- 7>&- 8>&- && change remove_switch_with "$1" "${FACT[id]}") &
    change add_switch "$1" < <(stand_in_setting "$1" port) || give_up_stand_in "$1" 'cannot get its ports'
    wait_for_connections "$1" "$(stand_in_setting "$1" drain)"
    unless_busy stand_in_is_well "$1" || give_up_stand_in "$1" "has failed with its first clients: $WHY"
    report changed true
    say "$NODE: the stand-in serves until an installation has replaced $1"
}
