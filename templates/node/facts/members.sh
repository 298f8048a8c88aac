# --- the members of a host process -----------------------------------------------------------------------------------
# Owns the calls of its product's scripts, and the list of members that this node sees.

# Sets MEMBER_SCRIPT. A machine can have none installed yet, so this folder comes first.
find_member_script() { # PROCESS list|add|promote|remove|switch|take-lead
    local folder
    for folder in "$HERE" "$ETC"; do
        read_file "$folder/processes/$1/members/$2"
        if [ -n "$FILE_TEXT" ]; then MEMBER_SCRIPT=$FILE_TEXT && return; fi
    done
    return 1
}

run_member_script() { # PROCESS SCRIPT SECONDS [MEMBER ADDRESS]
    find_member_script "$1" "$2" || { echo "the product of $1 has no script \`$2\`" >&2 && return 1; }
    find_process_setting "$ETC" "$1" unit
    # The watcher's settings have no address, and an empty one would shift the columns of the list.
    run_beside_process "$PROCESS_SETTING" "$3" "$MEMBER_SCRIPT" "${4:-$NODE}" "${5:-${ADDRESSES:--}}"
}

# Prints ROLE NAME ADDRESS NUMBER for each member, or nothing if another member knows them. It fails without an answer.
list_members() { run_member_script "$1" list 15 2>/dev/null; } # PROCESS

report_member_state() {
    local name folder
    report_member_key
    if [ -d /var/lib/postgresql ] && folder=$(newest_postgresql_folder); then report_string postgresql-folder "$folder"; fi
    for name in $INSTALLED_PROCESSES; do
        if has_applied "$name" healthy; then report_text once-healthy "$name"; fi
    done
}
