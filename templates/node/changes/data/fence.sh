# --- services whose data has moved away ------------------------------------------------------------------------------
# Owns the decision what a fence keeps from starting, and the end of fences.

# Keeps the writers of a folder from starting, also at boot. It needs nothing from the installed units, which can be of any version.
# Compose would create a removed container again, so its unit only starts the other containers as they are.
fence() { # FOLDER|VOLUME
    local unit name writers others
    writers=$(writers_of "$1") || exit 1
    for unit in $(units_with "$1"); do write_fence "$unit" '[Unit]' "AssertPathExists=!$UNITS/$unit.d/$FENCE"; done
    find_distinct ${UNIT_OF[@]+"${UNIT_OF[@]}"}
    for unit in $DISTINCT; do
        is_mounted_by "$1" "$(compose_file_of "$unit")" || continue
        # An earlier move can have left out other containers.
        others=$(sed -n 's/^ExecStart=.* docker start//p' "$UNITS/$unit.d/$FENCE" 2>/dev/null) || others=$(defined_in container "$(compose_file_of "$unit")")
        others=$(for name in $others; do has_line "$writers" "$name" || printf ' %s' "$name"; done)
        write_fence "$unit" '[Service]' Type=oneshot RemainAfterExit=yes Restart=no ExecStartPre= ExecStart= \
            "ExecStart=-/usr/bin/env ${others:+docker start}${others:-true}" ExecReload= ExecReload=/bin/true
        unit=$(waiting_unit_of "$unit")
        if [ ! -e "$UNITS/$unit" ]; then continue; fi
        write_fence "$unit" '[Unit]' "ConditionPathExists=!$UNITS/$unit.d/$FENCE"
        attempt systemctl stop "$unit"
    done
    run systemctl daemon-reload
    # Docker starts some stopped containers at boot.
    for name in $writers; do remove_container "$name"; done
    if [ -n "$writers" ]; then change sync; fi
}

# The installed files start no service on old data any more. A held process keeps its files, and so its drop-in.
remove_fences() {
    local file unit found=''
    if ! live; then return; fi
    end_upgrades
    for file in "$UNITS"/*.d/"$FENCE"; do
        if [ ! -e "$file" ] || is_of_held "$file"; then continue; fi
        found=yes unit=${file%.d/*}
        say "  remove $file"
        # After an interruption, the next run lets systemd read its units again.
        mark_unfinished
        # A newer file restarts supervised containers.
        change touch -c "$(compose_file_of "${unit##*/}")" 2>/dev/null
        change rm -f "$file" || die "$file cannot be removed"
        change rmdir --ignore-fail-on-non-empty "${file%/*}"
    done
    if [ -z "$found" ]; then return; fi
    mark_changed
    run systemctl daemon-reload
}
