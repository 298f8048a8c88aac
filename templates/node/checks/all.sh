# --- the list of checks ----------------------------------------------------------------------------------------------
# Owns their order. `deploy`, `status` and the alerts all read their problems.

# Each check calls `problem`. So do the reports of health, crashes, jobs, stand-ins and certificates.
CHECKS='check_promises check_backups check_disks check_maintenance check_proxy_certificates check_watcher'

check_promises() {
    # An inspection compares the firewall with the new rules anyway, and the memory does not affect its plan.
    if [ "$ACTION" != inspect ]; then
        check_firewall
        check_memory
    fi
    check_docker_rules
    check_data
    check_builds
    check_timers
}

run_checks() {
    local check
    if is_installed; then for check in $CHECKS; do "$check"; done; fi
}
