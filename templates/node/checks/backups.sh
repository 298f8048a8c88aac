# --- the age of backups ----------------------------------------------------------------------------------------------
# Owns the check of the times that backup.sh has recorded.

check_backups() {
    local path service repository overdue proven AGE
    for path in "$ETC"/backups/*/backup.conf; do
        [ -e "$path" ] || continue
        service=${path%/*} service=${service##*/}
        repository=$(backup_setting "$ETC" "$service" REPOSITORY) overdue=$(backup_setting "$ETC" "$service" OVERDUE)
        backup_age "$service" proven "$repository"
        proven=${AGE/#-*/null}
        if ! backup_age "$service" last "$repository"; then
            if is_older "@$(stat -c %Y "$path")" "$overdue"; then problem backup "$service" "$service has never had a backup"; fi
        elif [ "$AGE" -lt 0 ]; then
            problem backup "$service" "the clock has jumped, so the age of the last backup of $service is unknown. Its date is $((-AGE / 3600)) hours ahead"
            AGE=0
        elif [ "$AGE" -gt "$overdue" ]; then
            problem backup "$service" "the last backup of $service is $((AGE / 3600)) hours old"
        fi
        report_item backup-ages "[\"$service\",{\"last\":$AGE,\"proven\":$proven}]"
    done
    for service in $(unfinished_restores); do problem restore "$service" "a restore of $service has not finished"; done
}
