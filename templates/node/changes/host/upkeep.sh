# --- automatic updates and the time service --------------------------------------------------------------------------
# Owns their start. Their packages are installed by now, except in a dry run.

start_automatic_updates() {
    local unit
    wants_automatic_updates || return 0
    # The service delays a shutdown until a running update has ended.
    for unit in apt-daily.timer apt-daily-upgrade.timer unattended-upgrades.service; do
        if unit_is_masked "$unit" || { unit_is_enabled "$unit" && unit_is_active "$unit"; }; then continue; fi
        mark_changed
        run systemctl enable "$unit"
        run systemctl start "$unit"
    done
}

start_time_service() {
    local told
    lacks_time_service || has_stopped_time_service || return 0
    mark_changed
    try_to_run timedatectl set-ntp true || say "  note: the clock is not synchronised, because $told"
}
