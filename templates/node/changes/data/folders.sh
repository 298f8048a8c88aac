# --- new folders -----------------------------------------------------------------------------------------------------
# Owns their creation and their owners.

# A starter and Compose cannot take over each other's containers, and Docker gives a new container new anonymous volumes.
announce_mode_change() {
    local name volume
    case $INSTALLED_MODE in '' | "$MODE") return ;; esac
    can_ask_docker || return 0
    for name in $STARTED; do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) continue ;; esac
        for volume in $(anonymous_volumes "$name"); do
            say "  note: in $MODE mode, $name starts with an empty anonymous volume. Its current data stays in the volume $volume"
        done
    done
}

# Docker would create a missing folder for root. A folder that has data keeps its owner.
create_folders() {
    local owner path name
    if [ ! -e "$HERE/installer/folders" ]; then return; fi
    while IFS=$TAB read -r owner path name; do
        if [ -e "$path" ]; then
            if [ ! -d "$path" ] || [ "$(stat -Lc %u "$path")" != 0 ] || [ "$(stat -Lc %u:%g "$path")" = "$owner" ]; then continue; fi
            if [ -n "$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit)" ]; then
                say "  note: $path has data and belongs to root, so it stays as it is. If $name cannot write there: chown -R $owner $path"
                continue
            fi
        else
            run mkdir -p "$path"
        fi
        progress volumes
        run chown "$owner" "$path"
        mark_changed
    done <"$HERE/installer/folders"
}
