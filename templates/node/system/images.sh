# --- builds of images ------------------------------------------------------------------------------------------------
# Owns the builds of this node as they were last read from Docker.
#
# A build is a digest of an image's layers and of the settings that its containers get. Docker's own id cannot serve:
# it covers the time of creation, and differs between the classic store and that of containerd.

# By Docker's id of an image: its build. By a short name: that id. By a build: the name under which a registry has it.
declare -A BUILD_OF=() ID_BY_NAME=() SOURCE_OF=()

find_repository() { # IMAGE: sets REPOSITORY_NAME
    REPOSITORY_NAME=${1%@*}
    if [[ ${REPOSITORY_NAME##*/} == *:* ]]; then REPOSITORY_NAME=${REPOSITORY_NAME%:*}; fi
}

repository_of() { find_repository "$1" && echo "$REPOSITORY_NAME"; } # IMAGE

# Sets SHORT_NAME to the form in which Docker lists a name.
shorten() { # IMAGE
    SHORT_NAME=${1#docker.io/} SHORT_NAME=${SHORT_NAME#index.docker.io/} SHORT_NAME=${SHORT_NAME#library/}
    case ${SHORT_NAME##*/} in
    *:*@*) SHORT_NAME=$(repository_of "$SHORT_NAME")@${1#*@} ;;
    *:*) ;;
    *) SHORT_NAME+=:latest ;;
    esac
}

# Sets IMAGE_ID, and fails if the node does not have the image.
find_image() { # IMAGE
    shorten "$1"
    IMAGE_ID=${ID_BY_NAME[$SHORT_NAME]-}
    [ -n "$IMAGE_ID" ]
}

# Sets IMAGE_ID and FACT, and fails if the container or its image does not exist.
find_image_of() { # CONTAINER
    facts_of "$1" && IMAGE_ID=${FACT[image_id]} && [ -n "${BUILD_OF[${IMAGE_ID:-none}]-}" ]
}

# Sets IMAGE_ID, and fails if the node does not have the build.
find_build() { # BUILD
    for IMAGE_ID in "${!BUILD_OF[@]}"; do
        if [ "${BUILD_OF[$IMAGE_ID]}" = "$1" ]; then return 0; fi
    done
    return 1
}

add_tag() { # ID NAME
    local told
    change_quietly docker tag "$1" "$2" || die "the image $1 cannot be tagged as $2: $told"
    shorten "$2"
    ID_BY_NAME[$SHORT_NAME]=$1
}

IMAGE_FORMAT='image|{{index . "Id"}}|{{range index . "RepoTags"}}{{.}} {{end}}{{range index . "RepoDigests"}}{{.}} {{end}}|'$BUILD_FORMAT

forget_images() { BUILD_OF=() ID_BY_NAME=() SOURCE_OF=(); }

read_images() { # NAMES or IDS
    if [ "$#" = 0 ]; then return; fi
    ask_docker inspect --type=image -f "$IMAGE_FORMAT" "$@"
    keep_images
}

keep_images() { # with an ANSWER that has lines in IMAGE_FORMAT
    local kind id names contents name build
    while IFS='|' read -r kind id names contents; do
        if [[ $kind != image || -z $contents ]]; then continue; fi
        if [ -z "${BUILD_OF[$id]-}" ]; then find_digest_of "$contents" && BUILD_OF[$id]=$DIGEST; fi
        build=${BUILD_OF[$id]}
        for name in $names; do
            shorten "$name"
            ID_BY_NAME[$SHORT_NAME]=$id
            # Of several repositories, other nodes can read the one that the topology names.
            if [[ $name == *@* && (-z ${SOURCE_OF[$build]-} || "${CONTAINERS[*]-} " == *" ${name%@*}"[:@\ ]*) ]]; then SOURCE_OF[$build]=$name; fi
        done
    done <<<"$ANSWER"
}

# A loaded image has no name yet.
arrived_images() { # NAMES
    local name
    {
        print_from_docker images -aq --no-trunc -f dangling=true
        for name in $1; do print_from_docker inspect --type=image -f '{{.Id}}' "$name"; done
    } | sort -u
}

# From version 29.1.2 on, `docker inspect` describes an image in the store of containerd also if its layers are missing.
# The archive of such an image has only its manifest.
has_all_layers() { # ID
    local layers blobs
    [[ $(docker_setting DriverStatus) == *io.containerd.snapshotter* ]] || return 0
    layers=$(print_from_docker inspect --type=image -f '{{range .RootFS.Layers}}{{println .}}{{end}}' "$1" | sort -u | grep -c .)
    blobs=$(docker save "$1" | tar -tf - | grep -c '^blobs/sha256/.')
    # The manifest and the configuration are blobs too.
    [ "$blobs" -ge "$((layers + 2))" ]
}

pull_image() { HOME=/root docker pull "$1" >/dev/null; } # IMAGE

# Prints Docker's id, and fails if the node does not have the image.
id_of_image() { ask_docker inspect --type=image -f '{{.Id}}' "$1" && echo "$ANSWER"; } # IMAGE

# `docker save` compares the files of an image with their checksums. It also fails with Docker, so that is asked next.
is_damaged() { ! docker save "$1" >/dev/null 2>&1 && docker_has image "$1"; } # IMAGE

print_image() ( # ID
    set -o pipefail && docker save "$1" | gzip -1
)

# Prints a list in JSON for each image.
layers_of_images() {
    local ids
    ids=$(print_from_docker images -q | sort -u)
    # shellcheck disable=SC2086
    if [ -n "$ids" ]; then print_from_docker inspect --type=image -f '{{json .RootFS.Layers}}' $ids; fi
}
