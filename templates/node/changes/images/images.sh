# --- images that come and go -----------------------------------------------------------------------------------------
# Owns the pulls, the tags that keep a build when its own tag moves, and the removal of old images.

cannot_pull() { # IMAGE
    fail_transfer "the image $1 cannot be pulled, and no service was changed. Check its name, and whether this host reaches the registry and may read there"
}

# An image that cannot be had is found out while the old containers still run.
images_are_there() {
    local row image images=() absent=()
    # A stopped engine starts with the containers, and pulls their images then.
    if ! engine_answers; then return; fi
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if find_image "${row##* }"; then continue; fi
        if has_line "$NEEDED_STACKS" "${row%% *}" && [[ " ${images[*]-} " != *" ${row##* } "* ]]; then images+=("${row##* }"); fi
    done
    if [ -n "${images[*]-}" ] && ! docker_has image "${images[@]}"; then # never empty
        for image in "${images[@]}"; do # never empty
            docker_has image "$image" || absent+=("$image")
        done
    fi
    if [ -n "${absent[*]-}" ]; then begin_transfer "${absent[@]}"; fi # never empty
    pull_private_images
    for image in ${absent[@]+"${absent[@]}"}; do
        if docker_has image "$image"; then continue; fi
        progress pull "$image"
        say "  docker pull $image"
        report pull true
        waiting_for "the image $image" '' change pull_image "$image" || cannot_pull "$image"
    done
    if [ -z "${absent[*]-}" ]; then return; fi
    end_transfer "${absent[@]}" # never empty
    add_pulled_images "${absent[@]}" # never empty
}

# Pulls a tag or a digest with the login and the platform of an image of this folder.
pull_like() { # IMAGE REFERENCE
    local row told
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if [ "${row##* }" != "$1" ] || [ ! -e "$HERE/prepare.${row%% *}.sh" ]; then continue; fi
        told=$(prepare_images "${row%% *}" "$1" "$2") || return
        # The script prints nothing for an image that needs neither.
        if [ -n "$told" ]; then return; fi
    done
    pull_image "$2"
}

keep_build() { # IMAGE ID
    local tag IMAGE_ID
    find_repository "$1"
    tag=$REPOSITORY_NAME:rancher-gen-${BUILD_OF[$2]}
    add_kept_tag "$tag"
    if ! find_image "$tag" || [ "$IMAGE_ID" != "$2" ]; then add_tag "$2" "$tag"; fi
}

# A job has no container between its runs, so its tag counts.
keep_running_builds() {
    local name
    if [ -n "$DRY" ] || ! { knows_running_builds || look_at_builds; }; then return 0; fi
    for name in $INSTALLED_JOBS; do
        name=$(image_of_job "$name")
        if find_image "$name"; then keep_build "$name" "$IMAGE_ID"; fi
    done
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then keep_build "${FACT[image]}" "$IMAGE_ID"; fi
    done
}

has_other_kept_build() { # BUILDS
    local tag
    has_kept_tags || return
    for tag in $(kept_tags); do [[ " $1 " == *" ${tag##*-} "* ]] || return 0; done
    return 1
}

# Docker removes an image with its last tag. The builds of containers always stay.
drop_builds() { # BUILDS that stay
    local name tag told staying=" $1 " kept=()
    if ! has_other_kept_build "$1" || ! { knows_running_builds || look_at_builds; } || ! engine_answers; then return 0; fi
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then staying+="${BUILD_OF[$IMAGE_ID]} "; fi
    done
    while read -r tag; do
        find_image "$tag" || continue
        if [[ $staying == *" ${tag##*-} "* ]]; then
            kept+=("$tag")
        elif ! change_quietly docker rmi "$tag"; then
            stop_if_unreached "$told"
            kept+=("$tag")
        elif [[ $told == *Deleted:* ]]; then
            name=${tag##*-}
            report_text removed-images "${tag%:*} (build ${name:0:12})"
        fi
    done < <(kept_tags)
    write_kept_tags ${kept[@]+"${kept[@]}"}
}

# Only images that this script has pulled are removed, and Docker keeps those that a container uses.
remove_old_images() { # NAMES of the images that stay
    local image kept=()
    if ! has_pulled_images; then return; fi
    while read -r image; do
        if [[ " $1 " != *" $image "* ]] && [ -z "$DRY" ] && change docker rmi "$image" >/dev/null 2>&1; then
            report_text removed-images "$image"
        elif [[ " $1 " == *" $image "* ]] || docker_has image "$image"; then
            kept+=("$image")
        fi
    done < <(pulled_images | sort -u)
    write_pulled_images ${kept[@]+"${kept[@]}"}
}

prepare_images() { run_with_secrets bash "$HERE/prepare.$1.sh" --pull "${2-}" "${3-}"; } # STACK [IMAGE REFERENCE]

pull_private_images() {
    local stack
    for stack in $NEEDED_STACKS; do
        if [ ! -e "$HERE/prepare.$stack.sh" ]; then continue; fi
        waiting_for 'images from private registries' '' change prepare_images "$stack" || fail_transfer "an image cannot be pulled, and no service was changed"
    done
}

# A registry can have anything under the name of such an image, so the name is never pulled.
built_images_are_there() {
    local row image IMAGE_ID
    if [ -z "$BUILT" ] || ! engine_answers; then return 0; fi
    for row in "${CONTAINERS[@]}"; do # never empty
        image=${row##* }
        if [[ " $BUILT " != *" $image "* ]] || ! has_line "$NEEDED_STACKS" "${row%% *}"; then continue; fi
        if find_image "$image" || docker_has image "$image"; then continue; fi
        [ "$ACTION" = inspect ] ||
            die "$NODE lacks the image $image, which is built from source, and no service was changed. Run \`rancher-gen deploy\`, or bring the image here with \`docker save\` and \`docker load\`"
        report pull true
        report changed true
    done
}

# It needs the builds that `keep_running_builds` has read.
record_running_builds() {
    local name lines=''
    for name in $PRESENT_CONTAINERS; do
        if find_image_of "$name"; then lines+=${lines:+$'\n'}"$name $IMAGE_ID ${BUILD_OF[$IMAGE_ID]}"; fi
    done
    write_running_builds "$lines"
}
