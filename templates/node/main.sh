# --- the start -------------------------------------------------------------------------------------------------------
# Owns the order of a run.

main() { # ARGUMENTS
    export LC_ALL=C
    umask 022
    # Bash before 5.1 writes each `<<<` to a file. In memory, that also works on a full disk. Other programs do not inherit it.
    TMPDIR=${TMPDIR:-/run}
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    # The run can end inside a command whose output is redirected, so `on_exit` needs copies. No background process may keep them.
    exec 4>&1 5>&2
    trap on_exit EXIT
    read_options "$@"
    read_settings
    if live; then respect_lock; fi
    if live && [ -z "$DRY" ]; then lock_installer; fi
    # The lock is in memory, and a deployment has to release it whatever the records are.
    if [[ $ACTION != *lock ]]; then migrate_records; fi
    note_interruption
    if [[ $ACTION != *lock && $ACTION != follow ]]; then read_installed; fi
    if [ -n "${EARLIER_ACTION[*]-}" ]; then dispatch_action "${EARLIER_ACTION[@]}" || exit; fi # never empty
    dispatch_action "$ACTION" ${OPERANDS[@]+"${OPERANDS[@]}"}
}

dispatch_action() { # ACTION OPERANDS
    local ACTION=$1 function
    read -r _ function _ <<<"${ACTIONS[$ACTION]}"
    "$function" "${@:2}"
}

on_exit() {
    if [ -n "${FILLED_FILES-}" ]; then rm -rf "$FILLED_FILES"; fi
    if [ -n "$PREVIEW_FOLDER" ]; then rm -rf "$PREVIEW_FOLDER"; fi
    if [ -n "${UNFINISHED_ONE_OFF-}" ]; then rm -rf "$UNFINISHED_ONE_OFF"; fi
    if has_doubts && [ -e /dev/fd/5 ]; then exec >&4 2>&5; fi
    if explain_doubt install.sh; then report_string error "$DOUBT"; fi
    if [ -n "$WITH_RESULT" ]; then print_result; fi
    if [ -n "${DOUBT-}" ]; then exit 1; fi
}

# Performs a quick action, and ends the run. With Kubernetes, each action needs the later parts.
end_if_quick() { # ARGUMENTS
    local argument has_quick_option=''
    if [ -e "$HERE/kubernetes.conf" ] || [ -e "$ETC/kubernetes.conf" ]; then return; fi
    for argument; do
        if [[ $argument =~ ^--([a-z-]+)$ && ${ACTIONS[${BASH_REMATCH[1]}]-} == *quick ]]; then has_quick_option=yes; fi
    done
    # The last action counts, and an operand can look like one.
    if [ -n "$has_quick_option" ] && (read_options "$@" && [[ ${ACTIONS[$ACTION]} == *quick ]]) 2>/dev/null; then
        main "$@"
        exit
    fi
}
