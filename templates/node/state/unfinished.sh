# --- an unfinished installation --------------------------------------------------------------------------------------
# Owns the record `unfinished`.

# It exists from the first changed file until all containers have their new definitions. It is empty while rules wait to be loaded.
UNFINISHED=$STATE/unfinished
FIREWALL_IS_LOADED='firewall loaded'
# Set if an earlier installation has not finished.
INTERRUPTED=''

note_interruption() { if [ -e "$ROOT$UNFINISHED" ]; then INTERRUPTED=yes; fi; }

mark_rules_unloaded() { write_file "$ROOT$UNFINISHED"; }

mark_rules_loaded() { write_file "$ROOT$UNFINISHED" "$FIREWALL_IS_LOADED"; }

has_unloaded_rules() { [ -n "$INTERRUPTED" ] && ! file_has_line "$ROOT$UNFINISHED" "$FIREWALL_IS_LOADED"; }

mark_unfinished() { [ -e "$ROOT$UNFINISHED" ] || mark_rules_loaded; }

mark_finished() { remove_file "$ROOT$UNFINISHED"; }
