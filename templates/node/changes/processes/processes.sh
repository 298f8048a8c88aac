# --- host processes --------------------------------------------------------------------------------------------------
# Owns their start, restart and removal.

# Units and users come with packages, so this runs after their installation.
processes_can_start() {
    local name unit owner key value
    local -A properties
    for name in $PROCESSES; do
        while read -r owner; do
            numeric_owner "$owner" >/dev/null ||
                die "$name needs the user or group ${owner%:0}, which does not exist here. Add its package to \`packages\`, or create it, then run this again"
        done < <(
            process_setting "$HERE" "$name" user
            process_setting "$HERE" "$name" file | cut -f2
            certificate_list | awk -F"$TAB" -v name="$name" '$1 == name { print $3 }'
        )
        find_process_setting "$HERE" "$name" unit
        unit=$PROCESS_SETTING
        if ! live || is_planned "$UNITS/$unit" || is_planned "$UNITS/${unit%@*}@.service"; then continue; fi
        ask_systemd show -p LoadState -p Id -p Before "$unit"
        properties=([LoadState]='' [Id]='' [Before]='')
        while IFS='=' read -r key value; do properties[${key:-none}]=$value; done <<<"$ANSWER"
        case ${properties[LoadState]} in
        not-found) die "$name needs the unit $unit, which does not exist here. Add its package to \`packages\`, or correct \`unit\`" ;;
        masked) die "$name needs the unit $unit, which is masked. If it may run here: systemctl unmask $unit" ;;
        esac
        # systemd does not enable a unit by an alias.
        [ "${properties[Id]}" = "$unit" ] || die "$unit is an alias. In $name, write \`unit: ${properties[Id]}\`"
        # The firewall starts after these targets, and systemd breaks an ordering cycle by leaving out any of its units.
        if [[ " ${properties[Before]} " =~ \ ((sysinit|basic|network(-pre|-online)?)\.target)\  ]]; then
            die "$unit starts before ${BASH_REMATCH[1]}, so it cannot wait for the firewall: the next boot could leave out the network or the firewall. Remove $name from the topology, or start its program with \`run\`"
        fi
        if ! is_process "$name" && unit_is_active "$unit"; then
            say "  note: $unit runs already. It restarts with the settings of $name and keeps its data, which can be that of a cluster of one"
        fi
    done
}

# Stops the installed processes that this folder does not have. Their packages and their data stay.
retire_processes() { # [all]
    local name unit units=() member=''
    for name in $INSTALLED_PROCESSES; do
        find_process_setting "$ROOT$ETC" "$name" unit
        unit=$PROCESS_SETTING
        find_process_setting "$HERE" "$name" unit
        if [ -z "${1-}" ] && { is_held "$name" || [ "$unit" = "$PROCESS_SETTING" ]; }; then continue; fi
        if [ -z "${1-}" ]; then hand_over_lead "$name"; fi
        member+=$(process_setting "$ROOT$ETC" "$name" quorum)
        attempt "${SYSTEMCTL[@]}" disable "$unit"
        if live && [ "$(property "$unit" LoadState)" != not-found ]; then units+=("$unit"); fi
        forget_process "$name"
        if [ "$unit" = haproxy.service ]; then forget_gates; fi
    done
    # A new name can belong to the running quorum of a removed one, so `awaits_quorum` must not excuse it in any later run.
    if live && [ -z "${1-}" ] && [ -n "$member" ]; then
        for name in $PROCESSES; do record_applied "$name" healthy once; done
    fi
    if [ -n "${units[*]-}" ]; then progress stop-services && run systemctl stop "${units[@]}" && reset_failed_units "${units[@]}"; fi # never empty
    if live && [ -e "$ETC/kubernetes.conf" ] && { [ -n "${1-}" ] || ! wants_kubernetes; }; then retire_kubernetes; fi
}

enable_processes() {
    local name unit
    # shellcheck disable=SC2086
    find_servers $PROCESSES
    for name in $SERVERS; do
        find_process_setting "$HERE" "$name" unit
        unit=$PROCESS_SETTING
        if [ "$("${SYSTEMCTL[@]}" is-enabled "$unit" 2>/dev/null)" != enabled ]; then set_enabled enable "$unit"; fi
    done
    read_links
}

# Starts, restarts or reloads a process as far as its settings need it. The records make an interrupted run repeatable.
change_process() { # PROCESS
    local unit definition contents line action='' draining=''
    find_process_setting "$HERE" "$1" unit
    unit=$PROCESS_SETTING
    if [ "$1" = "$KUBERNETES" ]; then set_up_kubernetes; fi
    find_secrets_of "$1"
    find_digest <(process_setting "$HERE" "$1" definition && printf %s "$PROCESS_SECRETS" && values_for "$1" starts-with)
    # The records have the whole line of sha256sum.
    definition="$DIGEST  -"
    find_process_setting "$HERE" "$1" contents
    contents=$PROCESS_SETTING
    if find_process_setting "$HERE" "$1" reloads-with && [ -n "$PROCESS_SETTING" ]; then
        contents=$(process_setting "$HERE" "$1" contents && values_for "$1" reloads-with | while read -r line; do printf %s "$line" | sha256sum; done)
    fi
    ask_systemd show -p ActiveState "$unit"
    if [[ ${ANSWER#*=} =~ ^(inactive|failed|)$ ]]; then
        action=start
    elif ! is_applied "$1" definition "$definition"; then
        action=restart
    elif is_applied "$1" contents "$contents"; then
        return
    elif ! unit_is_active "$unit"; then
        action=restart
    elif [ -z "$(process_setting "$HERE" "$1" reloads)" ]; then
        say "  note: $1 is not restarted for the new values of its references. It reads them at its next start: systemctl restart $unit"
    elif [ "$(property "$unit" CanReload)" = yes ]; then
        action=reload
    else
        say "  note: $unit cannot reload, so it restarts"
        action=restart
    fi
    mark_changed
    if [ -n "$action" ]; then report_text "${action}s" "$1"; fi
    record_applied "$1" secrets.env "$(secrets_of "$1" && variables_with_secrets "$1")"
    if [[ $1 == haproxy && -n $action && -z $DRY ]]; then draining=$(draining_process); fi
    case $action in
    reload)
        record_applied "$1" contents unknown
        control reload "$unit"
        ;;
    *start)
        # In an upgrade, all members restart together.
        if [ "$action" = restart ] && ! has_line "$(unfinished_restores)" "$1"; then hand_over_lead "$1"; fi
        record_applied "$1" definition unknown
        # The start of etcd, for example, ends only when a majority of its members runs.
        progress start "$1"
        run systemctl "$action" --no-block "$unit"
        ;;
    esac
    if [ -n "$draining" ]; then keep_drains "$draining"; fi
    record_applied "$1" definition "$definition"
    record_applied "$1" contents "$contents"
}

change_processes() { # early|late: before or after the containers
    local name
    # shellcheck disable=SC2086
    find_servers $PROCESSES
    for name in $SERVERS; do
        if find_process_setting "$HERE" "$name" starts && [ "$PROCESS_SETTING" = "$1" ]; then change_process "$name"; fi
    done
}

# The first members of a new quorum, and their clients, cannot be healthy before other nodes are installed.
awaits_quorum() { # NAME, with its WHY
    # Nodes of Kubernetes join one after another.
    if [ -n "$KUBERNETES" ] && [ -n "$NO_WAIT" ]; then return; fi
    if [ -n "$KUBERNETES" ] && [[ $1 == "$KUBERNETES" || $1 == keepalived ]]; then return 1; fi
    [ "$ACTION" != restart ] && [ -n "$(process_setting "$HERE" "$1" quorum)" ] &&
        is_applied "$1" healthy '' && [[ $WHY != "it ended"* ]]
}
