# --- the owners of new named volumes ---------------------------------------------------------------------------------
# Owns their creation for a user other than root. A volume that has files keeps its owner.
#
# Docker creates a volume for root. Whenever it creates a container while the volume is empty, it copies the image's folder
# at that place into the volume, with its owner. Most images of applications have no such folder, or one of root.

# This container is created to look into an image, and never starts.
SAMPLE=rancher-gen-volume-sample

# Prints a line for each mount of a volume, the writers first: the volume, the container, the writer, and the entry of `volumes`.
# The writer is `owner=` with the ids of `volume-owner`, `user=` with the value of `user` if there is one, or `none`.
mounts_of_volume() { awk -F"$TAB" -v volume="$1" '$1 == volume' "$HERE/volumes.list"; } # VOLUME

# Prints the image that a container is about to get. Fails if the container does not run in this mode, or the image is missing.
next_image_of() { # CONTAINER
    local row stack name image build
    for row in "${CONTAINERS[@]}"; do # never empty
        read -r stack name image <<<"$row"
        if [ "$name" != "$1" ] || ! has_line "$(needed_stacks)" "$stack"; then continue; fi
        # The tag can still name the running build.
        build=$(pinned_containers | awk -v name="$1" '$2 == name { print $4; exit }')
        if [ -n "$build" ]; then image=$(repository_of "$image"):rancher-gen-$build; fi
        docker inspect --type=image -f '{{.Id}}' "$image" 2>/dev/null
        return
    done
    return 1
}

remove_sample() { docker rm -fv "$SAMPLE" >/dev/null 2>&1 || true; }

create_sample() { # IMAGE [OPTIONS of `docker create`]
    remove_sample
    docker create --name "$SAMPLE" --net none "${@:2}" "$1" true >/dev/null 2>&1
}

sample_file() { docker cp -L "$SAMPLE:$1" - 2>/dev/null | tar -xOf - 2>/dev/null; } # PATH

# Prints UID:GID as Docker finds them, with the files of the image. Fails for a name that the image lacks.
ids_in_image() { # IMAGE USER[:GROUP]
    local user group uid gid
    IFS=: read -r user group <<<"$2"
    create_sample "$1" || return
    read -r uid gid < <(sample_file /etc/passwd | awk -F: -v user="$user" '$1 == user || $3 == user { print $3, $4; exit }')
    if [[ $user =~ ^[0-9]+$ ]]; then uid=$user; fi
    if [[ $group =~ ^[0-9]+$ ]]; then
        gid=$group
    elif [ -n "$group" ]; then
        gid=$(sample_file /etc/group | awk -F: -v group="$group" '$1 == group { print $3; exit }')
    fi
    remove_sample
    [[ $uid:${gid:=0} =~ ^[0-9]+:[0-9]+$ ]] && echo "$uid:$gid"
}

# Prints UID:GID of the first writer that is not root.
writer_of_volume() { # VOLUME
    local name writer image user ids
    while IFS=$TAB read -r _ name writer _; do
        if [[ $writer != user=* ]] || ! image=$(next_image_of "$name"); then continue; fi
        user=${writer#user=}
        if [ -z "$user" ]; then user=$(docker inspect --type=image -f '{{.Config.User}}' "$image" 2>/dev/null); fi
        case ${user%%:*} in '' | 0 | root) continue ;; esac
        if ids=$(change ids_in_image "$image" "$user") && [[ $ids != 0:* ]]; then echo "$ids" && return; fi
    done < <(mounts_of_volume "$1")
    return 1
}

can_write() { # UID:GID FOLDER
    local uid gid mode
    read -r uid gid mode < <(stat -c '%u %g %A' "$2")
    if [ "$uid" = "${1%:*}" ]; then
        [[ $mode == ??w* ]]
    elif [ "$gid" = "${1#*:}" ]; then
        [[ $mode == ?????w* ]]
    else
        [[ $mode == ????????w* ]]
    fi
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
    folder=$(locate_data "$1") || return 0
    if [ -n "$folder" ] && [ -n "$(ls -A "$folder")" ]; then return; fi
    owner=$(mounts_of_volume "$1" | sed -n "1s/.*${TAB}owner=\([0-9:]*\)$TAB.*/\1/p")
    if [ -z "$owner" ]; then
        # A dry run creates no container, so it cannot look into an image.
        if [ -n "$DRY" ] || { [ -n "$folder" ] && [ "$(stat -c %u "$folder")" != 0 ]; }; then return; fi
        owner=$(writer_of_volume "$1") || return 0
    fi
    if [ -z "$folder" ]; then
        run docker volume create --name "$1"
        if [ -n "$DRY" ] || ! folder=$(locate_data "$1"); then return 0; fi
    fi
    if can_write "$owner" "$folder"; then return; fi
    run chown "$owner" "$folder"
    if [ -n "$DRY" ]; then mark_changed; fi
    change outlast_copies "$1" "$folder" "$owner" || die "the volume $1 cannot be given to the user $owner"
}

# A held service can still be waiting for a copy of its data, which needs an empty volume. So can a job that has not had its turn.
give_volumes() { # [CONTAINER]: only those of this one
    local volume name seen=' '
    if [ ! -e "$HERE/volumes.list" ] || docker_is_stopped || ! engine_answers; then return; fi
    while IFS=$TAB read -r volume name _; do
        if [ "$name" != "${1-$name}" ] || [[ $seen == *" $volume "* ]]; then continue; fi
        if [ "$#" = 0 ] && { is_held "$name" || [ "$(job_field "$name" 3)" = once ]; }; then continue; fi
        give_volume "$volume" </dev/null
        seen+="$volume "
    done <"$HERE/volumes.list"
}
