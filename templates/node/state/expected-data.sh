# --- data that the predecessor of this machine had -------------------------------------------------------------------
# Owns the list of these folders, and of the services that wait for them.

# A folder or volume on each line, until a service claims it.
EXPECTED=$STATE/expected-data
# NAME<tab>SERVICE for each container, process or job that waits for the data of a service.
HELD_BACK=$STATE/held-back

record_expected() { # FOLDER|VOLUME
    is_claimed "$1" || grep -qsxF -- "$1" "$EXPECTED" || append_lines "$EXPECTED" "$1"
}

is_held_back() { [ -e "$HELD_BACK" ] && has_line "$(cut -f1 "$HELD_BACK")" "$1"; } # NAME

expects_data() { [ -e "$EXPECTED" ]; }

is_expected() { file_has_line "$EXPECTED" "$1"; } # FOLDER|VOLUME

holds_back() { [ -e "$HELD_BACK" ]; }

# Prints NAME<tab>SERVICE, with one service for each name.
held_back() { sort -u -k1,1 "$HELD_BACK"; }

# A folder stays expected as long as any service that has it is held back.
write_held_back() { # LINES
    if [ -z "$1" ]; then change rm -f "$HELD_BACK" "$EXPECTED" && return; fi
    put_setting "$HELD_BACK" "$1"
    put_setting "$EXPECTED" "$(awk -F"$TAB" 'NR == FNR { held[$2]; next } $1 in held { print $2 }' "$HELD_BACK" "$HERE/installer/data" | grep -xFf "$EXPECTED")"
}
