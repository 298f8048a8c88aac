# --- the phases of an installation ----------------------------------------------------------------------------------
# Owns the steps of each phase. `install_all` has the order of the phases, and these variables:
#
#   firewall   set if the rules of the firewall change
#   names      the containers that this folder starts
#   before     their ids and start times from before the change

refuse_wrong_data() {
    refuse_old_data
    refuse_lost_data
    refuse_unfinished_restores
}

# Marks the node with its environment, and tells what will change. Sets `firewall`.
announce_installation() {
    record_environment
    if [ -n "$DIFF" ]; then show_differences; fi
    if live; then
        tell_ufw
        tell_new_sandboxes
        tell_large_mtu
        announce_mode_change
    fi
    if firewall_changes; then firewall=yes; fi
    if [ -n "$firewall" ] || waits_for_confirmation; then report firewall true && report changed true; fi
}

# Loads new rules that need a confirmation, and succeeds if the run ends here. A dry run goes on, to show the rest.
stops_for_confirmation() {
    if [ -n "$firewall" ] && [ -n "$WAY_BACK" ]; then
        if [ "$ACTION" = confirm ] && [ -z "$DRY" ]; then
            die "the firewall of this folder is not loaded, so it cannot be confirmed. Run $HERE/install.sh first"
        fi
        install_files firewall
        load_firewall
        if [ -z "$DRY" ]; then
            keep_folder first
            remind "$WAY_BACK"
            return 0
        fi
        say "$NODE: after install.sh --confirm"
    elif waits_for_confirmation && [ -n "$WAY_BACK" ] && [ -z "$DRY" ]; then
        remind
        return 0
    fi
    return 1
}

# A reboot starts the services of the installed files. So holds and claims come before the files, and fences go after them.
update_files() {
    before_files_change
    if live; then record_data; fi
    # A deployment records the machine at its end, when a copy has its own secrets and backups.
    if live && [ -z "$HOLDER$DRY" ] && ! has_history; then record_machine; fi
    if changed || takes_over_now || secrets_change || [ -n "$firewall" ] || ! is_enabled; then
        install_the_rest
    else
        STILL=yes
    fi
    after_files_changed
    remove_fences
}

# With --root, nothing starts.
finish_image() {
    enable_processes
    mark_finished
    if [ -n "$STILL" ]; then say "$NODE: nothing to do"; else say "$NODE: done"; fi
    still_to_do
}

# Sets `names` and `before`.
# shellcheck disable=SC2086
note_state_before_change() {
    keep_record
    # Its repair can have been among the files.
    if [ -n "$COMPOSE" ] && ! engine_answers; then start_engine; fi
    names=$STARTED_CONTAINERS
    # A deployment has read them with the builds. Only a change of units or a take-over has touched them since.
    if [ -z "${FACTS[*]-}" ] || reloads_units || takes_over_now; then look_at $names; fi
    find_starts $names
    before=$STARTS
    expect_replacements
}

provide_for_services() {
    remember_addresses
    set_sysctls
    apply_limits_of_containerd
    start_time_service
    start_automatic_updates
    create_folders
    give_volumes
    install_certificates
    prepare_acme
    start_alerts
    use_pinned_builds
}

change_services() {
    if [ -z "$STILL" ]; then progress services && say "$NODE: $KIND" && forget_running_builds; fi
    settle_successors
    leave_former_second_ports
    # shellcheck disable=SC2086
    if [ -z "$DRY" ]; then
        correct_listed_states $names
        remove_unstartable_containers $names
    fi
    change_containers
    change_processes late
    enable_processes
    if [ -z "$STILL" ]; then report changed true; fi
}

# It ends the run if a service does not become healthy.
await_services() {
    local told refused_login=''
    finish_unless_replacing
    forget_stopped_users
    remove_secret_files
    # Its clients need the password to become healthy. If the server itself fails, its log is the better explanation.
    finish_database_passwords || refused_login=$told
    restart_broken
    # shellcheck disable=SC2086
    wait_until_healthy $PROCESSES $names
    if [ -n "$refused_login" ] && refuses database-password; then die "$refused_login"$'\n''To go on in spite of this, add: --accept database-password'; fi
    # The unit that has replaced the last container can need a moment to end.
    mark_finished
}

settle_healthy_version() {
    local after
    forget_addresses
    end_stand_ins
    follow_sites
    prune_names
    forget_former_connections
    remove_old_assets
    finish_kubernetes
    record_identities
    keep_running_builds
    check_pinned_builds
    record_running_builds
    if [ -n "$HOLDER" ]; then change_lock create_file 022 "$HERE.installed"; fi
    remember_running_containers
    forget_cut_transfer
    # shellcheck disable=SC2086
    find_starts $names
    after=$STARTS
    if [[ -z $STILL && -n $COMPOSE ]] && ! keeps_networks; then remove_network ${NETWORKS[@]+"${NETWORKS[@]%% *}"}; fi
    find_outdated
    # Do not mark this version as healthy while containers still use the old files.
    if [ -z "$OUTDATED$AWAITING$HELD" ]; then keep_folder healthy; fi
    announce_end "$before" "$after"
    record_restarts
}

announce_end() { # STARTS from before and after the change
    local line started=''
    while read -r line; do has_line "$1" "$line" || started+=${started:+ }${line%% *}; done <<<"$2"
    if [ -n "$started" ]; then
        report changed true
        say "$NODE: done. Containers that were started: $started"
    elif [ -n "$STILL" ]; then
        say "$NODE: nothing to do"
    else
        say "$NODE: done"
    fi
}

# A process can fail long after its start, when it first writes to a folder that has become read-only.
tell_new_sandboxes() {
    local name unit
    if [ -n "$HOLDER" ] && [ -z "$DRY" ]; then return; fi
    for name in $PROCESSES; do
        if ! is_process "$name" || ! find_process_setting "$HERE" "$name" unit; then continue; fi
        unit=$PROCESS_SETTING
        if has_sandbox "$HERE/systemd/$unit" && ! has_sandbox "$UNITS/$unit"; then
            say "  note: $name gets a sandbox: /etc and /usr become read-only except for its \`data\`, and its /tmp is private. \`privileged: true\` prevents that"
        fi
    done
}

has_sandbox() { grep -qsx ProtectSystem=full "$1" "$1".d/*.conf; } # UNIT-FILE

# Containers write json-file logs by default. On a host whose Docker sends logs elsewhere, that can be unwanted.
tell_log_driver() {
    local driver
    # A deployment shows this with the plan that first brings such containers.
    if [ -n "$HOLDER" ] && { [ -z "$DRY" ] || logs_to_files "$ETC"; }; then return; fi
    engine_answers || return 0
    driver=$(docker_setting LoggingDriver)
    case $driver in '' | json-file) return ;; esac
    if logs_to_files "$HERE"; then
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
    progress units
    say "$NODE: units"
    if live; then
        if reloads_units; then run systemctl daemon-reload; fi
        if [ -z "$WAY_BACK" ] && firewall_changes; then load_firewall; fi
    fi
    enable_units
    record_node
    record_format
}

still_to_do() {
    local path
    jobs_to_do
    acme_to_do
    if [ -n "$AWAITING" ]; then
        has_restarts || report next '"quorum"'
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
        print_firewall_notice
    else
        find_absent_files
        sort <<<"$ABSENT_FILES" | while IFS= read -r path; do
            if [ -n "$path" ]; then say "  still to do: put $path there before this node starts"; fi
        done
    fi
}

prepare() {
    if live; then right_host; fi
    choose_mode
    plan
    report_differences
    units_are_whole
    refuse_assumed_container_firewall
    check_container_firewall
    if check_neighbours; then
        # Only now is it known whether a take-over has containers to stop.
        refuse_assumed_container_firewall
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
