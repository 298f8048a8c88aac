# --- sites in maintenance --------------------------------------------------------------------------------------------
# Owns their report.

# Someone has asked for the maintenance, so `status` shows it, and no alert is sent.
check_maintenance() {
    local site
    while IFS= read -r site; do
        report_row problems maintenance "$site" "$site is in maintenance, so visitors get the status 503"
    done < <(sites_in_maintenance)
}
