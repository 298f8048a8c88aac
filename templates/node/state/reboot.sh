# --- reboots ---------------------------------------------------------------------------------------------------------
# Owns the marks of a reboot that is due or under way.

# A reboot removes both files. The first marks a node whose turn is still to come, the second one whose reboot is under way.
REBOOT_DUE=/run/rancher-gen-reboot-due
REBOOTING=/run/rancher-gen-rebooting

is_rebooting() { [ -e "$REBOOTING" ]; }

is_reboot_due() { [ -e "$REBOOT_DUE" ]; }

mark_reboot_due() { change touch "$REBOOT_DUE" || die "$REBOOT_DUE cannot be written"; }

# The delay lets the answer leave the node. A unit of its own outlasts the connection.
# shellcheck disable=SC2016 # the inner shell expands it
reboot_after() { # SECONDS
    local told
    say "  systemctl reboot"
    change_quietly systemd-run --description='Reboot for rancher-gen' /bin/sh -c 'touch "$0"; sleep "$1"; systemctl reboot || unlink "$0"' "$REBOOTING" "$1" ||
        die "the reboot cannot be started: $told"
    # The unit may not have begun yet.
    change touch "$REBOOTING"
}
