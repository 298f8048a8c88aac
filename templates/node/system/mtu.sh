# --- the MTU of this node -----------------------------------------------------------------------------------------------
# Owns the size of packets that containers may send, for guard.sh. Docker's default is 1500 on any node.

# Prints the smallest MTU on the way to the other nodes and to the internet. It fails if that is not below Docker's default.
small_mtu() {
    local device mtu smallest=1500 address
    # Before a stand-in starts, the script runs from the new folder, where it is below `installer`.
    address=$(sed -n "s/^ADDRESSES=['\"]*\([0-9.]*\).*/\1/p" "${HERE%/installer}/iptables/firewall.conf" 2>/dev/null)
    while read -r device; do
        if read -r mtu 2>/dev/null <"/sys/class/net/$device/mtu" && [ "$mtu" -lt "$smallest" ]; then smallest=$mtu; fi
    done < <(
        ip -4 -o route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'
        if [ -n "$address" ]; then ip -o addr show to "$address" | awk '{ print $2 }'; fi
    )
    [ "$smallest" -lt 1500 ] && echo "$smallest"
}

# Most nodes have no such interface at all, which needs no process to find out.
has_small_mtu() {
    local file mtu
    for file in /sys/class/net/*/mtu; do
        if read -r mtu 2>/dev/null <"$file" && [ "$mtu" -lt 1500 ]; then return 0; fi
    done
    return 1
}
