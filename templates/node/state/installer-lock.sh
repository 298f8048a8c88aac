# --- the lock of the installer ---------------------------------------------------------------------------------------
# Owns the file that allows one change at a time.

LOCK=/run/rancher-gen-install.lock

announce_other_run() {
    local name process
    read_installed_jobs
    for name in $INSTALLED_JOBS; do
        if [ -e "$UNITS/rancher-gen-job@$name.timer" ] || ! job_is_running "$name"; then continue; fi
        announce_wait "the job $name, which an earlier run has started" "$(job_remedy "$name")"
        return
    done
    read -r process <"$LOCK"
    announce_wait 'another install.sh on this host' "${process:+To end it, run on $NODE: kill $process}"
}

# Descriptor 8 is the lock. Its file has the id of the process that holds it.
lock_installer() {
    exec 8>>"$LOCK" || exit 1
    if ! flock -n 8; then
        # The standard output of --send is an archive.
        if [ "$ACTION" = send ]; then announce_other_run >&2; else announce_other_run; fi
        flock 8 || die "$LOCK cannot be locked"
    fi
    echo "$$" >"$LOCK"
}
