# --- containers with new files ---------------------------------------------------------------------------------------
# Owns the question which containers need a restart.

# Containers that started before their configuration files changed.
waiting_for_restart() {
    local stack name started
    if [ ! -d "$ETC/files" ]; then return; fi
    for stack in $(started_stacks); do
        for name in $(containers_of "$stack"); do
            if [ ! -d "$ETC/files/$name" ] || is_held "$name"; then continue; fi
            { facts_of "$name" && started=$(date -d "${FACT[started]}" +%s.%N); } || continue
            if [ -n "$(find "$ETC/files/$name" -type f -newermt "@$started")" ]; then echo "$name"; fi
        done
    done
}
