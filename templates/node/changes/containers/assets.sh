# --- assets of neighbouring versions ---------------------------------------------------------------------------------
# Owns the calls of assets.sh around an installation. The unit of the containers points their mounts at the files.

# An image that is still missing gets its assets from the unit, which pulls it.
add_assets() { # add|stand-in CONTAINER
    local image told
    if [ ! -e "$HERE/installer/assets.list" ] || ! has_line "$(cut -f1 "$HERE/installer/assets.list")" "$2"; then return 0; fi
    image=$(next_image_of "$2") || return 0
    progress assets "$2"
    waiting_for "the assets of $2" '' change_quietly bash "$HERE/installer/assets.sh" "$1" "$2" "$image" ||
        die "no service was changed, because $told"
}

# A deployment does this on all nodes before it replaces a container, so each replica can answer for the pages of the others.
provide_assets() {
    local name
    if [ ! -e "$HERE/installer/assets.list" ] || ! live || [ -n "$DRY" ] || ! engine_answers; then return 0; fi
    while read -r name; do add_assets add "$name" </dev/null; done < <(cut -f1 "$HERE/installer/assets.list" | uniq)
}

# Comes after the stand-ins have ended. A held container still has the mounts of the earlier version.
remove_old_assets() {
    if ! has_assets || [ -n "$HELD" ] || [ -n "$STILL" ]; then return; fi
    if [ -e "$HERE/installer/assets.list" ]; then
        change bash "$HERE/installer/assets.sh" prune || say "  note: the old assets cannot be removed"
    else
        forget_assets
    fi
}
