#!/bin/bash
# Gives containers the assets of their own image, and those of the versions before and after it. Rendered by rancher-gen.
#
#   assets.sh use                        point each mount at the files for its image; the unit runs this before `up`
#   assets.sh add CONTAINER IMAGE        give a running container the files of its next image, and prepare the next folder
#   assets.sh stand-in CONTAINER IMAGE   the same, and point the mounts of the container's stand-in at that folder
#   assets.sh start CONTAINER            start a stand-in that has the mounts of the container itself, with that folder
#   assets.sh prune                      remove the folders that no container needs; all containers must have been replaced
#
# assets.list has a line for each folder of each container. The store of such a folder has:
#
#   own/ID            the files of the image with this id
#   served/ID         hard links to them, and to the files with other names in the other images
#   containers/NAME   a link to served/ID, which Docker follows when the container starts
#
# A folder in served/ only gains files while it is mounted, because a server can have listed them at its start.
set -euo pipefail
shopt -s nullglob
umask 022

LIST=$(dirname "${BASH_SOURCE[0]}")/assets.list
ASSETS=/var/lib/rancher-gen/assets
HELD=/var/lib/rancher-gen/held
# This container is never started, so an image needs no shell.
READER=rancher-gen-assets

die() {
    echo "$*" >&2
    exit 1
}

# `sync -f` also reports the errors of delayed writes. Before coreutils 8.24, only `sync` exists.
sync_disk_of() { if sync --help | grep -qe --file-system; then sync -f "$1"; else sync; fi; } # FOLDER

# Sets ID, and fails if the object does not exist.
find_image_id() { # image|container NAME
    local format='{{.Id}}'
    if [ "$1" = container ]; then format='{{.Image}}'; fi
    if ID=$(docker inspect "--type=$1" -f "$format" "$2" 2>&1); then
        # Warnings come before the answer.
        ID=${ID##*$'\n'} ID=${ID#sha256:}
        return
    fi
    [[ ${ID,,} =~ no\ such\ (object|$1)|layer\ does\ not\ exist ]] || die "Docker cannot tell whether it has the $1 $2: $ID"
    return 1
}

# Copies a folder out of an image, and prints the reason if that fails.
extract() { # ID FOLDER STORE
    local target=$3/own/$1 code=0
    if [ -d "$target" ]; then return; fi
    docker rm -fv "$READER" >/dev/null 2>&1 || true
    { rm -rf "$3/new" && mkdir -p "$3/new" "$3/own"; } 2>&1 || return
    { docker create --name "$READER" --net none --entrypoint /none "$1" >/dev/null; } 2>&1 || return
    # The archive keeps the owners. With the dot, Docker follows a link to a folder, and refuses a file.
    { docker cp "$READER:$2/." - | tar -C "$3/new" --numeric-owner -xpf -; } 2>&1 || code=1
    docker rm -fv "$READER" >/dev/null 2>&1 || true
    if [ "$code" = 0 ] && [ -z "$(ls "$3/new")" ]; then echo 'the folder is empty' && code=1; fi
    if [ "$code" != 0 ]; then rm -rf "$3/new" && return 1; fi
    { sync_disk_of "$3/new" && mv -T "$3/new" "$target"; } 2>&1
}

# Hidden files are left out, because Sprockets would read the hidden manifest of another version. It follows no link of an image.
link_missing() { # FROM TO
    local source target missing=()
    for source in "$1"/*; do
        target=$2/${source##*/}
        if [[ ! -e $target && ! -L $target ]]; then
            missing+=("$source")
        elif [[ -d $source && ! -L $source && -d $target && ! -L $target ]]; then
            link_missing "$source" "$target"
        fi
    done
    if [ -n "${missing[*]-}" ]; then printf '%s\0' "${missing[@]}" | xargs -0 cp -al -t "$2"; fi # never empty
}

share() { # ID STORE
    local own served
    if [ ! -d "$2/served/$1" ]; then
        rm -rf "$2/new"
        mkdir -p "$2/served"
        cp -al "$2/own/$1" "$2/new"
        mv -T "$2/new" "$2/served/$1"
    fi
    for served in "$2"/served/*; do
        if [ "$served" != "$2/served/$1" ]; then link_missing "$2/own/$1" "$served"; fi
    done
    for own in "$2"/own/*; do
        if [ "$own" != "$2/own/$1" ]; then link_missing "$own" "$2/served/$1"; fi
    done
}

add() { # CONTAINER ID FOLDER STORE
    local reason
    reason=$(extract "$2" "$3" "$4") || die "the assets of $1 cannot be copied from $3 in its image: ${reason%%$'\n'*}
Check that \`assets\` names a folder that the Dockerfile fills, and that the disk has room"
    # The running container can be older than the key `assets`, and its image can lack the folder.
    if find_image_id container "$1" && extract "$ID" "$3" "$4" >/dev/null; then
        # `prune` finds the previous version by this time.
        touch "$4/own/$ID"
    fi
    share "$2" "$4"
}

point() { # NAME ID STORE
    local link=$3/containers/$1
    mkdir -p "$3/containers"
    # Docker creates a folder in place of a missing link.
    if [[ -d $link && ! -L $link ]]; then rmdir "$link"; fi
    ln -sfT "../served/$2" "$3/link"
    mv -fT "$3/link" "$link"
    sync_disk_of "$3"
}

use_all() {
    local container image folder store id
    while IFS=$'\t' read -r container image folder store; do
        # A container that waits for a job or for its turn keeps its image.
        if grep -qsxF -- "$container" "$HELD"; then continue; fi
        if ! find_image_id image "$image"; then
            docker pull "$image" >/dev/null
            find_image_id image "$image"
        fi
        id=$ID
        if [ "$ASSETS/$store/containers/$container" -ef "$ASSETS/$store/served/$id" ]; then continue; fi
        add "$container" "$id" "$folder" "$ASSETS/$store"
        point "$container" "$id" "$ASSETS/$store"
    done <"$LIST"
}

add_image() { # CONTAINER IMAGE [STAND-IN]
    local container folder store id
    find_image_id image "$2" || die "the assets of $1 cannot be copied, because the image $2 is missing"
    id=$ID
    while IFS=$'\t' read -r container _ folder store; do
        if [ "$container" != "$1" ]; then continue; fi
        add "$container" "$id" "$folder" "$ASSETS/$store"
        if [ -n "${3-}" ]; then point "$3" "$id" "$ASSETS/$store"; fi
    done <"$LIST"
}

# Docker follows a link only at a start. Afterwards it belongs to the old container again, which can still restart.
start_stand_in() { # CONTAINER
    local container store link code=0
    local -A earlier=()
    while IFS=$'\t' read -r container _ _ store; do
        if [ "$container" != "$1" ]; then continue; fi
        if link=$(readlink "$ASSETS/$store/containers/$1"); then earlier[$store]=${link##*/}; fi
        link=$(readlink "$ASSETS/$store/containers/rancher-gen-stand-in.$1")
        point "$1" "${link##*/}" "$ASSETS/$store"
    done <"$LIST"
    docker start "rancher-gen-stand-in.$1" || code=1
    for store in "${!earlier[@]}"; do point "$1" "${earlier[$store]}" "$ASSETS/$store"; done
    return "$code"
}

# The previous version stays in own/, because another node can still run it when the next release starts.
prune_store() { # STORE
    local path previous='' used=' '
    for path in "$1"/containers/*; do
        if cut -f1 "$LIST" | grep -xF -- "${path##*/}" >/dev/null; then used+="$(basename "$(readlink "$path")") "; else rm -rf "$path"; fi
    done
    for path in "$1"/served/*; do
        if [[ $used != *" ${path##*/} "* ]]; then rm -rf "$path"; fi
    done
    for path in "$1"/own/*; do
        if [[ $used != *" ${path##*/} "* && $path -nt $previous ]]; then previous=$path; fi
    done
    for path in "$1"/own/*; do
        # An interruption must not leave a part of a version under its name.
        if [[ $used != *" ${path##*/} "* && $path != "$previous" ]]; then rm -rf "$1/new" && mv -T "$path" "$1/new"; fi
    done
    rm -rf "$1/new"
}

prune_all() {
    local store
    for store in "$ASSETS"/*/*; do
        if cut -f4 "$LIST" | grep -xF -- "${store#"$ASSETS"/}" >/dev/null; then prune_store "$store"; else rm -rf "$store"; fi
    done
    find "$ASSETS" -mindepth 1 -maxdepth 1 -empty -delete
}

# The files have the owners and modes of the image, so the node's other users stay out.
install -d -m 700 "$ASSETS"
exec 9<"$ASSETS"
flock 9
case ${1-}:$# in
use:1) use_all ;;
add:3) add_image "$2" "$3" ;;
stand-in:3) add_image "$2" "$3" "rancher-gen-stand-in.$2" ;;
start:2) start_stand_in "$2" ;;
prune:1) prune_all ;;
*) sed -n '4,8s/^#   //p' "$0" >&2 && exit 2 ;;
esac
