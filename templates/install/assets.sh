# --- assets of neighbouring versions ---------------------------------------------------------------------------------
# Owns the calls of assets.sh around an installation. The unit of the containers points their mounts at the files.

# Prints the name under which the node has a container's next image. A pinned build gets the image's own tag only later.
tag_of_next_image() { # CONTAINER IMAGE
    local build=''
    read -r _ _ _ build _ < <(pinned_containers | awk -v name="$1" '$2 == name')
    if [ -n "$build" ]; then echo "$(repository_of "$2"):rancher-gen-$build"; else echo "$2"; fi
}

add_assets() { # add|stand-in CONTAINER
    local image told
    image=$(awk -F"$TAB" -v name="$2" '$1 == name { print $2; exit }' "$HERE/assets.list" 2>/dev/null)
    if [ -z "$image" ]; then return; fi
    waiting_for "the assets of $2" '' change_quietly bash "$HERE/assets.sh" "$1" "$2" "$(tag_of_next_image "$2" "$image")" ||
        die "no service was changed, because $told"
}

# A deployment does this on all nodes before it replaces a container, so each replica can answer for the pages of the others.
provide_assets() {
    local name
    if [ ! -e "$HERE/assets.list" ] || ! live || [ -n "$DRY" ] || ! engine_answers; then return 0; fi
    while read -r name; do add_assets add "$name" </dev/null; done < <(cut -f1 "$HERE/assets.list" | uniq)
}

# Comes after the stand-ins have ended. A held container still has the mounts of the earlier version.
remove_old_assets() {
    if [ ! -e "$STATE/assets" ] || [ -n "$HELD" ] || [ -n "$STILL" ]; then return; fi
    if [ -e "$HERE/assets.list" ]; then
        change bash "$HERE/assets.sh" prune || say "  note: the old assets in $STATE/assets cannot be removed"
    else
        change rm -rf "$STATE/assets"
    fi
}
