# --- the copies of a move --------------------------------------------------------------------------------------------
# Owns their record.

# STATE<tab>FOLDER, and the id of --copy if there is one, for each folder of a move, until a service of this node uses it:
#   partial    a copy is arriving, or was interrupted
#   complete   a copy has arrived
#   stale      another node has newer data
COPIES=$STATE/copies

state_of_copy() { # FOLDER
    [ ! -e "$COPIES" ] || folder=$1 awk -F"$TAB" '$2 == ENVIRON["folder"] { print $1 }' "$COPIES"
}

# shellcheck disable=SC2016 # awk expands it
record_copy() { # FOLDER [STATE]: without a state, the folder leaves the record
    local line=${2:+$2$TAB$1${COPY:+$TAB$COPY}}
    if [ ! -e "$COPIES" ] && [ -n "$line" ]; then write_file "$COPIES" "$line" && return; fi
    folder=$1 line=$line filter_lines "$COPIES" awk -F"$TAB" '$2 != ENVIRON["folder"]; END { if (ENVIRON["line"] != "") print ENVIRON["line"] }'
}

has_copies() { [ -e "$COPIES" ]; }

copies() { print_file "$COPIES"; }

mark_copies_stale() { filter_lines "$COPIES" sed -E "s/^(complete|partial)$TAB([^$TAB]*).*/stale$TAB\\2/"; }
