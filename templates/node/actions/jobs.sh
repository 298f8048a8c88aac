# --- install.sh --job and --run --------------------------------------------------------------------------------------
# Owns the order of a job's run.

# Runs a job of this folder if it is due, and installs nothing else.
job_all() { # JOB
    local job node service
    if ! live; then die "--job is for the running host, without --root"; fi
    [ "$(job_field "$1" 3)" = once ] || die "$NODE has no job $1 without a schedule"
    if job_is_running "$1" && [ -z "$DRY" ]; then
        announce_wait "the job $1, which is still running" "$(job_remedy "$1")"
        while job_is_running "$1"; do sleep 1; done
    fi
    if ! is_due "$1"; then say "$NODE: this version of the job $1 has succeeded already" && return; fi
    if [ -n "$DRY" ]; then say "$NODE: run the job $1" && return; fi
    is_installed || die "the job $1 needs an installed node. Run $HERE/install.sh --hold first"
    read -r _ job node < <(open_waits | awk -v name="$1" '$1 == name') && die "$(awaits "$1" "$job" "$node")"
    prepare
    refuse_old_data "$1"
    refuse_lost_data "$1"
    if service=$(data_missing_for "$1"); then die "the job $1 cannot run: $(why_held_back "$service")"; fi
    if takes_over_now; then die "the job $1 cannot run before the take-over. Run $HERE/install.sh --hold first"; fi
    say "$NODE: job $1"
    open_for_new_containers
    await_servers "$1"
    # Otherwise guard.sh would refuse the folders that --leave has given up.
    forget_former_identities
    install_job "$1"
    borrow_tag "$1"
    start_job "$1"
}

run_now() { # JOB
    if ! live; then die "--run is for the running host, without --root"; fi
    right_environment
    has_line "$INSTALLED_JOBS" "$1" || die "the job $1 is not installed on $NODE"
    if [ -n "$DRY" ]; then say "$NODE: run the job $1" && return; fi
    if job_is_running "$1"; then say "  note: $1 is running already, so this waits for that run"; fi
    # A long run must not hold up an installation.
    exec 8>&-
    start_job "$1"
}
