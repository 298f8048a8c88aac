# --- containers ---------------------------------------------------------------------------------------------------
# Owns the start, the restart and the removal of containers.

# Stops and removes a container; the engine would start a stopped one when it starts itself. With an anonymous volume it
# stays: nothing else tells whose data that is, and a later container of this name uses it again.
remove_container() { # ID
    local name told
    # Somebody else can have removed it meanwhile.
    name=$(name_of "$1") || return 0
    if [ -z "$(anonymous_volumes "$name")" ]; then
        progress remove "$name"
        say "  remove the container $name"
        { waiting_for "$name to stop" '' change_quietly docker stop "$1" && change_quietly docker rm "$1"; } ||
            die "the container $name cannot be removed: $told"
        return
    fi
    ask_docker inspect -f '{{.State.Running}}/{{.HostConfig.RestartPolicy.Name}}' "$1"
    case $ANSWER in false/always | false/on-failure | true/*) ;; *) return ;; esac
    progress stop "$name"
    say "  stop the container $name and keep it: it has data in an anonymous volume"
    waiting_for "$name to stop" '' change_quietly docker stop "$1"
    # Docker before 1.11 cannot change it. A removed container leaves its volumes.
    change_quietly docker update --restart=unless-stopped "$1" || change docker rm -f "$1" >/dev/null
}

remove_containers() { # PROJECT
    local id
    for id in $(in_project "$1"); do remove_container "$id"; done
}

# Removes the containers of services that left this node or have another name now.
remove_others() { # STACK
    local id name wanted=''
    for name in $(containers_of "$1"); do
        if facts_of "$name"; then wanted+=" ${FACT[id]}"; fi
    done
    for id in $(in_project "$(project_of "$1")"); do
        if [[ $wanted == *" $id"* ]]; then continue; fi
        # An interrupted start can have left it under another name, which its unit corrects.
        name=$(name_of "$id" | sed 's/^[0-9a-f]\{12\}_//')
        if is_held "${name#"$STAND_IN"}" || containers_of "$1" | grep -qxF -- "$name"; then continue; fi
        # `docker compose run` made it for a person.
        if ask_docker inspect -f '{{index .Config.Labels "com.docker.compose.oneoff"}}' "$id" && [ "$ANSWER" = True ]; then continue; fi
        remove_container "$id"
    done
}

find_starts() { # CONTAINERS: sets STARTS to a line with the name, the id and the start time of each
    local name
    STARTS=''
    for name; do
        if facts_of "$name"; then STARTS+=${STARTS:+$'\n'}"$name ${FACT[id]} ${FACT[started]}"; fi
    done
}

newer() { # PATH EPOCH: whether the file changed since; rsync and cp keep only the other time
    [ -e "$1" ] && [ "$(stat -c %Z "$1")" -gt "$2" ]
}

# Restarts a supervising unit only if its file or the secrets are newer than its start, or for another build.
change_stack() { # STACK
    local unit=rancher-gen-$1.service since
    if supervises "$unit"; then
        since=$(start_time_of_unit "$unit")
        if newer "$(compose_file_of "$unit")" "$since" || newer "$SECRETS_FILE" "$since" || has_rebuilt_container "$1"; then
            control restart "$unit"
        fi
        return
    fi
    # It changes containers whose description or secrets have changed, starts those that do not run, and leaves the others alone.
    control reload "$unit"
}

change_containers() {
    local stack unit
    for stack in $STARTED_STACKS; do
        # The plan of a deployment has these removals from the installed files.
        if [ "$ACTION" != inspect ] && ! keeps_containers && engine_answers; then remove_others "$stack"; fi
    done
    remove_old_networks
    change_processes early
    for unit in $PLANNED_UNITS; do
        case $unit in
        *.timer) control start "$unit" ;;
        # Elsewhere, the target of the mode starts it.
        rancher-gen-firewall.service) has_engine || control start "$unit" ;;
        "$NETWORK") keeps_networks || change systemctl start "$unit" || unit_failed "$unit" ;;
        esac
    done
    for stack in $STARTED_STACKS; do
        if unit_is_active "rancher-gen-$stack.service"; then change_stack "$stack"; fi
    done
    if [ -e "$HERE/systemd/rancher-gen-$MODE.target" ]; then control start "rancher-gen-$MODE.target"; fi
    if [ -n "$DRY" ]; then return; fi
    FACTS=()
    for stack in $STARTED_STACKS; do
        unit=rancher-gen-$stack.service
        if ! unit_is_active "$unit"; then unit_failed "$unit"; fi
    done
}

# The new configuration files can be the repair, and the restart of a broken container interrupts nothing.
restart_broken() {
    local name
    find_outdated
    for name in $OUTDATED; do
        # A single failed check can be chance.
        is_well "$name" || { sleep "$STEADY" && unless_busy is_well "$name"; } || run docker restart "$name"
    done
}

# If a container ends while the disk is full, Docker goes on listing it as running. Compose trusts that list, and never starts it.
# An update of its settings corrects the list. A start could run a version or use data that this installation replaces.
correct_listed_states() { # CONTAINERS
    local name listed
    for name; do
        if facts_of "$name" && [ "${FACT[running]}" = false ] && has_line "${listed=$(print_from_docker ps -q --no-trunc)}" "${FACT[id]}"; then
            attempt docker update --cpu-shares 0 "$name" # 0 keeps the value
        fi
    done
}

remove_unstartable_containers() { # CONTAINERS
    local name
    for name; do
        if ! is_held "$name" && needs_new_container "$name"; then remove_container "${FACT[id]}"; fi
    done
}

record_restarts() { # with the result of `find_outdated`
    # shellcheck disable=SC2086
    write_restarts $OUTDATED
    if has_restarts; then
        report next '"restart"'
        say "$NODE: configuration files of running containers have changed: $OUTDATED"
        say "  to restart these, one after the other: $HERE/install.sh --restart"
    fi
}
