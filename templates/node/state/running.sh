# --- the containers that a deployment has seen running ---------------------------------------------------------------
# Owns their facts in the folder of the lock. While the first process of a container lives, Docker would report the same.

remember_running_containers() {
    local name running_facts=()
    if [ -z "$HOLDER" ] || [ -z "${FACTS[*]-}" ]; then return 0; fi
    for name in "${!FACTS[@]}"; do
        # The verdict of Docker's own health check can change at any time.
        if facts_of "$name" && [[ ${FACT[running]}/${FACT[restarting]} == true/false && -z ${FACT[health]}${FACT[error]} ]]; then
            running_facts+=("/$name|${FACTS[$name]}")
        fi
    done
    change_lock create_file 022 "$HERE.running" ${running_facts[@]+"${running_facts[@]}"}
}

# Replaces a call of `look_at`. It fails unless each of these containers still has the same process.
recall_running_containers() { # CONTAINERS
    local name
    [[ -n $HOLDER && $ACTION == health && $# -gt 0 ]] || return
    read_file "$HERE.running"
    ANSWER=$FILE_TEXT keep_facts "$@"
    for name; do
        { has_looked_at "$name" && facts_of "$name" && runs_in_container "${FACT[pid]}" "${FACT[id]}"; } || return
    done
    # Containers outlive a crash of Docker.
    ! docker_is_down
}
