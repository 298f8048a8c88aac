# --- drained targets -------------------------------------------------------------------------------------------------
# Owns their record.

# A file for each drained address. Its lines are the holder of the lock, the seconds to wait for sessions, and each BACKEND/SERVER.
DRAINED=/run/rancher-gen-drained

drained_targets() { tail -n+3 "$DRAINED/$1" 2>/dev/null; } # ADDRESS

count_sessions() { # ADDRESS
    ask_haproxy 'show stat' | awk -F, 'NR == FNR { own[$0]; next } { sub(/:second$/, "", $2) } ($1 "/" $2) in own { sum += $5 } END { print sum + 0 }' "$DRAINED/$1" -
}

# Prints the process id of HAProxy if it has drained targets.
draining_process() {
    if compgen -G "$DRAINED/*" >/dev/null; then haproxy_process; fi
}

record_drain() { write_file "$DRAINED/$1" "$HOLDER" "${@:2}"; } # ADDRESS SECONDS TARGETS

is_drained() { [ -e "$DRAINED/$1" ]; } # ADDRESS

drained_addresses() {
    local file
    for file in "$DRAINED"/*; do
        if [ -e "$file" ]; then echo "${file##*/}"; fi
    done
}

holder_of_drain() { head -n1 "$DRAINED/$1"; } # ADDRESS

seconds_of_drain() { sed -n 2p "$DRAINED/$1"; } # ADDRESS

forget_drain() { remove_file "$DRAINED/$1"; } # ADDRESS

# The lock keeps a repeated drain from undoing the return of a target.
with_drains_locked() { { flock 6 && "$@"; } 6<"$DRAINED"; } # COMMAND...
