# --- disks and folders -----------------------------------------------------------------------------------------------
# Owns the questions about mounts, and about the contents of a folder.

FSTAB=/etc/fstab

# Folders do not count, because Docker creates them for the mounts inside a mount.
is_empty() { # PATH
    local found
    if [ ! -e "$1" ]; then return 0; fi
    found=$(find -H "$1" -name lost+found -prune -o ! -type d -print -quit 2>/dev/null) && [ -z "$found" ]
}

# Prints a mount point of fstab that contains a path, and fails unless nothing is mounted there.
missing_mount_of() { # PATH
    local path source target options
    if [ -z "$1" ] || [ ! -e "$FSTAB" ]; then return 1; fi
    path=$(readlink -m "$1")
    while read -r source target _ options _ || [ -n "$source" ]; do
        target=${target//\\040/ } target=${target%/}
        if [[ $source == '#'* || $target != /* || ,$options, == *,noauto,* || $path/ != "$target"/* ]]; then continue; fi
        if ! mountpoint -q "$target"; then echo "$target" && return; fi
    done <"$FSTAB"
    return 1
}

# It needs no answer from Docker.
docker_root() { sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null | grep . || echo /var/lib/docker; }

# Prints the mount point of the disk that Docker's own folder is missing with.
missing_mount_of_docker() {
    local root
    root=$(docker_root)
    is_empty "$root" && missing_mount_of "$root"
}
