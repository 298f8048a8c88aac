# --- the servers of a job -------------------------------------------------------------------------------------------
# Owns the wait until they accept clients over TCP. It reads their sockets, so no server logs a failed connection.
#
# At its first start, the image of a database runs a server without a TCP port, or with one on a loopback address.
# That server counts as running, and passes checks such as `pg_isready`.

# The seconds that a server gets from its start to its first listener, in addition to PATIENCE.
FIRST_START=240

# Sets `pid` and `started` of the caller. Fails if the server does not run.
find_server() { # NAME
    local unit
    if is_process "$1"; then
        unit=$(process_setting "$ETC" "$1" unit)
        pid=$$ started=$(property "$unit" InactiveExitTimestamp)
        [[ $(property "$unit" ActiveState) == activ* ]]
        return
    fi
    look_at "$1"
    facts_of "$1" && [ "${FACT[running]}" = true ] && pid=${FACT[pid]} started=${FACT[started]}
}

# A port in the topology can be wrong. So a server that has had its time delays no job, and the job's own result decides.
poll_server() { # JOB NAME any|outside PORTS
    local pid started limit=$((FIRST_START + PATIENCE)) begin=$SECONDS
    while find_server "$2"; do
        if has_listener "/proc/$pid/net" "$3" "$4"; then return; fi
        # A server that keeps crashing has always just started.
        if is_older "$started" "$limit" || [ "$((SECONDS - begin))" -ge "$limit" ]; then
            say "  note: $limit s after its start, $2 does not listen on port ${4// / or }, so the job $1 waits no longer. If $2 needs more time, raise \`start-period\` in its \`health\`"
            return
        fi
        sleep 1
    done
}

poll_dump() { while is_being_saved "$1"; do sleep 1; done; } # SERVICE

# A migration would wait for the locks of a dump, and all clients would wait for the migration. The mark keeps a new dump from
# starting during this deployment, and lets the next backup be checked.
await_dump() { # JOB SERVICE
    if [ ! -e "$ETC/backups/$2/backup.conf" ]; then return; fi
    record_migration "$2"
    waiting_for "backup-$2 to finish its dump, before the job $1" "To end the dump instead, run on $NODE: systemctl stop $(job_unit "backup-$2")" poll_dump "$2"
}

await_servers() { # JOB
    local job name addresses ports
    if ! live; then die "--await-servers is for the running host, without --root"; fi
    while IFS=$TAB read -r job name addresses ports; do
        if [ "$job" != "$1" ]; then continue; fi
        await_dump "$1" "$(service_of "$name")" </dev/null
        waiting_for "$name to accept clients on port ${ports// / or }, before the job $1" '' poll_server "$1" "$name" "$addresses" "$ports" </dev/null
    done < <(job_server_list)
}
