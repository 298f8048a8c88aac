# --- the owners of new named volumes ---------------------------------------------------------------------------------
# Owns their creation for a user other than root. A volume that has files keeps its owner.
#
# Docker creates a volume for root. Whenever it creates a container while the volume is empty, it copies the image's folder
# at that place into the volume, with its owner. Most images of applications have no such folder, or one of root.

# Prints UID:GID of the first writer that is not root.
writer_of_volume() { # VOLUME
    local name writer image user ids
    while IFS=$TAB read -r _ name writer _; do
        if [[ $writer != user=* ]] || ! image=$(next_image_of "$name"); then continue; fi
        user=${writer#user=}
        if [ -z "$user" ]; then user=$(print_from_docker inspect --type=image -f '{{.Config.User}}' "$image"); fi
        case ${user%%:*} in '' | 0 | root) continue ;; esac
        if ids=$(change ids_in_image "$image" "$user") && [[ $ids != 0:* ]]; then echo "$ids" && return; fi
    done < <(mounts_of_volume "$1")
    return 1
}

# Lets Docker copy the folder of each image now, and corrects the owner afterwards.
outlast_copies() { # VOLUME FOLDER UID:GID
    local name mount image
    while IFS=$TAB read -r _ name _ mount; do
        if [ -n "$(ls -A "$2")" ] || ! image=$(next_image_of "$name"); then continue; fi
        create_sample "$image" -v "$mount"
        remove_sample
        if can_write "$3" "$2"; then continue; fi
        # Docker copies nothing into a volume with an entry. Checks for empty folders ignore this name, because a new disk has it too.
        if [ -z "$(ls -A "$2")" ]; then mkdir "$2/lost+found" || return; fi
        chown -hR "$3" "$2" || return
    done < <(mounts_of_volume "$1")
}

give_volume() { # VOLUME
    local folder owner
    folder=$(path_if_known "$1") || return 0
    if [ -n "$folder" ] && [ -n "$(ls -A "$folder")" ]; then return; fi
    owner=$(mounts_of_volume "$1" | sed -n "1s/.*${TAB}owner=\([0-9:]*\)$TAB.*/\1/p")
    if [ -z "$owner" ]; then
        # A dry run creates no container, so it cannot look into an image.
        if [ -n "$DRY" ] || { [ -n "$folder" ] && [ "$(stat -c %u "$folder")" != 0 ]; }; then return; fi
        owner=$(writer_of_volume "$1") || return 0
    fi
    if [ -z "$folder" ]; then
        progress volumes
        run docker volume create --name "$1"
        if [ -n "$DRY" ] || ! folder=$(path_if_known "$1"); then return 0; fi
    fi
    if can_write "$owner" "$folder"; then return; fi
    run chown "$owner" "$folder"
    if [ -n "$DRY" ]; then mark_changed; fi
    change outlast_copies "$1" "$folder" "$owner" || die "the volume $1 cannot be given to the user $owner"
}

# A held service can still be waiting for a copy of its data, which needs an empty volume. So can a job that has not had its turn.
give_volumes() { # [CONTAINER]: only those of this one
    local volume name seen=' '
    if [ ! -e "$HERE/installer/volumes.list" ] || docker_is_stopped || ! engine_answers; then return; fi
    while IFS=$TAB read -r volume name _; do
        if [ "$name" != "${1-$name}" ] || [[ $seen == *" $volume "* ]]; then continue; fi
        if [ "$#" = 0 ] && { is_held "$name" || [ "$(job_field "$name" 3)" = once ]; }; then continue; fi
        give_volume "$volume" </dev/null
        seen+="$volume "
    done <"$HERE/installer/volumes.list"
}
