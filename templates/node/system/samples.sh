# --- a look into an image --------------------------------------------------------------------------------------------
# Owns the container that is created for this.

# This container is created to look into an image, and never starts.
SAMPLE=rancher-gen-volume-sample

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
