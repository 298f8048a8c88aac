# --- the known updates -----------------------------------------------------------------------------------------------
# Owns their cache. apt needs seconds for that list, and the watcher asks each minute.

KNOWN_UPDATES=/run/rancher-gen-security-updates
APT_STATE=(/var/lib/dpkg/status /var/lib/apt/lists)

# Fails if apt has changed since they were noted.
print_known_updates() { [[ $KNOWN_UPDATES -nt ${APT_STATE[0]} && $KNOWN_UPDATES -nt ${APT_STATE[1]} ]] && print_file "$KNOWN_UPDATES"; }

note_known_updates() { change_lock replace_file 022 "$KNOWN_UPDATES" "$1"; } # LINES
