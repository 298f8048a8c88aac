# --- the node's link to the other nodes ----------------------------------------------------------------------------------
# Owns the report of a WireGuard tunnel that carries its address, and the note about networks with too large an MTU.

# Reports the tunnel's port, the endpoint and the allowed addresses of each peer. `deploy` compares them with the new rules.
# A peer to which this node sends keepalives needs no rule, and Tailscale opens its way from the inside too.
report_tunnel() {
    local device dump port endpoint allowed keepalive
    read -r _ device _ < <(ip -o addr show to "${MACHINE_ADDRESS:-${ADDRESSES%% *}}" 2>/dev/null) || return 0
    # The first line has the private key, which stays in this variable.
    if ! command -v wg >/dev/null || ! dump=$(wg show "$device" dump 2>/dev/null); then
        if file_has_line "/sys/class/net/$device/uevent" DEVTYPE=wireguard; then
            say "  note: its address is on the WireGuard interface $device. Without the package wireguard-tools, nothing checks that the firewall keeps that tunnel open"
        fi
        return 0
    fi
    {
        read -r _ _ port _
        while read -r _ _ endpoint allowed _ _ _ keepalive; do
            if [ "$keepalive" != off ]; then continue; fi
            endpoint=${endpoint%:*}
            report_row tunnel-peers "$device" "$port" "${endpoint//[][]/}" "$allowed"
        done
    } < <(printf '%s\n' "$dump")
}

# Docker cannot change the MTU of a network, and a new network needs new containers. So this is the user's decision.
tell_large_mtu() {
    local mtu row name present remedy
    if [ -z "${NETWORKS[*]-}" ] || ! has_small_mtu || ! mtu=$(small_mtu) || docker_is_stopped || ! engine_answers; then return; fi
    for row in "${NETWORKS[@]}"; do # never empty
        name=${row%% *}
        ask_docker network inspect -f '{{index .Options "com.docker.network.driver.mtu"}}' "$name" || continue
        present=$ANSWER
        [[ $present =~ ^[0-9]+$ ]] || present=1500
        if [ "$present" -le "$mtu" ]; then continue; fi
        case $name in
        rancher-gen-*) remedy="choose another free range, such as \`network: {service-network: 172.16.248.0/22}\`" ;;
        *) remedy="write \`mtu: $mtu\` for its bridge" ;;
        esac
        say "  note: the Docker network $name has the MTU $present, and this node only $mtu, so large transfers of its containers can hang. To replace the network and its containers, $remedy"
    done
}
