# --- all records -----------------------------------------------------------------------------------------------------
# Owns their removal. records.txt has the table.

# Generated from records.txt: the records that --uninstall removes once the services are gone.
RECORDS_TO_FORGET=(
    'format'
    'unfinished'
    'node'
    'environment'
    'machine'
    'record'
    'cluster.json'
    'history'
    'data'
    'left'
    'identities'
    'without-files'
    'expected-data'
    'held-back'
    'stopped-for-move'
    'paused-for-move'
    'held'
    'jobs'
    'last-switch'
    'member-key'
    'former-secrets'
    'earlier-secrets'
    'passwords'
    'images'
    'builds'
    'running-builds'
    'cut-transfer'
    'addresses'
    'restart'
    'assets'
    'backups/*/cache'
    'hosts'
)

forget_records() {
    local name paths=()
    # shellcheck disable=SC2206 # a name can have a pattern
    for name in "${RECORDS_TO_FORGET[@]}"; do paths+=("$ROOT$STATE"/$name); done # never empty
    change rm -rf "${paths[@]}" # never empty
}

# The playbook and update.py bring their folders here.
forget_updates() { change rm -rf "$STATE/update"; }
