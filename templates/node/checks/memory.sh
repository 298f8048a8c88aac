# --- memory -------------------------------------------------------------------------------------------------------------
# Owns the report of low memory, and of the services that the kernel has killed for it.

MEMORY_INFO=/proc/meminfo
LOW_MEMORY_PERCENT=10
LIST_BY_MEMORY='systemd-cgtop -m -n 1'

check_memory() {
    local percent
    percent=$(awk '$1 == "MemTotal:" { total = $2 } $1 == "MemAvailable:" { print int(100 * $2 / total) }' "$MEMORY_INFO")
    if [ "${percent:-100}" -lt "$LOW_MEMORY_PERCENT" ]; then
        broken_promise memory - "only $percent% of its memory is available. The kernel will kill services when it runs out" \
            'To find the largest ones, run there' "$LIST_BY_MEMORY" looks
    fi
    check_memory_kills
}

# Docker forgets a kill when it restarts the container, so this reads the kernel's log. Linux 4.19 and later name the control group.
check_memory_kills() {
    local kills name group last now time cause remedy
    kills=$(dmesg 2>/dev/null | sed -n 's/^\[ *\([0-9]*\).*oom-kill:constraint=\([A-Z_]*\).*task_memcg=\([^,]*\).*/\1 \2 \3/p')
    if [ -z "$kills" ]; then return; fi
    IFS=. read -r now _ </proc/uptime
    for name in $INSTALLED_PROCESSES $INSTALLED_CONTAINERS; do
        if is_process "$name"; then
            group=/$(process_setting "$ETC" "$name" unit)
        elif [ -n "${FACTS[$name]-}" ] && facts_of "$name"; then
            group=${FACT[id]}
        else
            continue
        fi
        last=$(grep -F -- "$group" <<<"$kills" | tail -n1)
        if [ -z "$last" ]; then continue; fi
        read -r time cause _ <<<"$last"
        if [ "$cause" = CONSTRAINT_MEMCG ]; then
            cause="$name had reached its memory limit" remedy='Raise its mem-limit, and deploy'
        else
            cause='the node had no more memory' remedy='Give the node more memory, or set mem-limit for its services and deploy'
        fi
        # A deployment helps only after an edit of the file, so the command to paste only looks.
        past_event "$((now - time))" memory "$name" \
            "the kernel killed a process of $name $(((now - time) / 60)) min ago, because $cause. Its work at that time was lost. $remedy" \
            'To see the present use of memory, run there' "$LIST_BY_MEMORY" looks
    done
}

report_memory_for_stand_ins() {
    local name
    for name in $INSTALLED_CONTAINERS; do
        [[ -e $HERE/installer/stand-ins/$name && -n ${FACTS[$name]-} ]] || continue
        if facts_of "$name" && find_used_memory "${FACT[pid]}"; then report_item used-memory "[\"$name\",$KIBIBYTES]"; fi
    done
    if [ -d "$HERE/installer/stand-ins" ] && find_kibibytes MemAvailable "$MEMORY_INFO"; then report available-memory "$KIBIBYTES"; fi
}
