# --- restores --------------------------------------------------------------------------------------------------------
# Owns the report of restores, and of the age of the oldest backup.

report_aside() { # SERVICE
    local file path image
    file=$(aside_to_undo "$1")
    [ -e "$file" ] || return 0
    while IFS=$TAB read -r _ path image; do
        if [[ $path == /* && -d $path ]]; then report_row set-aside "$path" "$image"; fi
    done <"$file"
}

report_restores() {
    local service
    if ! has_backup_records; then return; fi
    for service in $(unfinished_restores); do report_text restoring "$service"; done
    for service in $(services_with aside && services_with aside.next); do report_text undoable "$service"; done
    for service in $(services_with chosen); do report_row unfinished-choices "$service" "$(chosen_backup "$service")"; done
}

# Reports the installed `keep`, and the age of the oldest backup if that is recorded.
report_retention() {
    local path service repository fields AGE
    for path in "$ETC"/backups/*/backup.conf; do
        [ -e "$path" ] || continue
        service=${path%/*} service=${service##*/}
        repository=$(backup_setting "$ETC" "$service" REPOSITORY)
        fields="\"service\":\"$service\",\"days\":$(backup_setting "$ETC" "$service" KEEP_DAYS)"
        if backup_age "$service" last "$repository"; then fields+=',"has-backups":true'; fi
        is_known_to_be_current "$service" || fields+=',"can-be-behind":true'
        if has_later_backups "$service"; then fields+=',"is-behind":true'; fi
        backup_age "$service" oldest "$repository"
        report_item retention "{$fields,\"oldest\":${AGE/#-*/null}}"
    done
}
