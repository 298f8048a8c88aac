# --- alerts ----------------------------------------------------------------------------------------------------------
# Owns the start of the watcher, and the check of its URLs.

alert_urls_are_valid() {
    local name
    for name in $ALERT_SECRETS; do
        [[ $(value_of_secret "$name") =~ ^https?://[[:graph:]]+$ ]] ||
            die "the secret $name of \`alerts\` is not a URL, and nothing was changed. It has to start with https:// or http://, and have no spaces"
    done
}

start_alerts() {
    local unit=rancher-gen-alerts.socket
    if [ ! -d "$HERE/alerts" ]; then forget_alerts; fi
    if [ ! -e "$HERE/systemd/$unit" ]; then return; fi
    if [[ -n $INTERRUPTED || ${PUT[*]-} == *"$unit"* ]]; then control restart "$unit"; else control start "$unit"; fi
}
