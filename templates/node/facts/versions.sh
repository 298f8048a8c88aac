# --- the versions of host processes ---------------------------------------------------------------------------------
# Owns their report, for the products of which some versions lose data. `rancher-gen deploy` judges them.

# The version is empty if this node cannot tell, as before it has fetched any package lists.
report_versions() {
    local name program package unit path text state
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" version-of
        if [ -z "$PROCESS_SETTING" ]; then continue; fi
        IFS=$TAB read -r program package <<<"$PROCESS_SETTING"
        unit=$(process_setting "$HERE" "$name" unit)
        if path=$(started_program "$unit" "$program"); then
            text=$(timeout 60 "$path" --version 2>/dev/null </dev/null) || text=''
            if unit_is_active "$unit"; then state=running; else state=installed; fi
        elif [ "$package" != - ]; then
            text=$(LC_ALL=C apt-cache policy "$package" 2>/dev/null | sed -n 's/^ *Candidate: //p') || text=''
            state=offered
        else
            continue
        fi
        report_row versions "$name" "$(first_version "$text")" "$state"
    done
}
