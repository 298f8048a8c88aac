# --- stand-ins during an installation --------------------------------------------------------------------------------
# Owns their part in its phases. A stand-in of `--stand-in` has all clients already, and needs none of the first two.

# The containers that this run has closed to new clients.
CLOSED_CONTAINERS=''

close_replaced_containers() {
    local name
    if [ -n "$DRY" ] || [ -z "$HOLDER" ] || ! live; then return; fi
    find_stand_ins
    for name in $WITH_STAND_INS; do
        if ! is_own_stand_in "$name" || ! stand_in_has "$name" serves; then continue; fi
        close_regular_container "$name"
        CLOSED_CONTAINERS+=" $name"
    done
}

confirm_stand_ins() {
    local name
    for name in $CLOSED_CONTAINERS; do
        wait_for_requests "$name" "$name"
        confirm_stand_in "$name"
    done
}

# Compose must find one container for each service, and its port free.
settle_successors() {
    local name
    if [ -n "$DRY" ]; then return; fi
    find_stand_ins
    for name in $WITH_STAND_INS; do
        find_stand_in_ports "$name" || continue
        if ! stand_in_has "$name" stays; then
            # Either of them can be the first port.
            ports_alternate "$OLD_PORT" "$NEW_PORT" || ports_alternate "$NEW_PORT" "$OLD_PORT" || end_stand_in "$name"
        elif is_own_stand_in "$name" && is_held "$name"; then
            continue
        elif [[ "$CLOSED_CONTAINERS " == *" $name "* ]] || is_needed_stand_in "$name"; then
            # After a restart, the container mounts the assets at their usual place.
            if [ -e "$ETC/assets.list" ]; then run bash "$ETC/assets.sh" use; fi
            adopt_successor "$name"
        else
            end_stand_in "$name"
        fi
    done
}

# Compose then creates such a container at its first port.
leave_former_second_ports() {
    local site id
    find_moved_sites
    for site in $MOVED_SITES; do
        if ports_alternate "${site%=*}" "${site#*=}"; then continue; fi
        if id=$(container_with_port tcp "${site#*=}"); then report_text restarts "${NAME_OF[$id]}"; fi
        record_site_port "${site%=*}" "${site%=*}"
    done
}
