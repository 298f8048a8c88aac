# --- the installed mesh ----------------------------------------------------------------------------------------------
# Owns the place of its script, its key and its members. mesh.sh writes them.

MESH_FOLDER=/var/lib/rancher-gen/mesh

has_mesh() { [ -e "$MESH_FOLDER/mesh.sh" ]; }

installed_mesh() { bash "$MESH_FOLDER/mesh.sh" "$@"; } # ARGUMENTS

# Prints NAME ADDRESS ENDPOINT PUBLIC-KEY of each member, also of this node.
mesh_members() { print_file "$MESH_FOLDER/members"; }

# Sets JOINED_ADDRESS to this node's address in the tunnel.
# shellcheck disable=SC2034 # guard.sh and mesh.sh do not use it
find_joined_address() {
    local pattern=$'\n'"ADDRESS=['\"]*([0-9.]+)"
    read_file "$MESH_FOLDER/mesh.conf"
    [[ $FILE_TEXT =~ $pattern ]] && JOINED_ADDRESS=${BASH_REMATCH[1]}
}
