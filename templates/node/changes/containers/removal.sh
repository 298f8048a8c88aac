# --- the removal of containers and networks --------------------------------------------------------------------------
# Owns it for the containers that no unit removes.

# Containers that starters started run on without these, and would be open to all without the firewall.
remove_started() {
    local name
    for name in $STARTED; do
        if ask_docker inspect "$name"; then run docker rm -f "$name"; fi
    done
}

# Removes our networks that no container is in. A stopped container needs its network to start again.
remove_network() { # [NAMES of those that stay]
    local name names used
    names=$(print_from_docker network ls | grep -Eo ' rancher-gen(-[0-9.]*-[0-9]*|_[^ ]*) ' | tr -d ' ' | grep -vxF -- "$(printf '%s\n' "$@")")
    if [ -z "$names" ]; then return; fi
    used=$(used_networks)
    for name in $names; do
        if ! printf '%s\n' "$used" | grep -qxF "$name"; then attempt docker network rm "$name"; fi
    done
}

# Their commands end with their containers.
remove_one_offs() {
    local name
    for name in $(one_off_containers); do attempt docker rm -fv "$name"; done
    change rm -rf "$ONE_OFF"-*
}
