# --- the way back ---------------------------------------------------------------------------------------------------
# Owns the return of the containers that were taken over.

# --uninstall keeps a container with an anonymous volume. Here its name and its networks have to become free.
remove_own_containers() {
    local id volume
    for id in ${OWN[@]+"${OWN[@]}"}; do
        for volume in $(anonymous_volumes "${NAME_OF[$id]}"); do say "  note: the anonymous volume of ${NAME_OF[$id]} stays as $volume"; done
        run docker rm -f "${NAME_OF[$id]}"
    done
    remove_network
}

# Prints each folder or volume that a taken-over container writes to, and each one that has replaced an anonymous volume.
data_of_old_containers() {
    local row id volume folder
    for row in ${THEIR_DATA[@]+"${THEIR_DATA[@]}"}; do
        IFS=$US read -r id volume folder _ <<<"$row"
        if is_recorded container "$id"; then echo "${volume:-$folder}"; fi
    done
    copied_targets
}

# Each step can be repeated. A failure does not keep the other containers from starting.
hand_back() {
    local fields=() failed='' is_partly_removed='' removed
    if ! live; then die "--hand-back is for the running host, without --root"; fi
    is_recorded container || is_recorded network || die "nothing was taken over on this host, so there is nothing to hand back"
    engine_answers || die "Docker does not answer, and nothing was changed"
    removed=$(removed_containers | paste -sd' ')
    if [ -n "$removed" ] && refuses removed-containers; then
        die "these old containers were removed, so nothing was changed: $removed. To uninstall $NODE anyway, and create them again with Compose yourself, add --accept removed-containers"
    fi
    read_containers
    refuse_moved_data < <(data_of_old_containers)
    if has_list; then
        installed_here
        (uninstall_all) || is_partly_removed=yes
        read_installed
        [[ -z $is_partly_removed || -z $INSTALLED_MODE ]] || die "the services of $NODE could not be removed, so the old containers stay stopped"
    fi
    progress hand-back
    say "$NODE: hand-back"
    read_containers
    [ -n "$DRY" ] || remove_own_containers
    while IFS=$US read -ra fields; do
        case ${fields[0]} in
        network)
            docker_has network "${fields[1]}" || (run docker network create "${fields[@]:2}" "${fields[1]}") || failed=yes
            ;;
        member)
            if [[ -z ${NAME_OF[${fields[2]}]-} || " $(members_of "${fields[1]}") " == *" ${fields[2]} "* ]]; then continue; fi
            (run docker network connect "${fields[@]:3}" "${fields[1]}" "${NAME_OF[${fields[2]}]}") || failed=yes
            ;;
        copied | former) say "  note: ${fields[3]} gets the data that it had at the take-over. Later changes are in $(place_of "${fields[1]}")" ;;
        esac
    done < <(take_over_records)
    while IFS=$US read -ra fields; do
        if [ "${fields[0]}" = container ]; then (restore_container "${fields[@]:1}") || failed=yes; fi
    done < <(take_over_records)
    [ -z "$failed" ] || die "the hand-back is not complete. Correct the cause, then run this again: $HERE/install.sh --hand-back"
    if [ -n "$DRY" ]; then return; fi
    forget_way_back
    forget_folder
    change rmdir --ignore-fail-on-non-empty "$STATE"
    report changed true
    say "$NODE: done. The services and the firewall of the topology are removed"
}

restore_container() { # ID NAME POLICY RUNNING
    if [ -z "${NAME_OF[$1]-}" ]; then
        say "  still to do: the container $2 was removed, so create it again: \`docker compose up -d\` in the folder of its project"
        return
    fi
    if [ "${NAME_OF[$1]}" != "$2" ]; then run docker rename "${NAME_OF[$1]}" "$2"; fi
    run docker update --restart="$3" "$2"
    if [ "$4" = true ]; then run docker start "$2"; fi
}
