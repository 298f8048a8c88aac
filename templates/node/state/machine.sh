# --- the machine that was installed ----------------------------------------------------------------------------------
# Owns its record, which tells it from a machine with a copy of its disk.

# A digest of /etc/machine-id, and the node's address if the machine had that. Without this record, no machine is a copy.
# The hardware's UUID is left out, because a provider can change it without any copy.
MACHINE_RECORD=/var/lib/rancher-gen/machine
MACHINE_ID=/etc/machine-id

find_system_id() { read_file "$MACHINE_ID" && find_digest_of rancher-gen "$FILE_TEXT"; } # sets DIGEST

# machine-id(5) asks programs not to publish the id itself.
machine_in_backups() { { echo rancher-gen && cat "$MACHINE_ID" /sys/class/dmi/id/product_uuid; } 2>/dev/null | sha256sum | cut -c1-8; }

# Without an answer, the backups and the alerts go on.
lacks_address() { # ADDRESS
    local found
    found=$(ip -o address show to "$1" 2>/dev/null) && [ -z "$found" ]
}

record_machine() {
    local address=${MACHINE_ADDRESS:-${ADDRESSES%% *}}
    if lacks_address "$address"; then address=''; fi
    find_system_id
    put_setting "$MACHINE_RECORD" "$DIGEST $address"
}

# Sets DIFFERENCE. A copy cannot tell itself from a server that has got a new address: only a deployment decides that.
is_other_machine() {
    local id address
    read -r id address 2>/dev/null <"$MACHINE_RECORD" || return 1
    if [ -n "$address" ] && lacks_address "$address"; then
        DIFFERENCE="this machine lacks the address $address, with which it was installed"
        return 0
    fi
    find_system_id
    DIFFERENCE='this machine has another machine-id than at its installation'
    [ "$DIGEST" != "$id" ]
}
