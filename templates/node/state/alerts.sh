# --- the memory of the watcher ---------------------------------------------------------------------------------------
# Owns its removal. watch.sh writes it.

WATCHER_MEMORY=/run/rancher-gen-alerts

forget_alerts() {
    if [ ! -e "$WATCHER_MEMORY" ] && [ ! -e "$STATE/alerts" ]; then return; fi
    # The timer can have started a last round.
    change systemctl stop rancher-gen-alerts.service 2>/dev/null
    change rm -rf "$WATCHER_MEMORY" "$STATE/alerts"
}

# Prints KIND<tab>NAME<tab>TEXT for each problem that only the watcher can see.
findings_of_watcher() { print_file "$WATCHER_MEMORY/findings"; }
