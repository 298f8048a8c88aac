# --- the watcher of the alerts ---------------------------------------------------------------------------------------
# Owns the check that it works.

# The watcher does not read its own findings back.
check_watcher() {
    local unit kind name text
    if [ ! -d "$ETC/alerts" ] || [ "$HERE" = "$ETC/alerts" ]; then return; fi
    for unit in rancher-gen-alerts.{timer,socket}; do
        if [ ! -e "$UNITS/$unit" ] || unit_is_active "$unit"; then continue; fi
        problem alerts "$unit" "the alerts do not work. Run there: systemctl start $unit"
        advise_on alerts "$unit" 'To start the alerts, run there' "systemctl start $unit" repairs
    done
    if unit_has_state rancher-gen-alerts.service failed; then
        problem alerts watcher 'the watcher of the alerts fails. Run there: journalctl -u rancher-gen-alerts'
    fi
    while IFS=$TAB read -r kind name text; do problem "$kind" "$name" "$text"; done < <(findings_of_watcher)
}
