# --- the tunnel to the other nodes -----------------------------------------------------------------------------------
# Owns its check.

check_mesh() {
    local fault name endpoint
    has_mesh || return 0
    if fault=$(installed_mesh fault); then
        broken_promise tunnel - "the WireGuard tunnel $fault" 'To restore it' "$(command_to_install_again)" repairs
        return
    fi
    while read -r name endpoint; do
        broken_promise tunnel "$name" "the WireGuard tunnel to $name is dead, so no traffic passes. That node is off, lacks this node's key, or $endpoint/udp is blocked" \
            'To see the last handshake, run there' 'wg show rgen-mesh' looks
    done < <(installed_mesh silent)
}
