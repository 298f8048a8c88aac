# --- alerts -----------------------------------------------------------------------------------------------------------
# Owns the installation, the check and the removal of the watcher.

WATCHER_MEMORY=/run/rancher-gen-alerts

# The watcher has its own copy of this script, because the kept folder can be of an earlier release.
alert_files() {
    local source
    if [ ! -d "$HERE/alerts" ]; then return; fi
    for source in "$HERE"/alerts/* "$HERE/install.sh"; do goes "$source" "$ETC/alerts/${source##*/}"; done
}

# Prints the names of the secrets with URLs. Only a reporter has some.
alert_secrets() { [ ! -d "$HERE/alerts" ] || sed -En 's/^(WEBHOOK|HEARTBEAT)=//p' "$HERE/alerts/node.conf"; }

alert_urls_are_valid() {
    local name
    for name in $(alert_secrets); do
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

forget_alerts() {
    if [ ! -e "$WATCHER_MEMORY" ] && [ ! -e "$STATE/alerts" ]; then return; fi
    # The timer can have started a last round.
    change systemctl stop rancher-gen-alerts.service 2>/dev/null
    change rm -rf "$WATCHER_MEMORY" "$STATE/alerts"
}

# The watcher does not read its own findings back.
check_watcher() {
    local unit kind name text
    if [ ! -d "$ETC/alerts" ] || [ "$HERE" = "$ETC/alerts" ]; then return; fi
    for unit in rancher-gen-alerts.{timer,socket}; do
        if [ ! -e "$UNITS/$unit" ] || systemctl -q is-active "$unit"; then continue; fi
        problem alerts "$unit" "the alerts do not work. Run there: systemctl start $unit"
    done
    if systemctl -q is-failed rancher-gen-alerts.service; then
        problem alerts watcher 'the watcher of the alerts fails. Run there: journalctl -u rancher-gen-alerts'
    fi
    if [ ! -e "$WATCHER_MEMORY/findings" ]; then return; fi
    while IFS=$TAB read -r kind name text; do problem "$kind" "$name" "$text"; done <"$WATCHER_MEMORY/findings"
}

test_alert() {
    local told
    if ! live; then die "--test-alert is for the running host, without --root"; fi
    right_environment
    grep -qs ^WEBHOOK= "$ETC/alerts/node.conf" || die "it is not installed as a reporter of alerts. Run \`rancher-gen deploy\` first"
    # A message changes nothing on the node, so it waits for no deployment.
    DRY=$DRY_RUN change_quietly bash "$ETC/alerts/watch.sh" test || die "$told"
    say "$told"
    report output "$(json "$told")"
}
