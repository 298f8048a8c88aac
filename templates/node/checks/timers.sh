# --- timers ----------------------------------------------------------------------------------------------------------
# Owns the check that they run.

# `check_watcher` has the timer of the alerts, and `check_job` the timers that a copy of data has paused.
check_timers() {
    local path timers=() states position name consequence command
    for path in "$UNITS"/rancher-gen-*.timer; do
        name=${path##*@}
        if [[ ! -e $path || $path == */rancher-gen-alerts.timer ]] || is_paused "${name%.timer}"; then continue; fi
        if is_paused_for_backup "${path##*/}"; then continue; fi
        timers+=("${path##*/}")
    done
    if has_automatic_updates; then timers+=(apt-daily-upgrade.timer); fi
    if [ -z "${timers[*]-}" ]; then return; fi
    read_unit_states "${timers[@]}" # never empty
    mapfile -t states <<<"$ANSWER"
    for position in "${!timers[@]}"; do
        if [[ ! ${states[position]-} =~ ^(inactive|failed)$ ]]; then continue; fi
        name=${timers[position]%.timer}
        case $name in
        rancher-gen-job@backup-*) consequence="${name#*@backup-} gets no backups" ;;
        rancher-gen-job@*) consequence="The job ${name#*@} does not run" ;;
        rancher-gen-guard@*) consequence='A lost firewall does not come back' ;;
        apt-*) consequence='No security update is installed' ;;
        *acme*) consequence='The certificates are not renewed' ;;
        *) consequence='Its checks do not run' ;;
        esac
        command="systemctl start $name.timer"
        # CentOS 7 cannot do both in one command.
        if ! unit_is_enabled "$name.timer"; then command="systemctl enable $name.timer; $command"; fi
        broken_promise timer "$name" "the timer $name is stopped. $consequence" 'To start it, run there' "$command" repairs
    done
}
