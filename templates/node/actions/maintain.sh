# --- maintenance of the installed version ---------------------------------------------------------------------------
# Owns the updates of the system, the reboot, and restarts on request.

# The topology names the version of Docker, and the rendered files depend on it. Source: apt_preferences(5).
apt_preferences() {
    local of_docker='Package: docker-ce docker-ce-cli docker.io docker-cli'
    cat /etc/apt/preferences 2>/dev/null
    if [ -z "$COMPOSE" ]; then return; fi
    printf '\n%s\nPin: version /%s/\nPin-Priority: %s\n' "$of_docker" "^([0-9]+:)?${ENGINE//./[.]}([^0-9]|\$)" 500 "$of_docker" . 1
}

upgrade_packages() {
    if ! command -v apt-get >/dev/null 2>&1; then
        "$(command -v dnf || echo yum)" -y upgrade ${COMPOSE:+'--exclude=docker-ce*'}
        return
    fi
    apt_preferences >"$HERE.preferences"
    # An interrupted run leaves packages unconfigured. A new kernel is a new package.
    DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a && apt_get -q update -o APT::Update::Error-Mode=any &&
        apt_get -q upgrade --with-new-pkgs -o Dpkg::Options::=--force-confold -o "Dir::Etc::Preferences=$HERE.preferences"
}

upgrade_system() {
    local told
    progress upgrade
    say "  install the updates of the system"
    if ! waiting_for 'the package manager' '' change_quietly upgrade_packages </dev/null; then
        tail -n 12 <<<"$told" | sed 's/^/    /' >&2
        die "the updates cannot be installed, so this node was not rebooted. Check its disk, and whether it reaches its package repositories"
    fi
    change rm -f "$HERE.preferences"
    report_reboot_need
}

poll_job_end() { while job_is_running "$1"; do sleep 1; done; } # JOB

wait_for_running_jobs() {
    local name
    for name in $INSTALLED_JOBS; do waiting_for "the job $name to end" "$(job_remedy "$name")" poll_job_end "$name"; done
}

wait_for_installed() {
    waiting_for 'the end of the boot' '' poll_boot
    find_installed_servers
    # shellcheck disable=SC2086
    wait_until_healthy $SERVERS
}

# Containers that a unit supervises stop and start together.
restart_in_turn() { # NAMES of containers and processes
    local name unit restarted=''
    for name; do
        if is_process "$name"; then
            hand_over_lead "$name"
            progress restart "$name"
            run systemctl restart --no-block "$(process_setting "$ETC" "$name" unit)"
        else
            has_line "$PRESENT_CONTAINERS" "$name" || die "$name is not installed here"
            facts_of "$name" || die "the container $name does not exist. To create it: $(command_to_install_again)"
            unit=$(supervisor_of "$name")
            remember_addresses
            if [ -z "$unit" ]; then
                progress restart "$name"
                run docker restart "$name"
            elif ! has_line "$restarted" "$unit"; then
                control restart "$unit"
                restarted+=$'\n'$unit
            fi
        fi
        wait_until_healthy "$name"
        if has_stand_in "$name"; then end_stand_in "$name"; fi
    done
    forget_addresses
}

maintain() { # WORK
    local names
    if ! live || [ -n "$DRY" ]; then die "--maintain is for the running host, without --root and --dry-run"; fi
    right_host
    # An updated package restarts its service.
    # shellcheck disable=SC2086
    if [[ $1 == upgrade || $1 == reboot=* ]]; then hand_over_lead $INSTALLED_PROCESSES; fi
    case $1 in
    due) mark_reboot_due ;;
    jobs) wait_for_running_jobs ;;
    upgrade) upgrade_system ;;
    reboot=[1-9] | reboot=[1-9][0-9]) reboot_after "${1#*=}" ;;
    rebooting) is_rebooting || die "systemd has refused the reboot. To see why, run there: journalctl -e; systemd-inhibit --list" ;;
    look) report_health || true ;;
    wait) wait_for_installed ;;
    restart=?*) IFS=, read -ra names <<<"${1#*=}" && restart_in_turn "${names[@]}" ;; # never empty
    *) usage ;;
    esac
}
