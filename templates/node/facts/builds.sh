# --- the builds of this node -----------------------------------------------------------------------------------------
# Owns their reading and their report.

# Sets DISTINCT to the images of this folder and of the installed one, the kept ones, and these.
find_relevant_images() { # [IDS]
    find_folder_images
    find_defined image "$ETC"/compose*.yaml
    read_kept_images
    # This folder's images come last, because a missing image at the end needs no second call.
    # shellcheck disable=SC2086
    find_distinct "$@" $DEFINED $KEPT_IMAGES $FOLDER_IMAGES
}

# The images of the containers usually have one of those names, and then `look_at_builds` is not needed.
read_containers_and_builds() { # CONTAINERS
    forget_images
    find_relevant_images
    read_containers_and_images "$1" "$DISTINCT"
}

# Reads the tagged, the running and the kept builds with one call. It fails if Docker cannot be asked.
look_at_builds() {
    local name unknown='' images=''
    forget_images
    if ! has_engine || docker_is_stopped; then return 1; fi
    for name in $PRESENT_CONTAINERS; do has_looked_at "$name" || unknown+=" $name"; done
    # shellcheck disable=SC2086
    if [ "$DOCKER_STATE" != silent ]; then look_at $unknown; fi
    can_ask_docker || return 1
    for name in $PRESENT_CONTAINERS; do
        if facts_of "$name"; then images+=" ${FACT[image_id]}"; fi
    done
    # shellcheck disable=SC2086
    find_relevant_images $images && read_images $DISTINCT
    return 0
}

report_builds() {
    local name build
    if [ -z "$WITH_RESULT" ] || ! live; then return 0; fi
    if [ "$ACTION" != inspect ] || ! knows_running_builds; then look_at_builds || return 0; fi
    for name in $FOLDER_IMAGES; do
        if find_image "$name"; then report_row tags "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then report_row running-builds "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    find_distinct ${BUILD_OF[@]+"${BUILD_OF[@]}"}
    for build in $DISTINCT; do report_row builds "$build" "${SOURCE_OF[$build]-}"; done
}

# Succeeds if this run has read the images of all containers and jobs.
knows_running_builds() {
    local name
    [ -n "${BUILD_OF[*]-}" ] || return
    for name in $INSTALLED_JOBS; do find_image "$(image_of_job "$name")" || return; done
    for name in $PRESENT_CONTAINERS; do find_image_of "$name" || return; done
}

# Sets IMAGE_ID to the image of a container that has this name and build.
find_running() { # IMAGE BUILD
    local row
    for row in "${CONTAINERS[@]#* }"; do # never empty
        if [[ ${row#* } != "$1" || -z ${FACTS[${row% *}]-} ]] || ! find_image_of "${row% *}"; then continue; fi
        if [ "${FACT[image]} ${BUILD_OF[$IMAGE_ID]}" = "$1 $2" ]; then return 0; fi
    done
    return 1
}

# Sets IMAGE_ID. A build can have several ids, and Compose compares ids, so that of a container comes first.
# A stand-in has the id behind our own tag.
find_pinned() { # IMAGE BUILD
    local name
    if find_running "$1" "$2"; then return 0; fi
    find_repository "$1"
    for name in "$1" "$REPOSITORY_NAME:rancher-gen-$2"; do
        if find_image "$name" && [ "${BUILD_OF[$IMAGE_ID]}" = "$2" ]; then return 0; fi
    done
    find_build "$2"
}

runs_other_build() { facts_of "$1" && [ "${BUILD_OF[${FACT[image_id]:-none}]-}" != "$2" ]; } # CONTAINER BUILD

# Sets IMAGE_NAME. Fails if the container does not run in this mode.
find_image_name() { # CONTAINER
    local row stack name
    for row in "${CONTAINERS[@]}"; do # never empty
        read -r stack name IMAGE_NAME <<<"$row"
        if [ "$name" = "$1" ] && has_line "$NEEDED_STACKS" "$stack"; then return 0; fi
    done
    return 1
}

# Sets PINNED_TAG to our name for the build that a container is about to get. Its own tag can still name the running build.
find_pinned_tag() { # CONTAINER
    local row name image build
    find_pinned_containers
    for row in ${PINNED[@]+"${PINNED[@]}"}; do
        read -r _ name image build _ <<<"$row"
        if [ "$name" = "$1" ]; then find_repository "$image" && PINNED_TAG=$REPOSITORY_NAME:rancher-gen-$build && return; fi
    done
    return 1
}

# Prints the image that a container is about to get. Fails if the container does not run in this mode, or the image is missing.
next_image_of() { # CONTAINER
    find_image_name "$1" || return
    if find_pinned_tag "$1"; then id_of_image "$PINNED_TAG"; else id_of_image "$IMAGE_NAME"; fi
}
