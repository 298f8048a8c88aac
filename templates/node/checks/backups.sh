# --- the age of backups ----------------------------------------------------------------------------------------------
# Owns the check of the times that backup.sh has recorded.

lacks_backup() { # SERVICE TEXT
    problem backup "$1" "$2"
    advise_on backup "$1" 'To make a backup now' "$(operator_command run "backup-$1")" repairs
}

check_backups() {
    local path service repository overdue proven count AGE
    for path in "$ETC"/backups/*/backup.conf; do
        [ -e "$path" ] || continue
        service=${path%/*} service=${service##*/}
        repository=$(backup_setting "$ETC" "$service" REPOSITORY) overdue=$(backup_setting "$ETC" "$service" OVERDUE)
        backup_age "$service" proven "$repository"
        proven=${AGE/#-*/null}
        if ! backup_age "$service" last "$repository"; then
            if is_older "@$(stat -c %Y "$path")" "$overdue"; then lacks_backup "$service" "$service has never had a backup"; fi
        elif [ "$AGE" -lt 0 ]; then
            lacks_backup "$service" "the clock has jumped, so the age of the last backup of $service is unknown. Its date is $((-AGE / 3600)) hours ahead"
            AGE=0
        elif [ "$AGE" -gt "$overdue" ]; then
            lacks_backup "$service" "the last backup of $service is $((AGE / 3600)) hours old"
        fi
        if has_vanished_backups "$service" && count=$(count_of_vanished "$service" "$repository"); then
            problem vanished "$service" "$count of the backups of $service have vanished from the storage. If that was on purpose, run on $NODE: $ETC/backup.sh forget $service"
        fi
        if has_later_backups "$service"; then
            broken_promise data "backup-$service" "$service has backups that are later than its data, as after a reset to a snapshot. It gets no further ones" \
                'If your file names this server, keep those backups, and go on with the current data' "$(command_to_install_again)" repairs
        fi
        report_item backup-ages "[\"$service\",{\"last\":$AGE,\"proven\":$proven}]"
    done
    for service in $(unfinished_restores); do problem restore "$service" "a restore of $service has not finished"; done
    for service in $(services_with_copy); do
        problem database-copy "$service" "a copy of a backup of $service takes room. To remove it, run on $NODE: $(program_of_copy "$service") remove-copy $service"
    done
}
