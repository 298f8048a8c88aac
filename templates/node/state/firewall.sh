# --- the records of firewall.sh and guard.sh -------------------------------------------------------------------------
# Owns their reading.

FIREWALL_REPAIRED=/run/rancher-gen-firewall/repaired

waits_for_confirmation() { live && [ -e "$STATE/firewall/unconfirmed" ]; }

GUARD_WAITING=/run/rancher-gen-waiting-for-data

# Succeeds if guard.sh has kept a container or a process from starting.
waits_for_guard() { [ -e "$GUARD_WAITING/$1" ]; } # NAME

# It says that the firewall is open for an update, or unconfirmed.
print_firewall_notice() { print_file "$STATE/firewall/notice"; }

# Prints the seconds since 1970, and fails if there was no repair since the boot.
time_of_firewall_repair() {
    local time
    read -r time 2>/dev/null <"$FIREWALL_REPAIRED" && [[ $time =~ ^[0-9]+$ ]] && echo "$time"
}
