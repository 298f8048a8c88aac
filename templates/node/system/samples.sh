# --- a look into an image --------------------------------------------------------------------------------------------
# Owns the container that is created for this.

# This container is created to look into an image, and never starts.
SAMPLE=rancher-gen-volume-sample

remove_sample() { docker rm -fv "$SAMPLE" >/dev/null 2>&1 || true; }

create_sample() { # IMAGE [OPTIONS of `docker create`]
    local errors
    remove_sample
    errors=$(docker create --name "$SAMPLE" --net none "${@:2}" "$1" true 2>&1) || cannot_look_into "$1" "$errors"
}

cannot_look_into() { cannot_tell "Docker cannot show the files of $1, so the owner of a new volume is unknown. Run this again when it can. Docker says: $2"; } # IMAGE ERRORS

# Prints nothing if the image lacks the file.
sample_file() { # PATH
    local errors
    {
        errors=$(docker cp -L "$SAMPLE:$1" - 2>&1 >&3) || is_about_missing_file "${errors,,}" || cannot_look_into 'an image' "$errors"
    } 3>&1 | tar -xOf - 2>/dev/null
}

is_about_missing_file() { [[ $1 =~ no\ such|not\ find|not\ a\ directory ]] && ! is_unreached "$1"; } # ERRORS

# Prints UID:GID as Docker finds them, with the files of the image. Fails for a name that the image lacks.
ids_in_image() { # IMAGE USER[:GROUP]
    local user group uid gid
    IFS=: read -r user group <<<"$2"
    create_sample "$1"
    read -r uid gid < <(sample_file /etc/passwd | awk -F: -v user="$user" '($1 == user || $3 == user) && !found++ { print $3, $4 }')
    if [[ $user =~ ^[0-9]+$ ]]; then uid=$user; fi
    if [[ $group =~ ^[0-9]+$ ]]; then
        gid=$group
    elif [ -n "$group" ]; then
        gid=$(sample_file /etc/group | awk -F: -v group="$group" '$1 == group && !found++ { print $3 }')
    fi
    remove_sample
    [[ $uid:${gid:=0} =~ ^[0-9]+:[0-9]+$ ]] && echo "$uid:$gid"
}
