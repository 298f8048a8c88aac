# --- the contents of folders -----------------------------------------------------------------------------------------
# Owns their comparison, their archives and their owners.

has_files() { # FOLDER
    local found
    [ -d "$1/" ] || return 1
    found=$(find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit 2>&1) || cannot_tell "$1 cannot be read, so nothing more was changed: $found"
    [ -n "$found" ]
}

# A volume that cannot be looked into can have some.
has_contents() { # FOLDER|VOLUME
    local path
    path=$(locate_data "$1") || return 0
    [ -n "$path" ] && has_files "$path"
}

# Extended attributes include ACLs and capabilities. The label of SELinux follows from the policy of each node.
ATTRIBUTES=(--xattrs '--xattrs-include=*' --xattrs-exclude=security.selinux)

# Lists the entries that a copy has. tar skips sockets, and lost+found belongs to the file system.
entries() ( # PATH EXPRESSION of find
    cd "$1" && find . -path ./lost+found -prune -o ! -type s "${@:2}" | sort -z
)

# It changes with each write, and needs no file to be read.
fingerprint() { entries "$1" -printf '%p %s %C@\0' | sha256sum | cut -d' ' -f1; } # PATH

# The users of a package have other numbers on each node, so owners do not count.
checksum() ( # PATH
    set -o pipefail
    { entries "$1" -printf '%p %y %m %l\0' && entries "$1" -type f -print0 | (cd "$1" && xargs -0r sha256sum); } | sha256sum | cut -d' ' -f1
)

. compose/sync-disk.sh

unpack() { # PATH OWNERS
    local told
    # tar only warns if the file system cannot hold an attribute.
    if ! told=$(mkdir -p "$1" && tar -C "$1" "$2" "${ATTRIBUTES[@]}" -xpf - 2>&1) || [[ $told == *'Cannot set'* ]]; then # never empty
        head -n 5 <<<"$told" >&2
        return 1
    fi
    sync_disk_of "$1/"
}

# Gives a folder the contents of its scratch copy. A mount point cannot be renamed, so its contents are copied.
exchange_folder() { # PATH COPY ASIDE
    if mountpoint -q "$1"; then
        is_empty "$1" || { cp -aT "$1" "$3.partial" && sync && mv -T "$3.partial" "$3" && sync; } || { rm -rf "$3.partial" && return 1; }
        remove_partial_copy "$1" && cp -aT "$2" "$1" && rm -rf "$2"
    else
        { [ ! -e "$1" ] || rmdir "$1" 2>/dev/null || mv -T "$1" "$3"; } && mv -T "$2" "$1"
    fi && sync
}

# The original of an incomplete copy is on the sending node, and no service has used the copy.
remove_partial_copy() { change find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +; } # PATH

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

id_of() { # passwd|group NAME
    case $2 in
    *[!0-9]*) if live; then getent "$1" "$2"; else grep -s "^$2:" "$ROOT/etc/$1"; fi | cut -d: -f3 | grep . ;;
    *) echo "$2" ;;
    esac
}

numeric_owner() { # USER[:GROUP]
    local user group
    if [[ $1 =~ ^[0-9]+:[0-9]+$ ]]; then echo "$1" && return; fi
    IFS=: read -r user group <<<"$1"
    user=$(id_of passwd "$user") && group=$(id_of group "${group:-0}") && echo "$user:$group"
}
