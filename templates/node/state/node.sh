# --- the identity of this node ---------------------------------------------------------------------------------------
# Owns its recorded name and environment.

# One line each. An image of --root has neither, and a topology without environments has no second one.
NODE_RECORD=$STATE/node
ENVIRONMENT_RECORD=$STATE/environment

has_node_record() { [ -e "$NODE_RECORD" ]; }

recorded_node() { [ -s "$NODE_RECORD" ] && echo "$(<"$NODE_RECORD")"; }

record_environment() { if live && [ -n "$ENVIRONMENT" ]; then write_private "$ENVIRONMENT_RECORD" "$ENVIRONMENT"; fi; }

# The next version and programs on other hosts read this.
record_node() {
    if live && ! file_has_line "$NODE_RECORD" "$NODE"; then write_file "$NODE_RECORD" "$NODE"; fi
}

# Separate networks can have the same addresses, so an address does not tell staging from production.
right_environment() {
    if [ ! -s "$ENVIRONMENT_RECORD" ] || [ "$(<"$ENVIRONMENT_RECORD")" = "$ENVIRONMENT" ]; then return; fi
    die "this host belongs to the environment $(<"$ENVIRONMENT_RECORD"), and these files are for ${ENVIRONMENT:-a topology without environments}. Nothing was changed. To reassign the host on purpose, remove $ENVIRONMENT_RECORD"
}
