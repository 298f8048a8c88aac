# --- the mesh --------------------------------------------------------------------------------------------------------
# Owns the reports that tell `deploy` whether the nodes have to exchange their keys.

wants_mesh() { [ -e "$HERE/mesh/mesh.sh" ]; }

report_mesh() {
    local name address endpoint key
    if ! has_mesh || ! find_joined_address; then return; fi
    report_string mesh-address "$JOINED_ADDRESS"
    while read -r name address endpoint key; do report_row mesh-members "$name" "$address" "$endpoint" "$key"; done < <(mesh_members)
}

report_mesh_change() {
    wants_mesh || return 0
    try_mesh bash "$HERE/mesh/mesh.sh" is-current
    case $? in
    1) report joins-mesh true ;;
    2) cannot_tell "$ANSWER" ;;
    esac
}

lacks_wireguard() {
    [ ! -e /sys/module/wireguard ] && ! command -v wireguard-go wireguard >/dev/null && ! modprobe -qn wireguard 2>/dev/null
}
