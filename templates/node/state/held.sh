# --- services that wait ----------------------------------------------------------------------------------------------
# Owns the list of the services that stay as they are.

# The services that stay as they are until their job has succeeded, a name on each line. job.sh keeps Compose from changing them.
HOLD=$STATE/held

# systemd runs each job as a unit. So a job outlives a lost connection, and never runs twice at the same time.
# The services that this run leaves as they are.
HELD=''

# The names in that file, with spaces between them.
ON_HOLD=''

read_hold() { read_file "$ROOT$HOLD" && ON_HOLD=${FILE_TEXT//$'\n'/ }; }

is_held() { [[ " $HELD " == *" $1 "* ]]; }

write_hold() { write_file "$ROOT$HOLD" "$(printf '%s\n' "$@" | sort -u)"; } # NAMES

has_hold() { [ -e "$ROOT$HOLD" ]; }

is_on_hold() { [[ " $ON_HOLD " == *" $1 "* ]]; } # NAME

forget_hold() { remove_file "$ROOT$HOLD"; }
