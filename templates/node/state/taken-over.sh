# --- the way back from a take-over -----------------------------------------------------------------------------------
# Owns its record.

# The way back, with $US between the fields of a line. Each line is written before its change, except for those of the last row.
#   container ID NAME POLICY RUNNING     network NAME OPTIONS     member NETWORK ID OPTIONS     copying TARGET
#   copied TARGET VOLUME CONTAINER (`former` after --uninstall)     project NAME     absent NAME
TAKEN=$STATE/taken-over

is_recorded() { # FIELDS: the first fields of a line
    local IFS=$US
    [ -e "$TAKEN" ] && start="$*$US" awk 'index($0 FS, ENVIRON["start"]) == 1 { found = 1 } END { exit !found }' FS="$US" "$TAKEN"
}

add_record() { # FIELDS
    local IFS=$US
    append_lines "$TAKEN" "$*"
}

edit_records() { filter_lines "$TAKEN" awk -F"$US" -v OFS="$US" "$1"; } # AWK_PROGRAM

copy_state() { # TARGET: `copying`, `copied`, or nothing
    target=$1 awk -F"$US" '$1 ~ /^cop/ && $2 == ENVIRON["target"] { state = $1 } END { print state }' "$TAKEN" 2>/dev/null
}

has_take_over() { [ -e "$TAKEN" ]; }

take_over_records() { print_file "$TAKEN"; }

# Prints each folder or volume that has replaced an anonymous volume.
copied_targets() { awk -F"$US" '$1 == "copied" || $1 == "former" { print $2 }' "$TAKEN"; }

forget_way_back() { remove_file "$TAKEN"; }
