# --- a database with `placement` --------------------------------------------------------------------------------------------
# Its program works on the archive, and converts the files of pg_dump.

# An empty machine has no program installed. /run can forbid the start of a file, so `sh` reads it.
on_member() { # WORDS
    local installed=/etc/patroni/member/run program
    program=$HERE/processes/$SERVICE/files$installed
    [ -e "$program" ] || program=$installed
    sh "$program" "$@" 4>&- 5>&- 6>&- 7>&-
}

# The load exchanges the names at its end, like that of a backup.
convert_file() {
    local name
    mv "$WORK/scratch/dump" "$WORK/scratch/file" || exit 1
    on_member convert <"$WORK/scratch/file" >"$WORK/scratch/dump" 2>"$WORK/scratch/messages" ||
        die "the file is no dump that $SERVICE can load: $(tail -n 5 "$WORK/scratch/messages")"
    rm "$WORK/scratch/file"
    name=$(sed -n '/^-- The database / { s///p; q; }' "$WORK/scratch/dump")
    # shellcheck disable=SC2016 # the other shell expands it
    NAMES="array['$name']" SOURCES="array['restoring-1']" \
        sh -ec "${SCRIPTS[setup]}"$'\n''exchange "$NAMES" "$SOURCES" && echo "-- The dump is complete"' >>"$WORK/scratch/dump" &&
        find_facts "$WORK/scratch"
}

# Prints the locales of the installed version. One that is stopped has been asked before an interruption.
locales() {
    SCRIPTS[locales]='sql -c "select datcollate from pg_database where datallowconn union select datctype from pg_database where datallowconn"'
    if is_running; then on_server locales </dev/null; fi
}
