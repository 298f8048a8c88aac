# --- the machine -----------------------------------------------------------------------------------------------------
# Owns the facts that tell this machine from others, whatever its name and address are.

# Clones can share MACHINE_ID, and some machines lack this file. machine-id(5) asks programs not to publish the id itself.
PRODUCT_ID=/sys/class/dmi/id/product_uuid

report_machine() {
    local ids address
    if find_topology "$ETC"; then report_string topology "$TOPOLOGY"; fi
    ids=$(cat "$MACHINE_ID" "$PRODUCT_ID" 2>/dev/null)
    # Linux before 4.17 prints the UUID in capitals.
    if [ -n "$ids" ]; then find_digest_of rancher-gen "${ids,,}" && report_string machine "${DIGEST:0:16}"; fi
    report_string architecture "$(uname -m)"
    while read -r _ _ _ address _; do
        if [[ $address != 127.* ]]; then report_text addresses "${address%/*}"; fi
    done < <(ip -o -4 address show 2>/dev/null)
    if find_installed_address; then report_string installed-address "$INSTALLED_ADDRESS"; fi
}

REBOOT_REQUIRED=/run/reboot-required

# Debian writes that file for a kernel only if unattended-upgrades is installed.
update_needs_reboot() {
    [ -e "$REBOOT_REQUIRED" ] || [ -n "$(find /boot -maxdepth 1 -name 'vmlinu*' -newerct "@$(sed -n 's/^btime //p' /proc/stat)" 2>/dev/null)" ]
}

needs_reboot() {
    if is_reboot_due || update_needs_reboot || runs_replaced_files; then return 0; fi
    [[ $(needs-restarting -r 2>/dev/null; dnf needs-restarting -C -r 2>/dev/null) == *'Reboot is required'* ]]
}

report_reboot_need() { if [ -n "$REBOOT_NEED" ] && needs_reboot; then report needs-reboot true; fi; }
