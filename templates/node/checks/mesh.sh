# --- the tunnel to the other nodes -----------------------------------------------------------------------------------
# Owns its check.

check_mesh() {
    has_mesh || return 0
    try_mesh installed_mesh fault
    case $? in
    0) broken_promise tunnel - "the WireGuard tunnel $ANSWER" 'To restore it' "$(command_to_install_again)" repairs ;;
    1) check_mesh_sessions ;;
    *) mesh_is_unchecked "$ANSWER" ;;
    esac
}

check_mesh_sessions() {
    local name endpoint
    if ! try_mesh installed_mesh silent; then
        mesh_is_unchecked "$ANSWER"
        return
    fi
    while read -r name endpoint; do
        if [ -z "$name" ]; then continue; fi
        broken_promise tunnel "$name" "the WireGuard tunnel to $name is dead, so no traffic passes. That node is off, lacks this node's key, or $endpoint/udp is blocked" \
            'To see the last handshake, run there' 'wg show rgen-mesh' looks
    done <<<"$ANSWER"
}

# The other checks go on, and the open alerts about single members neither end nor count again.
mesh_is_unchecked() { # REASON
    local reason=${1//$'\n'/ } name
    # The watcher reads no result. Its text goes into a chat, so it gets no output of another program.
    if [ -z "$WITH_RESULT" ]; then reason=${reason%%:*}; fi
    broken_promise tunnel - "the WireGuard tunnel cannot be checked. $reason" 'To see the tunnel, run there' 'wg show rgen-mesh' looks
    while read -r name _; do undecided tunnel "$name"; done < <(mesh_members)
}
