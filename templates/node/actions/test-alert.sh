# --- install.sh --test-alert -----------------------------------------------------------------------------------------
# Owns the call of the watcher.

test_alert() {
    local told
    if ! live; then die "--test-alert is for the running host, without --root"; fi
    right_environment
    grep -qs ^WEBHOOK= "$ETC/alerts/node.conf" || die "it is not installed as a reporter of alerts. Run \`rancher-gen deploy\` first"
    # A message changes nothing on the node, so it waits for no deployment.
    DRY=$DRY_RUN change_quietly bash "$ETC/alerts/watch.sh" test || die "$told"
    say "$told"
    report_string output "$told"
}
