# --- the list of checks ----------------------------------------------------------------------------------------------
# Owns their order. `deploy`, `status` and the alerts all read their problems.

# Generated from problems.txt: the function, and `deploy` if an inspection runs it too. Each function calls `problem`.
CHECKS=(
    'check_machine status'
    'check_firewall status'
    'check_traffic status'
    'check_mesh status'
    'check_memory status'
    'check_docker_rules deploy'
    'check_data deploy'
    'check_builds deploy'
    'check_timers deploy'
    'check_database deploy'
    'check_members deploy'
    'check_backups status'
    'check_disks status'
    'check_proxy_certificates status'
    'check_pending_restart status'
    'check_maintenance status'
    'check_upkeep status'
    'check_watcher status'
)

run_checks() {
    local row
    is_installed || return 0
    for row in "${CHECKS[@]}"; do # never empty
        if [[ $ACTION != inspect || $row == *' deploy' ]]; then "${row% *}"; fi
    done
}
