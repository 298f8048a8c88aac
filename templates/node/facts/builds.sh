# --- the builds of this node -----------------------------------------------------------------------------------------
# Owns their reading and their report.

# Reads the tagged, the running and the kept builds with one call. It fails if Docker cannot be asked.
look_at_builds() {
    local name names unknown='' ids=''
    BUILD_OF=() ID_BY_NAME=() SOURCE_OF=()
    if ! has_engine || docker_is_stopped; then return 1; fi
    names=$(present_containers)
    for name in $names; do has_looked_at "$name" || unknown+=" $name"; done
    # shellcheck disable=SC2086
    if [ "$DOCKER_STATE" != silent ]; then look_at $unknown; fi
    can_ask_docker || return 1
    for name in $names; do
        if facts_of "$name"; then ids+=" ${FACT[image_id]}"; fi
    done
    # shellcheck disable=SC2046,SC2086
    read_images $({ folder_images; installed_images; kept_tags; pulled_images; } 2>/dev/null | sort -u) $ids
    return 0
}

report_builds() {
    local name build
    if [ -z "$WITH_RESULT" ] || ! live || ! look_at_builds; then return 0; fi
    for name in $(folder_images); do
        if find_image "$name"; then report_row tags "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    for name in $(present_containers); do
        if find_image_of "$name"; then report_row running-builds "$name" "${BUILD_OF[$IMAGE_ID]}"; fi
    done
    for build in $(printf '%s\n' ${BUILD_OF[@]+"${BUILD_OF[@]}"} | sort -u); do report_row builds "$build" "${SOURCE_OF[$build]-}"; done
}

# Succeeds if this run has read the images of all containers and jobs.
knows_running_builds() {
    local name
    [ -n "${BUILD_OF[*]-}" ] || return
    for name in $(installed_jobs); do find_image "$(image_of_job "$name")" || return; done
    for name in $(present_containers); do find_image_of "$name" || return; done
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
find_pinned() { # IMAGE BUILD
    find_running "$1" "$2" || { find_image "$1" && [ "${BUILD_OF[$IMAGE_ID]}" = "$2" ]; } || find_build "$2"
}

runs_other_build() { facts_of "$1" && [ "${BUILD_OF[${FACT[image_id]:-none}]-}" != "$2" ]; } # CONTAINER BUILD

# Prints the image that a container is about to get. Fails if the container does not run in this mode, or the image is missing.
next_image_of() { # CONTAINER
    local row stack name image build
    for row in "${CONTAINERS[@]}"; do # never empty
        read -r stack name image <<<"$row"
        if [ "$name" != "$1" ] || ! has_line "$(needed_stacks)" "$stack"; then continue; fi
        # The tag can still name the running build.
        build=$(pinned_containers | awk -v name="$1" '$2 == name { print $4; exit }')
        if [ -n "$build" ]; then image=$(repository_of "$image"):rancher-gen-$build; fi
        id_of_image "$image"
        return
    done
    return 1
}
