# --- the mesh --------------------------------------------------------------------------------------------------------
# Owns the calls of mesh.sh that change the tunnel, and the checks before them.

# The topology knows only the networks that it names.
mesh_range_is_free() {
    local route range
    if ! wants_mesh || { find_joined_address && [ "$JOINED_ADDRESS" = "$ADDRESSES" ]; }; then return; fi
    range=$(sed -n "s/^RANGE=['\"]*\([0-9./]*\).*/\1/p" "$HERE/mesh/mesh.conf")
    ask_network ip -4 route show type unicast root "$range"
    if route=$(printf %s "$ANSWER" | grep -vm1 ' dev rgen-mesh '); then
        die "this host already has a route to ${route%% *}, inside the range of the mesh, and nothing was changed. Write a free range: \`mesh: {kind: wireguard, cidr: RANGE}\`"
    fi
}

# The services listen on the address in the tunnel.
require_mesh() {
    if ! wants_mesh || ! live || [ -n "$DRY" ] || ! lacks_address "$ADDRESSES"; then return; fi
    die "the tunnel to the other nodes is not up, and no service was changed. Run \`$(operator_command deploy)\`, or exchange the keys with $HERE/mesh/mesh.sh"
}

leave_mesh() {
    local told
    if ! live || ! has_mesh; then return; fi
    say "  mesh.sh remove"
    change_quietly installed_mesh remove || die "${told##*mesh.sh: }"
}

mesh_action() { # key|join|await=NAMES|revert|leave
    local told words
    IFS='=,' read -ra words <<<"$1"
    case $1 in
    leave) leave_mesh && return ;;
    key | join | await=* | revert) wants_mesh || die "the topology of this folder has no \`mesh\`" ;;
    *) usage ;;
    esac
    waiting_for 'the tunnel to the other nodes' '' change_quietly bash "$HERE/mesh/mesh.sh" "${words[@]}" || die "${told##*mesh.sh: }" # never empty
    if [ "$1" = key ]; then report_string mesh-key "${told##* }"; fi
    if [[ $1/$told == revert/*reverted ]]; then report changed true; fi
}
