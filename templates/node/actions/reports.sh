# --- install.sh --status, --inspect and --problems -------------------------------------------------------------------
# Owns the order of their reports.

# The dry run of an inspection needs the other containers of the host too.
# shellcheck disable=SC2086
read_state_of_containers() {
    if [ "$ACTION" = inspect ] && [ -n "$COMPOSE" ]; then read_containers_and_builds "$INSTALLED_CONTAINERS"; else look_at $INSTALLED_CONTAINERS; fi
}

report_state() {
    if ! live; then die "this action is for the running host, without --root"; fi
    docker_is_stopped || read_state_of_containers
    report_cluster_record
    report_machine
    report_mesh
    report_data
    report_lost_data
    report_restores
    report_retention
    report_member_state
    report_builds
    if ! is_installed; then return; fi
    report installed true
    # A machine from an image of --root has units and no record.
    if was_healthy || ! has_node_record; then report was-healthy true; fi
    report_history
    report_services
}

report_services() {
    report_jobs
    report_stand_ins
    report_gates
    report_health >/dev/null
}

# Reports the images that run, and when the certificates expire.
report_details() {
    local name started path
    for name in $PRESENT_CONTAINERS; do
        if ! has_looked_at "$name" && { docker_is_stopped || ! can_ask_docker; }; then break; fi
        facts_of "$name" || continue
        to_utc "${FACT[started]}"
        report_row containers "$name" "${FACT[image]}" "$UTC_TIME"
    done
    if [ "$ACTION" = status ]; then report_crashes; fi
    report_kubernetes_details
    for path in "$CERTIFICATES"/*/tls.crt; do
        [ -e "$path" ] || continue
        started=$(x509 -noout -enddate -in "$path" 2>/dev/null) || continue
        path=${path%/*}
        report_row certificates "${path##*/}" "$(date -ud "${started#*=}" +%F)"
        check_expiry "${path##*/}" "${started#*=}"
    done
}

inspect_all() {
    local name
    refuse_missing_disk_of_docker
    report_targets
    report_active
    report_reboot_need
    report_acme
    report_state
    remember_running_containers
    report_second_ports
    report_memory_for_stand_ins
    report_empty_data
    report_tunnel
    report_mesh_change
    report_versions
    report_logins
    run_checks
    install_all
    report_new_secrets
    report_kubernetes
    # Nothing but the firewall changes before the confirmation.
    if [ -n "$INTERRUPTED" ] && ! waits_for_confirmation; then report interrupted true; fi
    # shellcheck disable=SC2086
    find_servers $PROCESSES && to_json_list $SERVERS $STARTED_CONTAINERS && report wanted "$JSON"
    if [ -z "$STILL" ]; then report_details; fi
    if [ -d "$ETC/files" ] && ! docker_is_stopped && engine_answers; then
        find_outdated
        for name in $OUTDATED; do report_text outdated "$name"; done
    fi
}

# Prints `locked` during the steps of a deployment, the number, the result and the `rollback-to` of the last `deployment`,
# and the lines of `problem`, `undecided` and `advise_on`.
list_problems() {
    local deployment
    if ! live; then die "--problems is for the running host, without --root"; fi
    ACTION=status
    # shellcheck disable=SC2086
    docker_is_stopped || look_at $INSTALLED_CONTAINERS
    report_services
    report_details
    report_acme
    run_checks
    if read_lock && [ "${LOCK_STATE-}" != planning ]; then echo locked; fi
    if deployment=$(last_deployment number result rollback-to); then echo "deployment$TAB$deployment"; fi
    printf %s "$PROBLEM_LINES$ADVICE_LINES"
}

# `history` and `rollback` choose from these, and should not wait for Docker or a health check.
report_records() {
    # Without a record, only its services tell which cluster a node belongs to.
    if ! record_is_valid; then
        status_all
        return
    fi
    right_environment
    report_cluster_record
    report_machine
    report_retention
    if is_installed; then report installed true && report_history; fi
}

# Each later question could wait for minutes. The second file is on the disk of a database.
refuse_hung_disk() {
    local seconds=10
    if ! live || disks_answer "$seconds" "$ETC/guard.sh" /var/lib/postgresql/*/.rancher-gen-probe; then return; fi
    report has-hung-disk true
    die "its disk hangs: it has taken no write within $seconds s"
}

status_all() {
    # A deployment also asks former nodes, whose addresses can belong to another cluster by now.
    if [ -z "$HOLDER" ]; then right_environment; fi
    refuse_hung_disk
    report_state
    report_details
    report_installed_secrets
    report_acme
    run_checks
    report_kubernetes
}
