# --- containers with new files ---------------------------------------------------------------------------------------
# Owns the question which containers need a restart.

# Sets OUTDATED to the containers that started before their configuration files changed.
find_outdated() {
    local name started
    OUTDATED=''
    for name in $STARTED_CONTAINERS; do
        if [ ! -d "$ETC/files/$name" ] || is_held "$name"; then continue; fi
        { facts_of "$name" && started=$(date -d "${FACT[started]}" +%s.%N); } || continue
        if [ -n "$(find "$ETC/files/$name" -type f -newermt "@$started")" ]; then OUTDATED+=${OUTDATED:+ }$name; fi
    done
}
