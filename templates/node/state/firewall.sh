# --- the records of firewall.sh and guard.sh -------------------------------------------------------------------------
# Owns their reading.

FIREWALL_REPAIRED=/run/rancher-gen-firewall/repaired
FIREWALL_UNBANNED=/run/rancher-gen-firewall/unbanned

waits_for_confirmation() { live && [ -e "$STATE/firewall/unconfirmed" ]; }

GUARD_WAITING=/run/rancher-gen-waiting-for-data

# Succeeds if guard.sh has kept a container or a process from starting.
waits_for_guard() { [ -e "$GUARD_WAITING/$1" ]; } # NAME

# It says that the firewall is open for an update, or unconfirmed.
print_firewall_notice() { print_file "$STATE/firewall/notice"; }

time_of_firewall_repair() { time_of_firewall_event "$FIREWALL_REPAIRED"; }

time_of_ban_removal() { time_of_firewall_event "$FIREWALL_UNBANNED"; }

# Prints the seconds since 1970, and fails if there was no such event since the boot.
time_of_firewall_event() { # FILE
    local time
    read -r time 2>/dev/null <"$1" && [[ $time =~ ^[0-9]+$ ]] && echo "$time"
}

# Prints `report` or `enforce`, or nothing if the containers of that folder have no firewall.
container_firewall_of() { # FOLDER
    local line
    [ -e "$1/iptables/traffic.list" ] || return 0
    while IFS= read -r line; do
        if [[ $line == CONTAINER_FIREWALL=* ]]; then line=${line#*=} && echo "${line//\'/}"; fi
    done <"$1/iptables/firewall.conf"
}

# Prints LAST SEEN, SERVICE, ENTRY and DESTINATION of the recorded connections that a folder does not declare.
undeclared_connections() { bash "$1/iptables/traffic.sh" undeclared; } # FOLDER

# Succeeds if traffic.sh writes the /etc/hosts of the containers. Its folder stays when `container-firewall` goes.
has_container_names() { [ -d "$STATE/hosts" ] && [ -e "$ETC/iptables/traffic.sh" ]; }
