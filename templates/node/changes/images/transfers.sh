# --- images on their way to the disk ---------------------------------------------------------------------------------
# Owns the begin and the end of a load or a pull. Docker lists an image before its files are on the disk, so a power loss can leave empty files.

begin_transfer() { # NAMES
    if [ -n "$DRY" ]; then return; fi
    discard_cut_transfer
    record_transfer "$*" "$(print_from_docker images -aq --no-trunc)"
}

end_transfer() { # NAMES or IDS
    local image folder
    if [ -n "$DRY" ] || ! has_transfer; then return; fi
    for folder in "$(docker_setting DockerRootDir)" /var/lib/containerd; do
        if [ -d "$folder" ]; then change sync_disk_of "$folder" || die "the images cannot be written to $folder, and no service was changed"; fi
    done
    # Docker uses a layer again that the cut transfer has left without an image.
    if has_cut_transfer; then
        for image; do
            is_damaged "$image" || continue
            attempt docker rmi "$image"
            die "the image $image has files that a power loss has damaged. It was removed, and no service was changed. Run the same command again"
        done
    fi
    forget_transfer
}

# An open record would count as a power loss after the next boot.
fail_transfer() { # MESSAGE
    end_transfer
    # On a new node, the record was the only file there.
    change rmdir "$STATE" 2>/dev/null
    die "$1"
}

# Removes the images that were arriving when the node went down, so that they arrive again.
discard_cut_transfer() {
    local names id told
    if [ -n "$DRY" ] || ! has_transfer; then return; fi
    engine_answers || start_engine
    # Only the installer has ended, so the kernel still has the files.
    if is_transfer_of_this_boot; then end_transfer && return; fi
    names=$(transferred_names)
    record_cut_transfer "$names"
    for id in $(arrived_images "$names"); do
        if was_here_before_transfer "$id"; then continue; fi
        # A boot can have started a container on it.
        if try_to_run docker rmi "$id" || ! is_damaged "$id"; then continue; fi
        die "a power loss has damaged an image that is in use, and no service was changed. To remove its containers, run on $NODE: docker rm -f \$(docker ps -aq --filter ancestor=$id)
Then run the same command again"
    done
    forget_images
    forget_transfer
}
