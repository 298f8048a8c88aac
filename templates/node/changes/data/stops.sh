# --- the stop of the users of data -----------------------------------------------------------------------------------
# Owns the stop and the start of containers, processes and jobs around a copy.

control_users() { # start|stop NAMES
    local action=$1 name program told
    shift
    for name; do
        case $name in *.service) program=systemctl ;; *) program=docker ;; esac
        waiting_for "the users of the data to $action" '' change_quietly "$program" "$action" "$name" ||
            die "this failed: $action $name: $(printf %s "$told" | without_secrets)"
    done
}

# Any job can touch the folder, so all timers stop. Running jobs get a minute to end.
pause_jobs() {
    local name until=$((SECONDS + 60))
    # So can a container whose start has failed so far, and which no stop would reach.
    end_repeated_starts
    for name in $INSTALLED_JOBS; do
        unit_is_active "rancher-gen-job@$name.timer" || continue
        add_paused_job "$name"
        change systemctl stop "rancher-gen-job@$name.timer" || die "the timer of $name cannot be stopped"
    done
    for name in $INSTALLED_JOBS; do
        job_is_running "$name" || continue
        announce_wait "the job $name, for a minute at most" "$(job_remedy "$name")"
        while job_is_running "$name" && [ "$SECONDS" -lt "$until" ]; do sleep 1; done
        job_is_running "$name" || continue
        resume_jobs
        die "the job $name is still running, and could change the data. Wait for its end, or run on $NODE: systemctl stop $(job_unit "$name")"
    done
}

# After a complete copy, a job that leaves this node would only work on old data.
resume_jobs() { # [staying]
    local name
    if ! has_paused_jobs; then return; fi
    for name in $(paused_jobs); do
        if [ -z "${1-}" ] || [ -n "$(job_field "$name" 1)" ]; then change systemctl start "rancher-gen-job@$name.timer" >/dev/null 2>&1; fi
    done
    # The next installation starts or removes the other timers.
    if [ -z "${1-}" ] || ! paused_jobs | grep -qvxF -- "$FOLDER_JOBS"; then forget_paused_jobs; fi
}
