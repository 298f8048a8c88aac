# --- the server, and the scripts of its product -------------------------------------------------------------------------

# Set while CONTAINER is the scratch copy.
SCRATCH=''
# Set while the scripts of a host process work on its scratch copy.
SCRATCH_FOLDER=''
# The options of the script `restore`.
LENIENT=${LENIENT-} WITHOUT_PASSWORDS=''
# Set for an interactive client.
HAS_TERMINAL=''

on_server() { # SCRIPT [ARGUMENTS]
    local script=${SCRIPTS[setup]}$'\n'${SCRIPTS[$1]} options=("LENIENT=$LENIENT" "WITHOUT_PASSWORDS=$WITHOUT_PASSWORDS")
    if [ -z "$CONTAINER" ]; then
        ${WITHOUT_NETWORK:+unshare --net} runuser -u "$RUN_AS" -- env -i "PATH=$PATH" ${HAS_TERMINAL:+"TERM=${TERM-}"} \
            SCRATCH= "SCRATCH_FOLDER=$SCRATCH_FOLDER" ARGUMENTS= "${options[@]}" sh -ec "$script" sh "${@:2}" # never empty
        return
    fi
    # The arguments can have a password, so they are on no command line.
    ARGUMENTS=$(docker inspect --type=container -f '{{range .Args}}{{println .}}{{end}}' "$CONTAINER") \
        docker exec -i ${HAS_TERMINAL:+-t} -e ARGUMENTS -e "SCRATCH=$SCRATCH" -e "${options[0]}" -e "${options[1]}" -e "RANCHER_GEN_BACKUP=$SERVICE" \
        "$CONTAINER" sh -ec "$script" sh "${@:2}"
}

# A script outlives its `docker exec`, so a load that was stopped could still replace the data. After SIGINT, a client cancels its query.
# Children end before their parents: PostgreSQL as process 1 takes a killed orphan for a crash, and drops all connections.
# shellcheck disable=SC2016 # the shell of the container expands it
end_scripts() {
    { [ -n "$CONTAINER" ] && [ "$(kind_of_backup)" = dump ] && is_running; } || return 0
    timeout 60 docker exec "$CONTAINER" sh -c 'cd /proc && for signal in INT INT TERM TERM KILL KILL KILL KILL 0; do
            all= parents=
            for id in [0-9]*; do
                case $(tr "\0" " " <"$id/environ") in *"$0 "*) all="$all $id" parents="$parents $(sed -n "s/^PPid:.//p" "$id/status") " ;; esac
            done
            [ -n "$all" ] || exit 0
            for id in $all; do case $parents in *" $id "*) ;; *) kill "-$signal" "$id" ;; esac; done
            sleep 1
        done; exit 1' "RANCHER_GEN_BACKUP=$SERVICE" </dev/null 2>/dev/null ||
        echo "backup.sh: a dump or its load can still be running. See: docker top $CONTAINER" >&2
}

is_running() { if [ -z "$CONTAINER" ]; then unit_is_active "$UNIT"; else container_runs "$CONTAINER"; fi; }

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
    find_facts "$1"
}

find_facts() { [ -s "$1/dump" ] && sh -ec "${SCRIPTS[facts]}" facts "$1/dump" "$1/messages" | sort >"$1/facts"; } # FOLDER

# Dumps the server into another folder, and compares the facts of both dumps.
compare_with_dump() { # ADVICE
    local missing
    dump_into "$WORK/scratch/second" || die "the restored data of $SERVICE cannot be read"
    rm "$WORK/scratch/second/dump"
    missing=$(comm -23 "$WORK/scratch/facts" "$WORK/scratch/second/facts")
    if [ -z "$missing" ]; then return; fi
    missing="these facts of the dump do not hold for the restored data:"$'\n'$(indented 10 <<<"$missing")
    [ -n "${ACCEPTS_DIFFERENCES-}" ] || die "$missing"$'\n'"$1"
    echo "note: $missing"
}

indented() { awk -v most="$1" 'NR <= most { print "    " substr($0, 1, 300) } END { if (NR > most) print "    and " NR - most " more lines" }'; } # LINES

# Refuses an undo before any client stops. Without the script `earlier-data`, only the script `undo` notices that the data is missing.
expect_earlier_data() {
    local names
    [ -n "${SCRIPTS[undo]-}" ] || die "the product of $SERVICE has no script \`undo\`"
    if [ -z "${SCRIPTS[earlier-data]-}" ] || ! is_running; then return; fi
    # A member that does not answer leaves the decision to the active one.
    names=$(on_server earlier-data </dev/null 2>/dev/null) || return 0
    [ -n "$names" ] || die "there is nothing to undo: no restore has replaced the data of $SERVICE, or its earlier data was removed"
}

load() {
    local choice folder paths=() before
    read -r choice 2>/dev/null <"$WORK/staged" || die "no backup of $SERVICE is staged"
    rm "$WORK/staged"
    wait_for_service
    if is_standby; then exit 3; fi
    if [ "$choice" = undo ]; then
        # A second exchange would bring the unwanted data back. install.sh removes the mark when the command has ended.
        [ -e "$WORK/undone" ] || on_server undo </dev/null || die "the restore cannot be undone, and $SERVICE keeps its current data"
        touch "$WORK/undone"
        return
    fi
    if [[ $choice == *@* ]]; then WITHOUT_PASSWORDS=yes; fi
    for folder in "${FOLDERS[@]}"; do paths+=("$(path_of "$folder")"); done # never empty
    before=$(logins)
    if ! guarded "${paths[@]}" -- load_dump; then # never empty
        discard_load
        die "$SERVICE keeps its current data"
    fi
    name_new_logins "$before"
    # No scratch copy has compared this dump. Without the option, any error would have stopped the load.
    if [ "$choice" = upgrade ]; then
        compare_with_dump 'To go on anyway, add: --accept backup-differs'
    elif [ -n "$LENIENT" ]; then
        compare_with_dump "$SERVICE has that data now. To go back, run \`restore\` with --undo. To go on, add: --accept backup-differs"
    fi
}

# The half of a load can have taken all room on the disk, up to its reserve.
discard_load() {
    [ -n "${SCRIPTS[discard]-}" ] || return 0
    end_scripts
    on_server discard </dev/null >/dev/null || echo "backup.sh: the incomplete load still takes room in $SERVICE. The next restore removes it" >&2
}

# Prints the cause first.
load_dump() {
    local messages=$WORK/scratch/messages errors code=0
    on_server restore <"$WORK/scratch/dump" >"$messages" 2>&1 || code=$?
    errors=$(grep -iE -A8 'error|fail' "$messages" | grep -vx -- -- || tail -n 10 "$messages")
    if [ "$code" != 0 ]; then
        echo "backup.sh: the server does not accept the dump of $SERVICE:"$'\n'"$(indented 10 <<<"$errors")" >&2
        [ -n "$LENIENT" ] || echo "To load the rest and list what fails, add: --accept failed-statements" >&2
        echo "Or correct the dump: \`restore --fetch\` gets a backup's dump, and \`restore --from-file\` loads a file" >&2
    elif [ -n "$LENIENT" ] && [ -n "$errors" ]; then
        echo "note: these statements of the dump have failed, and $SERVICE lacks their results:"$'\n'"$(indented 100 <<<"$errors")"
    fi
    return "$code"
}
