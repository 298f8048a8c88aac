# --- install.sh --drain, --undrain and --follow ----------------------------------------------------------------------
# Owns the check of their operands.

# shellcheck disable=SC2086 # addresses
drain_option() { # ADDRESS,ADDRESS SECONDS
    local address until
    if ! live || [[ ! ",$*" =~ ^(,[0-9]+(\.[0-9]+){3})+\ (0|[1-9][0-9]*)$ ]]; then usage; fi
    if [ "$ACTION" = undrain ]; then
        undrain_nodes "$2" ${1//,/ }
        return
    fi
    for address in ${1//,/ }; do drain_node "$address" "$2"; done
    if [ -n "$DRY" ]; then return; fi
    # The sessions of all targets end at the same time.
    until=$((SECONDS + $2))
    for address in ${1//,/ }; do
        if is_drained "$address"; then wait_for_sessions "$address" "$((until > SECONDS ? until - SECONDS : 0))"; fi
    done
}

# shellcheck disable=SC2086 # switches
follow_option() { # ADDRESS:OLD-PORT:NEW-PORT, with commas between them. Without any, it only waits for the end of a reload
    if ! live || [[ -n $1 && ! ",$1" =~ ^(,[0-9]+(\.[0-9]+){3}(:[0-9]+){2})+$ ]]; then usage; fi
    if [ -z "$DRY" ]; then follow_switches ${1//,/ }; fi
}
