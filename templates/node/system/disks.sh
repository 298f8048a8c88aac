# --- disks and folders -----------------------------------------------------------------------------------------------
# Owns the questions about mounts, and about the contents of a folder.

FSTAB=/etc/fstab
MOUNT_UNITS=/etc/systemd/system

# Folders do not count, because Docker creates them for the mounts inside a mount.
is_empty() { # PATH
    local found
    if [ ! -e "$1" ]; then return 0; fi
    found=$(find -H "$1" -name lost+found -prune -o ! -type d -print -quit 2>/dev/null) && [ -z "$found" ]
}

# Succeeds if a folder has a file that was written after some time, and was copied here later with its times.
# A service that starts anew writes its files after their birth, and the files of an image have whole seconds.
has_copied_files() { # PATH SECONDS since 1970
    find -H "$1" -type f -newermt "@$2" -print0 2>/dev/null | TZ=UTC xargs -0r stat -c '%y|%w' 2>/dev/null |
        awk -F'|' '$1 !~ /\.000000000/ && $2 ~ /^[0-9]/ && $1 < $2 { found = 1 } found || NR == 1000 { exit } END { exit !found }'
}

# The mount points that a boot should fill, a line each.
mount_points_of_fstab() {
    local source target options
    if [ ! -e "$FSTAB" ]; then return; fi
    while read -r source target _ options _ || [ -n "$source" ]; do
        target=${target//\\040/ }
        if [[ $source != '#'* && ,$options, != *,noauto,* ]]; then echo "${target%/}"; fi
    done <"$FSTAB"
}

# Only an enabled unit has a link in such a folder.
mount_points_of_units() {
    sed -n 's|/*[[:space:]]*$||; s|^[[:space:]]*Where[[:space:]]*=[[:space:]]*||p' "$MOUNT_UNITS"/*.{wants,requires}/*.{mount,automount} 2>/dev/null
}

# Prints such a mount point that contains a path, and fails unless nothing is mounted there. If that is unknown, the data waits too.
missing_mount_of() { # PATH
    local path target
    if [ -z "$1" ]; then return 1; fi
    path=$(readlink -m "$1")
    while IFS= read -r target; do
        if [[ $target == /* && $path/ == "$target"/* ]] && ! mountpoint -q "$target"; then echo "$target" && return; fi
    done < <(mount_points_of_fstab; mount_points_of_units)
    return 1
}

# `mount` reads only fstab, and systemctl finds the unit of a path.
command_to_mount() { # MOUNT-POINT
    if has_line "$(mount_points_of_fstab)" "$1"; then printf 'mount %q' "$1"; else printf 'systemctl start %q' "$1"; fi
}

# It needs no answer from Docker.
docker_root() { sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null | grep . || echo /var/lib/docker; }

# Prints the mount point of the disk that Docker's own folder is missing with.
missing_mount_of_docker() {
    local root
    root=$(docker_root)
    is_empty "$root" && missing_mount_of "$root"
}

# Fails if a disk with one of these files has not answered in time. No signal ends such a wait, so its process keeps none of our output.
disks_answer() { # SECONDS FILES
    local file
    read -rt "$1" _ < <(
        exec 2>/dev/null 4>&- 5>&- 8>&- </dev/null
        for file in "${@:2}"; do
            # This writes the inode, and changes neither the content nor the time of the file.
            if [ -f "$file" ]; then touch --no-create --reference="$file" "$file" && sync "$file"; fi
        done
        echo
    )
}
