# --- containers that wait for a restart ------------------------------------------------------------------------------
# Owns the record `restart`, which the playbook and update.py read too.

# The containers that have started before their configuration files changed, a name on each line.
RESTART_LIST=$STATE/restart

write_restarts() { if [[ $# -gt 0 || -s $RESTART_LIST || ! -e $RESTART_LIST ]]; then write_file "$RESTART_LIST" "$@"; fi; } # NAMES

has_restarts() { [ -s "$RESTART_LIST" ]; }
