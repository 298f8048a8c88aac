# --- what can be asked for ----------------------------------------------------------------------------------------
# Owns the order of the steps of an installation, and of the actions that do a part of it.

prepare() {
    if live; then right_host; fi
    choose_mode
    plan
    report_differences
    units_are_whole
    if check_neighbours; then
        check_ports
        needed
        provide_assets
        return
    fi
    check_ports
    # This installs or starts Docker.
    needed
    if ! check_neighbours && [ -n "$TAKES_OVER" ]; then
        [ -n "$DRY" ] || die "Docker does not answer, so the containers of $TAKES_OVER cannot be taken over. To start it: systemctl start docker"
        say "  note: Docker does not answer, so it is unknown which containers of $TAKES_OVER the take-over stops"
    fi
    provide_assets
}

install_all() {
    local name names before after new firewall=''
    run_due_jobs
    prepare
    hold_waiting
    refuse_old_data
    refuse_lost_data
    refuse_unfinished_restores
    if live && [ -n "$ENVIRONMENT" ]; then write_private "$STATE/environment" "$ENVIRONMENT"; fi
    if [ -n "$DIFF" ]; then show_differences; fi
    if live; then
        tell_ufw
        announce_mode_change
    fi
    if firewall_changes; then firewall=yes; fi
    if [ -n "$firewall" ] || waits_for_confirmation; then report firewall true && report changed true; fi
    if [ -n "$firewall" ] && [ -n "$WAY_BACK" ]; then
        if [ "$ACTION" = confirm ] && [ -z "$DRY" ]; then
            die "the firewall of this folder is not loaded, so it cannot be confirmed. Run $HERE/install.sh first"
        fi
        # Nothing else changes before somebody has seen that the new rules let them in.
        install_files firewall
        load_firewall
        if [ -z "$DRY" ]; then
            keep_folder first
            remind "$WAY_BACK"
            return
        fi
        say "$NODE: after install.sh --confirm"
    elif waits_for_confirmation && [ -n "$WAY_BACK" ] && [ -z "$DRY" ]; then
        remind
        return
    fi
    # Before the units are enabled, so that old and new containers never start together after a reboot.
    take_over
    before_files_change
    if live; then record_data; fi
    if changed || takes_over_now || secrets_change || [ -n "$firewall" ] || ! is_enabled; then
        install_the_rest
    else
        STILL=yes
    fi
    after_files_changed
    remove_fences
    if ! live; then
        enable_processes
        change rm -f "$UNFINISHED"
        if [ -n "$STILL" ]; then say "$NODE: nothing to do"; else say "$NODE: done"; fi
        still_to_do
        return
    fi
    if [ -z "$DRY" ]; then
        keep_record
        names=$(started_containers)
        # A deployment has read them with the builds. Only a change of units or a take-over has touched them since.
        # shellcheck disable=SC2086
        if [ -z "${FACTS[*]-}" ] || reloads_units || takes_over_now; then look_at $names; fi
        # shellcheck disable=SC2086
        before=$(snapshot $names)
        expect_replacements
    fi
    remember_addresses
    set_sysctls
    create_folders
    give_volumes
    install_certificates
    prepare_acme
    start_alerts
    use_pinned_builds
    if [ -z "$STILL" ]; then say "$NODE: $KIND"; fi
    # shellcheck disable=SC2086
    if [ -z "$DRY" ]; then correct_listed_states $names; fi
    change_containers
    change_processes late
    enable_processes
    if [ -z "$STILL" ]; then report changed true; fi
    if [ -n "$DRY" ]; then return; fi
    finish_unless_replacing
    change rm -f "$STOPPED"
    remove_secret_files
    restart_broken
    # shellcheck disable=SC2086
    wait_until_healthy $PROCESSES $names
    # The unit that has replaced the last container can need a moment to end.
    change rm -f "$UNFINISHED"
    forget_addresses
    end_stand_ins
    remove_old_assets
    finish_kubernetes
    record_identities
    keep_running_builds
    check_pinned_builds
    # shellcheck disable=SC2086
    after=$(snapshot $names)
    if [[ -z $STILL && -n $COMPOSE ]] && ! keeps_networks; then remove_network ${NETWORKS[@]+"${NETWORKS[@]%% *}"}; fi
    # Do not mark this version as healthy while containers still use the old files.
    if [ -z "$(waiting_for_restart)$AWAITING$HELD" ]; then keep_folder healthy; fi
    new=''
    while read -r name; do has_line "$before" "$name" || new+=${new:+ }${name%% *}; done <<<"$after"
    if [ -n "$new" ]; then
        report changed true
        say "$NODE: done. Containers that were started: $new"
    elif [ -n "$STILL" ]; then
        say "$NODE: nothing to do"
    else
        say "$NODE: done"
    fi
    record_restarts
    still_to_do
}

is_enabled() {
    [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ] || unit_is_enabled "rancher-gen-$MODE.target"
}

# Containers write json-file logs by default. On a host whose Docker sends logs elsewhere, that can be unwanted.
tell_log_driver() {
    local driver
    # A deployment shows this with the plan that first brings such containers.
    if [ -n "$HOLDER" ] && { [ -z "$DRY" ] || grep -qs 'driver: "json-file"' "$ETC"/compose*.yaml; }; then return; fi
    driver=$(docker info -f '{{.LoggingDriver}}' 2>/dev/null)
    case $driver in '' | json-file) return ;; esac
    if grep -qs 'driver: "json-file"' "$HERE"/compose*.yaml; then
        say "  note: Docker sends logs to $driver here, and these containers write files instead. To keep $driver, write \`logging: {}\` at the top of the topology file"
    fi
}

# Files, units and, where nobody has to confirm it, the firewall.
install_the_rest() {
    local target
    retire_processes
    for target in ${DROP[@]+"${DROP[@]}"}; do
        case $target in
        "$UNITS"/*/* | "$UNITS"/rancher-gen-run@*) ;;
        "$UNITS"/*) has_original "$target" || retire "${target##*/}" ;;
        "$FIREWALL") if live; then run bash "$FIREWALL" stop; fi ;;
        esac
    done
    install_files
    install_secrets
    if live && has_engine; then tell_log_driver; fi
    say "$NODE: units"
    if live; then
        if reloads_units; then run systemctl daemon-reload; fi
        if [ -z "$WAY_BACK" ] && firewall_changes; then load_firewall; fi
    fi
    enable_units
    record
}

still_to_do() {
    local path
    jobs_to_do
    acme_to_do
    if [ -n "$AWAITING" ]; then
        [ -s "$STATE/restart" ] || report next '"quorum"'
        echo "  still to do: install the other members of the quorum, then run this again. Not healthy yet:$AWAITING"
    fi
    if ! live && grep -Eqs "^(secret|variable|template)$TAB" "$HERE"/processes/*/settings; then
        say "  still to do: run install.sh on the started node, to give the host processes their secrets"
    fi
    if [[ "${PUT[*]-} " == *"$TAB$DAEMON "* ]]; then
        if live; then
            say "  still to do: systemctl restart docker, which reads $DAEMON and restarts the containers"
        else
            say "  still to do: see that the image has Docker 28.2 or later, because earlier ones do not start with $DAEMON"
        fi
    fi
    if live; then
        # The firewall can be open for an update, or unconfirmed.
        if [ -s "$STATE/firewall/notice" ]; then cat "$STATE/firewall/notice"; fi
    else
        absent_files | while IFS= read -r path; do say "  still to do: put $path there before this node starts"; done
    fi
}

confirm_all() {
    if ! live; then die "--confirm is for the running host, without --root"; fi
    if waits_for_confirmation; then
        recall_options
        say "$NODE: firewall"
        say "  firewall.sh confirm"
        # It refuses a firewall that was taken back.
        change bash "$FIREWALL" confirm >/dev/null 2>&1 ||
            die "too late: the earlier firewall is loaded again. Nothing else was changed. Run $HERE/install.sh again, and confirm in time"
    fi
    install_all
}

# The firewall of an installed node allows this folder's connections too, before this folder is installed.
open_all() {
    if [ ! -e "$FIREWALL" ] || [ ! -e "$HERE/iptables/firewall.sh" ]; then
        say "$NODE: no firewall is installed here, so nothing has to be opened"
        return
    fi
    right_host
    plan
    if ! firewall_changes; then say "$NODE: the firewall has these rules already" && return; fi
    run bash "$HERE/iptables/firewall.sh" open
}

restart_all() {
    local name names
    right_host
    choose_mode
    plan
    HELD=$(on_hold)
    leave_out_held
    if changed; then die "this folder is not installed yet. Run $HERE/install.sh first"; fi
    names=$(waiting_for_restart)
    if [ -z "$names" ]; then say "$NODE: nothing to do"; fi
    for name in $names; do
        remember_addresses
        run docker restart "$name"
        if [ -n "$DRY" ]; then continue; fi
        wait_until_healthy "$name"
        report changed true
        say "$NODE: $name was restarted and is healthy"
    done
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    wait_until_healthy $PROCESSES $(started_containers)
    forget_addresses
    end_stand_ins
    if [ -z "$HELD" ]; then keep_folder healthy; fi
    record_restarts
}

health_all() {
    if ! live; then die "--health is for the running host, without --root"; fi
    report_kubernetes
    if ! is_installed; then
        say "$NODE: nothing is installed here"
        exit 3
    fi
    report installed true
    report_health || exit 1
    say "$NODE: all $KIND are healthy"
}

inspect_all() {
    local name
    report_targets
    report_active
    report_reboot_need
    report_acme
    report_state
    report_empty_data
    install_all
    report_new_secrets
    report_kubernetes
    # Nothing but the firewall changes before the confirmation.
    if [ -n "$INTERRUPTED" ] && ! waits_for_confirmation; then report interrupted true; fi
    # shellcheck disable=SC2046,SC2086
    report wanted "$(json_list $(servers_among $PROCESSES) $(started_containers))"
    if [ -z "$STILL" ]; then report_details; fi
    if [ -d "$ETC/files" ] && has_engine && ! docker_is_stopped; then
        for name in $(waiting_for_restart); do report_text outdated "$name"; done
    fi
}
