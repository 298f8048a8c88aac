# --- the stops before a restore or an upgrade ---------------------------------------------------------------------------
# Owns the stop of the clients and of the writers, and the last dump of a database whose version changes.

# A client that waits for a migration is removed, because the units start a held container that exists, also at boot.
stop_clients() { # NAMES
    local name
    pause_jobs
    for name; do
        exists_here "$name" || continue
        if is_process "$name"; then
            control_users stop "$(process_setting "$ETC" "$name" unit)"
        elif has_line "$(wait_list | cut -f1)" "$name"; then
            # shellcheck disable=SC2086
            write_hold "$name" $ON_HOLD
            read_installed
            remove_container "$name"
        else
            control_users stop "$name"
        fi
    done
}

# After a failed restore, the other jobs stay paused, because they can use the data. It reports what does not run.
resume_backups() { # NAMES of containers and processes
    local name
    for name in $(paused_jobs); do
        if [[ $name =~ ^(check-)?backup-(.+) && -d $ETC/backups/${BASH_REMATCH[2]} ]] && change systemctl start "rancher-gen-job@$name.timer"; then
            forget_paused_job "$name"
        else
            report_text paused "$name"
        fi
    done
    for name; do
        if is_process "$name"; then
            unit_is_active "$(process_setting "$ETC" "$name" unit)" || report_text stopped "$name"
        elif ! facts_of "$name" || [ "${FACT[running]}" != true ]; then
            report_text stopped "$name"
        fi
    done
}

# From here until the next installation, nothing starts the writers of a folder, also at boot.
stop_writers() { # FOLDER|VOLUME
    local path users
    { path=$(path_of "$1") && users=$(users_of "$path"); } || exit 1
    fence "$1"
    # shellcheck disable=SC2046
    if [ -n "$users" ]; then control_users stop $(users_of "$path"); fi
}

make_last_dump() { # SERVICE
    local told
    # The new server is installed, and is empty until it has loaded this dump.
    if awaits_last_dump "$ETC" "$1"; then return; fi
    if is_process "$1"; then forget_last_dump "$1"; else stop_for_last_dump "$1"; fi
    call_backup "the last dump of $1" freeze "$1" </dev/null || die "$told"$'\n'"The data of $1 was not changed"
    record_target_format "$1" "$(backup_setting "$HERE" "$1" FORMAT)"
}

# Succeeds if the last dump of a service has yet to be loaded into the host process that a folder describes.
awaits_last_dump() { # FOLDER SERVICE
    local format
    format=$(backup_setting "$1" "$2" FORMAT 2>/dev/null)
    [ -n "$format" ] && has_target_format "$2" "$format" && has_line "$(unfinished_restores)" "$2"
}

stop_for_last_dump() { # SERVICE
    local folder
    [ "$(backup_setting "$ETC" "$1" METHOD 2>/dev/null)" = dump ] || die "the installed version of $1 has no \`backup\` with a dump, and it was not stopped"
    # A service that could start since its last dump can have later writes.
    if ! compgen -G "$UNITS/*.d/$FENCE" >/dev/null || exists_here "$1"; then forget_last_dump "$1"; fi
    with_installed_clients remember_addresses
    while IFS= read -r folder; do stop_writers "$folder" </dev/null; done < <(backup_setting "$ETC" "$1" FOLDERS)
}

# The last dump has all writes only as long as the service cannot start. So this comes before the fences go.
end_upgrades() {
    local service
    has_backup_records || return 0
    # A killed backup.sh has left its server on the data.
    for service in $(services_with scratch/on-real-data); do
        attempt docker stop -t 900 "rancher-gen-scratch.$service"
        attempt docker rm -f "rancher-gen-scratch.$service"
        forget_scratch "$service"
    done
    for service in $(services_with final); do
        if awaits_last_dump "$HERE" "$service"; then continue; fi
        if [ "$(chosen_backup "$service")" = upgrade ]; then end_restore "$service"; fi
        forget_last_dump "$service"
    done
}
