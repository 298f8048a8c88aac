# --- the definition of a one-off container ---------------------------------------------------------------------------
# Owns the files that `rancher-gen run` derives from an installed compose file, and brings in this folder.
#
# one-off.yaml has the service `one-off`. one-off.list has the values that this node decides on, as KIND<tab>VALUE:
#   version       that of the file format, in YAML, if the file has one
#   image         the name of the image
#   environment   the variables, in YAML
#   mount         a folder, file or volume, a tab, and its entry of `volumes` in YAML
#   writable      a folder, file or volume that is not read-only

has_one_off_definition() { [ -e "$HERE/one-off.yaml" ]; }

one_off_definition() { print_file "$HERE/one-off.yaml"; }

one_off_values() { sed -n "s/^$1$TAB//p" "$HERE/one-off.list"; } # KIND

# Prints the file that Compose merges into the definition.
one_off_override() { # IMAGE ENVIRONMENT|'' VOLUMES: the last two in YAML
    one_off_values version | prefixed 'version: '
    printf '%s\n' services: '  one-off:' "    image: \"$1\"" "    environment: ${2:-[]}" "    volumes: $3"
}
