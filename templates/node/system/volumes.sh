# --- folders and volumes ---------------------------------------------------------------------------------------------
# Owns their paths and identities.

is_plain_volume() { [[ $1 == *'"Driver": "local"'* && $1 != *'"device":'* ]]; } # OUTPUT of `docker volume inspect`

# Prints the folder of a bind mount or of a named volume. Docker mounts other kinds of volumes only while they are in use.
path_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    docker_has volume "$1" || die "the volume $1 does not exist"
    is_plain_volume "$ANSWER" || die "the volume $1 is not a plain folder: copy its data yourself"
    print_from_docker volume inspect -f '{{.Mountpoint}}' "$1"
}

# Prints the time of birth, or else the inode. A new folder often gets the inode of a removed one, and overlays renumber theirs at boot.
identity_of() { # PATH
    local birth inode
    read -r birth inode < <(stat -Lc '%.9W %i' "$1" 2>/dev/null) || return
    # uutils leaves out the fraction here, and has it in the other format.
    if [[ $birth == [1-9]* && $birth != *.*[1-9]* ]]; then birth=$(date -d "$(stat -Lc %w "$1")" +%s.%N); fi
    if [[ $birth == [1-9]* ]]; then echo "$birth"; else echo "$inode"; fi
}

VOLUMES=/var/lib/docker/volumes

# Prints the path of a folder or volume, or nothing for a missing volume.
# Returns 1 for a volume that has no path, and 2 if Docker cannot tell.
locate_data() { # FOLDER|VOLUME
    local pattern='"Mountpoint": "([^"]*)"'
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    if ! command -v docker >/dev/null; then echo "$VOLUMES/$1/_data" && return; fi
    if docker_is_stopped; then return 2; fi
    try_docker volume inspect "$1"
    case $? in
    0) is_plain_volume "$ANSWER" && [[ $ANSWER =~ $pattern ]] && echo "${BASH_REMATCH[1]}" ;;
    1) return 0 ;;
    *) return 2 ;;
    esac
}

data_exists() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then [ -e "$1" ]; else docker_has volume "$1"; fi
}

# A container keeps the folder that it started with, also when a disk is mounted over it or the folder is renamed.
# Prints a line for each folder or volume of which a running container sees another one than the node:
# NAME<tab>FOLDER<tab>the path at which the node finds the container's.
hidden_mounts() { # CONTAINERS
    local name pid folder source target
    # shellcheck disable=SC2016 # Docker expands it
    local format='{{$name := .Name}}{{$pid := .State.Pid}}{{range .Mounts}}{{$name}}|{{$pid}}|{{or (index . "Name") .Source}}|{{.Source}}|{{.Destination}}{{println}}{{end}}'
    if [ "$#" = 0 ] || docker_is_stopped; then return; fi
    ask_docker inspect --type=container -f "$format" "$@"
    while IFS='|' read -r name pid folder source target; do
        if [ "${pid:-0}" = 0 ] || [ ! -d "/proc/$pid/root$target" ] || [ "/proc/$pid/root$target" -ef "$source" ]; then continue; fi
        # If the target is a symbolic link of the image, it leads somewhere else from here.
        if grep -qF " $target " "/proc/$pid/mountinfo" 2>/dev/null; then printf '%s\t%s\t%s\n' "${name#/}" "$folder" "/proc/$pid/root$target"; fi
    done <<<"$ANSWER"
}
