# --- the settings that host processes run with -----------------------------------------------------------------------
# Owns their records.

# For each process: its secrets, digests of the settings that it runs with, whether it was healthy once, and the variables with which it joins.
APPLIED=$STATE/processes

is_applied() { # PROCESS RECORD TEXT: a missing record is empty
    local FILE_TEXT
    read_file "$APPLIED/$1/$2" 2>/dev/null
    [ "$FILE_TEXT" = "$3" ]
}

record_applied() { # PROCESS RECORD TEXT
    if [ ! -e "$APPLIED/$1/$2" ] || ! is_applied "$@"; then write_private "$APPLIED/$1/$2" "$3"; fi
}

has_applied() { [ -e "$APPLIED/$1/$2" ]; } # PROCESS RECORD

forget_process() { # PROCESS
    change rm -rf "${ROOT}${APPLIED:?}/$1"
    change rmdir "$ROOT$APPLIED" 2>/dev/null || true
}
