# --- units -----------------------------------------------------------------------------------------------------------
# Owns the links that enable units, their start and their removal.

# Stops a unit and its containers, and disables it.
retire() { # UNIT
    local project
    # The engine would stop with its firewall or its disk.
    if live && [ "$1" != rancher-gen-firewall.service ] && [ "$1" != rancher-gen-disk.service ]; then
        progress stop-services
        attempt systemctl stop "$1"
        reset_failed_units "$1"
        project=$(sed -n 's/^ExecStop.* -p \([^ ]*\) .* stop$/\1/p' "$UNITS/$1" 2>/dev/null)
        if [ -n "$project" ]; then remove_containers "$project"; fi
    fi
    if can_be_enabled "$1"; then attempt "${SYSTEMCTL[@]}" disable "$1"; fi
}

# Enables or disables a unit, and mentions it if that changes something. `read_links` has to follow.
HAS_NEW_LINKS=''

set_enabled() { # enable|disable UNIT
    local told
    if [ -z "$DRY" ]; then
        told=$(change "${SYSTEMCTL[@]}" "$1" "$2" --no-reload 2>&1) || die "this failed: systemctl $1 $2: $told"
        if [ -z "$told" ]; then return; fi
        HAS_NEW_LINKS=yes
    fi
    say "  systemctl $1 $2"
}

# systemd reads all its units again, so this happens once for all links.
read_links() {
    if live && [ -n "$HAS_NEW_LINKS" ]; then change systemctl daemon-reload || die "this failed: systemctl daemon-reload"; fi
    HAS_NEW_LINKS=''
}

enable_units() {
    local unit action state
    for unit in $PLANNED_UNITS; do
        if ! can_be_enabled "$unit"; then continue; fi
        case $unit in
        "rancher-gen-$MODE.target") action=enable ;;
        *.target) action=disable ;;
        *) action=enable ;;
        esac
        # A deployment touches only the links that change.
        if ! reloads_units; then
            if unit_is_enabled "$unit"; then state=enable; else state=disable; fi
            if [ "$state" = "$action" ]; then continue; fi
        fi
        set_enabled "$action" "$unit"
    done
    read_links
    read_installed
}

control() { # ACTION UNIT: ends when systemd has done it
    progress services
    if [ "$1" != start ]; then
        # Without new files, a reload mostly changes nothing.
        if [ -z "$STILL" ]; then say "  systemctl $1 $2"; fi
    elif [ "$ACTION" != inspect ] && ! unit_is_active "$2"; then
        say "  systemctl $1 $2"
    # A target that is active starts those of its units that are not.
    elif [[ $2 != *.target ]]; then
        return 0
    fi
    if [ -n "$DRY" ]; then return 0; fi
    waiting_for "\`systemctl $1 $2\`, in which services stop and start" '' change systemctl "$1" "$2" && return
    # Somebody restarts the unit at the same time: then that is what to wait for.
    if unit_has_state "$2" 'activating|deactivating|reloading'; then
        announce_wait "$2, which is being restarted by somebody else"
        change systemctl start "$2" && return
    fi
    unit_failed "$2"
}

# Ends the units that repeat a failed start of containers.
end_repeated_starts() {
    local path
    for path in "$UNITS"/rancher-gen-retry@*.service; do
        if [ -e "$path" ] && unit_is_active "${path##*/}"; then run systemctl stop "${path##*/}"; fi
    done
}

unit_failed() { # UNIT
    # The person who reads this error decides what runs next, which can be the containers from before a take-over.
    end_repeated_starts
    explain_unit "$1"
    advise
}
