# --- install.sh without an action, and the actions that do a part of it ---------------------------------------------
# Owns the order of the phases of an installation, and of the actions that do a part of it.

install_node() { refuse_missing_disk_of_docker && install_all; }

# The phases are in changes/phases.sh, and share these variables.
install_all() {
    local firewall='' names before
    # Jobs come first, because a service must not get its new version before its job has succeeded.
    run_due_jobs
    # The proxies have left these containers a moment ago. Their last requests end during the next steps.
    close_replaced_containers
    # Whatever can refuse comes before the first change of a file or a service.
    prepare
    require_mesh
    hold_waiting
    refuse_wrong_data
    # A version that fails with its first clients is never installed.
    confirm_stand_ins
    announce_installation
    # Nothing else changes before somebody has seen that the new rules let them in.
    if stops_for_confirmation; then return 0; fi
    # Before the units are enabled, so that old and new containers never start together after a reboot.
    take_over
    update_files
    if ! live; then
        finish_image
        return
    fi
    # Only the state from before the change tells which containers were replaced.
    if [ -z "$DRY" ]; then note_state_before_change; fi
    # A service needs its folders, certificates and images at its start.
    provide_for_services
    change_services
    if [ -n "$DRY" ]; then return; fi
    await_services
    # Stand-ins, old assets and the earlier folder are needed until the new version is healthy.
    settle_healthy_version
    still_to_do
}

confirm_all() {
    if ! live; then die "--confirm is for the running host, without --root"; fi
    if waits_for_confirmation; then
        recall_options
        say "$NODE: firewall"
        progress confirm-firewall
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
    progress load-firewall
    run bash "$HERE/iptables/firewall.sh" open
}

restart_all() {
    local name names
    right_host
    choose_mode
    plan
    HELD=$ON_HOLD
    leave_out_held
    if changed; then die "this folder is not installed yet. Run $HERE/install.sh first"; fi
    find_outdated
    names=$OUTDATED
    if [ -z "$names" ]; then say "$NODE: nothing to do"; fi
    for name in $names; do
        remember_addresses
        progress restart "$name"
        run docker restart "$name"
        if [ -n "$DRY" ]; then continue; fi
        wait_until_healthy "$name"
        report changed true
        say "$NODE: $name was restarted and is healthy"
    done
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    wait_until_healthy $PROCESSES $STARTED_CONTAINERS
    forget_addresses
    end_stand_ins
    forget_former_connections
    if [ -z "$HELD" ]; then keep_folder healthy; fi
    find_outdated
    record_restarts
}

# After a failed deployment, a healthy container would read untested files at its next start.
restore_files() { # NAMES with commas
    local name path healthy lines=() staged=() broken=''
    was_healthy || return 0
    choose_mode
    find_outdated
    for name in ${1//,/ }; do
        if [[ " $OUTDATED " != *" $name "* ]]; then
            if is_well "$name"; then continue; fi
            broken+=" $name"
        fi
        while IFS=$TAB read -r _ _ path; do
            healthy=$(kept_file "$path")
            if [ ! -e "$healthy" ] || [ ! -e "$ETC/$path" ] || cmp -s "$healthy" "$ETC/$path"; then continue; fi
            staged+=("$healthy$TAB$ETC/$path") lines+=("$(digest "$healthy")  $ETC/$path")
        done < <(grep -sF "${TAB}files/$name/" "$HERE/installer/files.list")
    done
    if [ -z "${staged[*]-}" ]; then return; fi
    read_list
    write_list "${LIST_LINES[@]}" "${lines[@]}" # never empty
    stage_all "${staged[@]}"                    # never empty
    put_staged "${staged[@]}"                   # never empty
    for name in $broken; do attempt docker restart "$name"; done
    report changed true
}

# Without a deployment, this node runs its own jobs first. Each part is a subshell, because it makes a plan of its own.
run_due_jobs() {
    local name job node
    if [ -n "$BEFORE_JOBS" ] || ! live || [ ! -e "$HERE/installer/job.sh" ]; then return; fi
    if [ -z "$FOLDER_JOBS" ] && [ ! -s "$HERE/installer/waits.list" ]; then return; fi
    if [ -n "$DRY" ]; then
        if [ -n "$JOB_OPTION" ]; then return; fi
        for name in $(due_jobs); do say "$NODE: run the job $name" && report_text due-jobs "$name"; done
        return
    fi
    right_host
    record_successes_elsewhere
    if [ -n "$JOB_OPTION" ]; then return; fi
    # A new service can wait. An installed one would keep its old version, and this run would still succeed.
    while read -r name job node; do
        if [ "$node" != "$NODE" ] && exists_here "$name"; then die "nothing was changed: $(awaits "$name" "$job" "$node")"; fi
    done < <(open_waits)
    for job in $(due_jobs); do
        if open_waits | cut -d' ' -f1 | grep -qxF -- "$job" || data_missing_for "$job" >/dev/null; then continue; fi
        if ! servers_are_well "$job"; then
            (trap 'rm -rf "$FILLED_FILES"' EXIT && BEFORE_JOBS=yes install_all) || exit 1
            if waits_for_confirmation; then exit 0; fi
            read_installed
        fi
        (trap 'rm -rf "$FILLED_FILES"' EXIT && job_all "$job") || exit 1
        read_installed
    done
}

servers_are_well() { # JOB
    local name
    is_installed || return 1
    # The servers have to move to the networks of the job first.
    if [ -e "$HERE/iptables/traffic.list" ]; then [ -e "$ETC/iptables/traffic.list" ]; else [ ! -e "$ETC/iptables/traffic.list" ]; fi || return 1
    # The installation can be the repair of Docker.
    if [ -n "$COMPOSE" ] && ! engine_answers; then return 1; fi
    # Before a take-over, an old container can have the name of a server.
    [ -z "$TAKES_OVER" ] || (choose_mode && check_neighbours && ! takes_over_now) >/dev/null 2>&1 || return 1
    for name in $(job_field "$1" 4); do is_well "$name" || return 1; done
}

pull_all() {
    prepare
    report_builds
}

revert_firewall() { if waits_for_confirmation; then run bash "$FIREWALL" way-back && report changed true; fi; }
