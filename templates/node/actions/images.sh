# --- install.sh --fetch, --layers, --load and --save -----------------------------------------------------------------
# Owns the way of images into and out of Docker. Built images travel without a name, so no tag moves before its containers change.

# A new node gets Docker first.
report_layers() {
    local layers
    right_host
    if ! engine_answers; then
        install_kernel_modules
        mount_disk
        install_engine
        start_engine
    fi
    discard_cut_transfer
    while read -r layers; do
        if [[ $layers == '['* ]]; then report_item layers "$layers"; fi
    done < <(layers_of_images)
}

# With the image store of containerd, `docker load` succeeds although layers are missing.
load_build() { # IMAGE BUILD
    local told id
    # The standard input is the archive.
    begin_transfer </dev/null
    change_quietly docker load -q || fail_transfer "the image $1 cannot be loaded, and no service was changed: $told"
    if [ -n "$DRY" ]; then return; fi
    id=$(sed -n 's/^Loaded image ID: //p' <<<"$told" | head -n1)
    [ -n "$id" ] || fail_transfer "the image $1 cannot be loaded, and no service was changed: $told"
    read_images "$id"
    if [[ $told == *'Error unpacking'* ]] || ! find_build "$2" || ! has_all_layers "$id"; then
        change docker rmi "$id" >/dev/null 2>&1
        fail_transfer "the image $1 has not arrived as the build ${2:0:12}, and no service was changed. Docker said: $told"
    fi
    end_transfer "$id"
    keep_build "$1" "$IMAGE_ID"
}

save_build() { # BUILD
    local IMAGE_ID
    { look_at_builds && find_build "$1"; } || die "$NODE does not have the build ${1:0:12}"
    print_image "$IMAGE_ID" || die "the build ${1:0:12} cannot be sent from $NODE"
}

# Docker cannot pull a tag without moving it, so the tag moves back at once.
fetch_image() { # IMAGE
    local tagged='' fetched='' told
    if ! live || [ -n "$DRY" ]; then die "--fetch is for the running host, without --root and --dry-run"; fi
    right_host
    [[ "${CONTAINERS[*]-} " == *" $1 "* ]] || die "no container of $NODE has the image $1"
    engine_answers || die "Docker does not answer on $NODE, so $1 cannot be fetched"
    load_secrets
    begin_transfer "$1"
    keep_running_builds
    if find_image "$1"; then tagged=$IMAGE_ID && keep_build "$1" "$tagged"; fi
    progress pull "$1"
    say "  docker pull $1"
    # A lost connection must not end this run while the tag is moved.
    trap '' HUP PIPE
    waiting_for "the image $1" '' change pull_like "$1" "$1" || cannot_pull "$1"
    # Without an answer nothing changes any more, so the tag goes back before the other questions.
    if try_docker inspect --type=image -f '{{.Id}}' "$1"; then fetched=$ANSWER; fi
    if [ -n "$tagged" ] && [ "$tagged" != "$fetched" ]; then add_tag "$tagged" "$1"; fi
    [ -n "$fetched" ] || cannot_pull "$1"
    end_transfer "$fetched"
    read_images "$fetched"
    keep_build "$1" "$fetched"
    if [[ -z $tagged && $1 != *@* ]]; then change_quietly docker rmi "$1"; fi
    report fetched "\"${BUILD_OF[$fetched]}\""
    say "$NODE: the registry has the build ${BUILD_OF[$fetched]:0:12} of $1"
    report_builds
}
