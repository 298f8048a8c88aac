# --- the server, and the scripts of its product -------------------------------------------------------------------------

# Set while CONTAINER is the scratch copy.
SCRATCH=''

on_server() { # SCRIPT
    local script=${SCRIPTS[setup]}$'\n'${SCRIPTS[$1]}
    if [ -z "$CONTAINER" ]; then
        runuser -u "$RUN_AS" -- env -i "PATH=$PATH" SCRATCH= ARGUMENTS= sh -ec "$script"
        return
    fi
    # The arguments can have a password, so they are on no command line.
    ARGUMENTS=$(docker inspect --type=container -f '{{range .Args}}{{println .}}{{end}}' "$CONTAINER") \
        docker exec -i -e ARGUMENTS -e "SCRATCH=$SCRATCH" "$CONTAINER" sh -ec "$script"
}

is_running() {
    if [ -z "$CONTAINER" ]; then
        systemctl -q is-active "$UNIT"
    else
        [ "$(docker inspect --type=container -f '{{.State.Running}}' "$CONTAINER" 2>/dev/null)" = true ]
    fi
}

wait_until_ready() { # SECONDS
    local told until=$((SECONDS + $1))
    until told=$(on_server ready 2>&1 </dev/null); do
        if [ -n "$SCRATCH" ] && ! is_running; then scratch_failed 'has ended'; fi
        [ "$SECONDS" -lt "$until" ] || die "${SCRATCH:+the scratch copy of }$SERVICE is not ready after $1 s${told:+: $told}"
        sleep 1
    done
}

# A missed run is made up at boot, when the server can still be recovering.
wait_for_service() { if [ "$(cut -d. -f1 /proc/uptime)" -lt 600 ]; then wait_until_ready 600; else wait_until_ready 30; fi; }

is_standby() {
    local answer
    [ "$METHOD" = in-place ] || return
    answer=$(on_server active </dev/null) || die "$SERVICE does not say whether it is active"
    [ "$answer" != active ]
}

# Writes the files `dump` and `facts`. A pipe into restic would store a dump that has failed.
dump_into() { # FOLDER
    mkdir -p "$1" || return
    if ! on_server dump >"$1/dump" 2>"$1/messages" </dev/null; then
        tail -n 10 "$1/messages" >&2
        return 1
    fi
    [ -s "$1/dump" ] && sh -ec "${SCRIPTS[facts]}" facts "$1/dump" "$1/messages" | sort >"$1/facts"
}

load() {
    [ -e "$WORK/staged" ] || die "no backup of $SERVICE is staged"
    rm "$WORK/staged"
    wait_for_service
    if is_standby; then exit 3; fi
    guarded "$(path_of "${FOLDERS[0]}")" load_dump || die "the dump cannot be loaded, and $SERVICE keeps its present data"
}

load_dump() {
    on_server restore <"$WORK/scratch/dump" >"$WORK/scratch/messages" 2>&1 && return
    tail -n 10 "$WORK/scratch/messages" >&2
    return 1
}
