# --- the targets of HAProxy ------------------------------------------------------------------------------------------
# Owns their drain and their return.

# Stops new clients from reaching a node. A listener keeps its last healthy target.
drain_node() { # ADDRESS SECONDS
    local targets target drained=()
    targets=$(haproxy_targets)
    if [ -z "$targets" ]; then say "  note: HAProxy does not answer at $HAPROXY_SOCKET, so no target is drained" && return; fi
    mapfile -t drained < <(drained_targets "$1")
    while read -r target; do
        if has_other_target "$target" "$targets"; then
            drained+=("$target")
        elif ! is_fallback "$target"; then
            say "${target##*/} keeps its clients on port $(cut -d: -f2 <<<"${target%/*}"), because no other healthy node could take them"
        fi
    done < <(awk -v address="$1" '$2 == address && $3 == "in" { print $1 }' <<<"$targets")
    if [ -z "${drained[*]-}" ] || [ -n "$DRY" ]; then return; fi
    # The record comes first, so that no target is out without one.
    record_drain "$1" "$2" "${drained[@]}" # never empty
    if [ -n "$HOLDER" ]; then undrain_after_deployment "$1" </dev/null >/dev/null 2>&1 4>&- 5>&- 7>&- 8>&- & fi
    for target in "${drained[@]}"; do # never empty
        is_fallback "$target" || { progress drain && say "  draining $target"; }
        set_target "$target" drain || die "HAProxy did not drain $target"
    done
    report changed true
}

wait_for_sessions() { waiting_for "the open sessions of $1 to end, for $2 s at most" '' poll_sessions "$@"; } # ADDRESS SECONDS

poll_sessions() { # ADDRESS SECONDS
    local sessions until=$((SECONDS + $2))
    while sessions=$(count_sessions "$1") && [ "$sessions" -gt 0 ]; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, $1 still has open sessions: $sessions" && return; fi
        sleep 0.2
    done
    while has_old_processes "$2"; do
        if [ "$SECONDS" -ge "$until" ]; then say "  note: after $2 s, clients from before a reload of HAProxy can still reach $1" && return; fi
        sleep 0.2
    done
}

# A reload of HAProxy forgets all drains, and marks all targets as down. This fails while a target has to stay, because no other
# one has passed its check yet.
drain_again() { # ADDRESS
    local targets target stays=''
    targets=$(haproxy_targets)
    for target in $(drained_targets "$1"); do
        if [[ $'\n'$targets != *$'\n'"$target "* ]]; then continue; fi
        if has_other_target "$target" "$targets"; then set_target "$target" drain; else stays=yes; fi
    done
    [ -z "$stays" ]
}

# HAProxy and one of its targets can change in the same installation. Then the target has to be out before it stops.
keep_drains() { # PROCESS ID before a reload or restart
    local address until=$((SECONDS + 10))
    while [[ $(draining_process) =~ ^($1|)$ ]] && [ "$SECONDS" -lt "$until" ]; do sleep 0.05; done
    for address in $(drained_addresses); do
        until with_drains_locked drain_again "$address" || [ "$SECONDS" -ge "$until" ]; do sleep 0.1; done
    done
    for address in $(drained_addresses); do
        if is_drained "$address"; then wait_for_sessions "$address" "$(seconds_of_drain "$address")"; fi
    done
}

# Runs in the background. It keeps the target out during the deployment, and returns it if the deployment fails or loses its connection.
undrain_after_deployment() { # ADDRESS
    local process drained_process=''
    trap '' HUP
    while [ "$(holder_of_drain "$1")" = "$HOLDER" ]; do
        if ! read_lock || [ "$LOCK_HOLDER" != "$HOLDER" ]; then undrain_nodes 0 "$1" && return; fi
        pause 1
        process=$(haproxy_process)
        if [ "$process" != "$drained_process" ] && with_drains_locked drain_again "$1"; then drained_process=$process; fi
    done
}

# Returns the targets that this script has drained, and waits until they pass their health check. Targets that an administrator
# has drained stay out. A reload of HAProxy can remove targets.
undrain_nodes() { # SECONDS ADDRESSES
    local address targets returned=''
    for address in "${@:2}"; do
        if ! is_drained "$address" || [ -n "$DRY" ]; then continue; fi
        targets=$(haproxy_targets | cut -d' ' -f1 | grep -xF -- "$(drained_targets "$address")")
        with_drains_locked return_targets "$address" "$targets"
        report changed true
        returned+=$targets$'\n'
    done
    if [ -z "$returned" ]; then return; fi
    waiting_for "${*:2} to pass the health checks of HAProxy, for $1 s at most" '' poll_targets "$returned" "$1"
}

return_targets() { # ADDRESS TARGETS
    local target
    for target in $2; do set_target "$target" ready || die "HAProxy did not take $target back"; done
    forget_drain "$1"
}

poll_targets() { # TARGETS SECONDS
    local target waiting until=$((SECONDS + $2))
    while waiting=$(haproxy_targets | awk '$3 == "out" { print $1 }' | grep -xF -- "$1") && [ "$SECONDS" -lt "$until" ]; do
        sleep 0.2
    done
    for target in $(printf '%s\n' "$waiting" | sed 's|:busy/|/|' | sort -u); do
        say "$target does not pass its health check"
        report_text failing-listeners "${target%/*}"
    done
}
