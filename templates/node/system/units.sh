# --- units -----------------------------------------------------------------------------------------------------------
# Owns the questions about their states and logs.

# The link answers much faster than systemctl.
unit_is_enabled() { compgen -G "$ROOT$UNITS/*.target.wants/$1" >/dev/null || "${SYSTEMCTL[@]}" -q is-enabled "$1" 2>/dev/null; } # UNIT

unit_is_masked() { [ "$UNITS/$1" -ef /dev/null ]; } # UNIT

# Prints the seconds since 1970, or 0 if that time cannot be read.
start_time_of_unit() { date -d "$(property "$1" ActiveEnterTimestamp)" +%s 2>/dev/null || echo 0; } # UNIT

unit_is_busy() { # UNIT
    ask_systemd show -p ActiveState -p Job "$1"
    [[ $ANSWER =~ ActiveState=(active|(de)?activating)|Job=[1-9] ]]
}

restarts_of_unit() { property "$1" NRestarts | grep . || echo 0; } # UNIT

# The id is that of "Scheduled restart job". Source: systemd's catalog, SD_MESSAGE_UNIT_RESTART_SCHEDULED.
previous_run_of_unit() { # UNIT
    journalctl -q --no-pager -o short-unix --since "-$((2 * CRASH_MEMORY))s" "UNIT=$1" MESSAGE_ID=5eb03494b6584870a536b337290809b3 2>/dev/null |
        awk '{ if (last) seconds = int($1 - last); last = $1 } END { print seconds }'
}

job_is_running() { # JOB
    ask_systemd show -p ActiveState -p Job "$(job_unit "$1")"
    [[ $ANSWER =~ ActiveState=(de)?activating|Job=[1-9] ]]
}

has_timed_out() { [ "$(property "$(job_unit "$1")" Result)" = timeout ]; } # JOB

# Prints the failed units that a unit requires, directly or through other inactive ones.
failed_dependencies() { # UNIT
    local found=("$1") required next unit
    for ((next = 0; next < ${#found[@]}; next++)); do
        # systemctl can quote a name with a backslash, such as a mount's name.
        ask_systemd show -p Requires -- "${found[next]}"
        required=$(sed 's/"//g; s/\\\\/\\/g' <<<"$ANSWER")
        for unit in ${required#Requires=}; do
            if [[ " ${found[*]} " == *" $unit "* ]] || systemctl -q is-active -- "$unit"; then continue; fi
            found+=("$unit")
            if try_systemd show -p SubState -- "$unit" && [[ $ANSWER =~ =(failed|auto-restart) ]]; then echo "$unit"; fi
        done
    done
}

show_journal() { # UNIT OPTIONS of journalctl
    local unit=$1 lines
    sync_journal
    lines=$(read_journal "$@" 2>&1 | tail -n 20 | without_secrets | sed 's/^/    /')
    if [ -n "$lines" ]; then echo "$lines" >&2; fi
    # Only the sandbox of a host process has that directive.
    if [[ $lines =~ [Rr]ead-only\ file\ system|[Oo]peration\ not\ permitted ]] && grep -qsx ProtectHostname=yes "$UNITS/$unit" "$UNITS/$unit".d/*; then
        echo "  The sandbox can be the cause. List a folder under \`data\` to make it writable, or write \`privileged: true\` to remove the sandbox" >&2
    fi
}

explain_dependencies() { # UNIT
    local unit
    for unit in $(failed_dependencies "$1"); do
        echo "install.sh: $1 requires $unit, which has failed. Its last lines:" >&2
        # It can have failed during the boot, before this run.
        show_journal "$unit" -b -n 20
    done
}

explain_unit() { # UNIT
    echo "install.sh: $1 failed. Its last lines:" >&2
    show_journal "$1" --since "$BEGAN"
    explain_dependencies "$1"
}

# systemd goes on listing a failed unit after its file is gone.
reset_failed_units() { change systemctl -q reset-failed "$@" 2>/dev/null || true; } # UNITS

enabled_services() {
    find "$UNITS/multi-user.target.wants" -name '*.service' -printf '%f\n' 2>/dev/null
}

# A unit can start another copy of the program than the one on PATH.
started_program() { # UNIT PROGRAM
    local pattern="path=([^ ]*/$2) "
    if [[ $(property "$1" ExecStart) =~ $pattern ]]; then echo "${BASH_REMATCH[1]}"; else command -v "$2"; fi
}

# Docker starts containers before our units, which can still replace them. A unit of another program may never finish its start.
poll_boot() {
    local until=$((SECONDS + PATIENCE))
    while [[ $(systemctl is-system-running 2>/dev/null) =~ ^(initializing|starting)$ ]] && [ "$SECONDS" -lt "$until" ]; do sleep 1; done
}

read_journal() { journalctl -u "$@" -o cat --no-pager; } # UNIT OPTIONS

sync_journal() { journalctl --sync 2>/dev/null; }
