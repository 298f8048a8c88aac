# --- HAProxy ---------------------------------------------------------------------------------------------------------
# Owns the questions to its socket, and about its processes.

. haproxy/socket.sh

HAPROXY_CONFIG=/etc/haproxy/haproxy.cfg

# Prints BACKEND/SERVER and the address of each target, then `in` if it gets new clients, and else `out`.
# The server for the second port of a site counts as a part of the first one.
haproxy_targets() {
    ask_haproxy 'show servers state' | awk '$1 != "#" && NF > 6 {
            sub(/:second$/, "", $4); target = $2 "/" $4 " " $5
            if (!(target in state)) { order[++count] = target; state[target] = "out" }
            if ($6 == 2 && $7 == 0) state[target] = "in"
        }
        END { for (i = 1; i <= count; i++) print order[i], state[order[i]] }'
}

# Anticipates the next health checks, which also undo it if it is wrong. The old port can be `-`.
# Returns 1 if HAProxy does not answer, and 2 if it has a server for an old port and none for the new one.
switch_servers() { # ADDRESS:OLD-PORT:NEW-PORT of each target
    local servers lines line
    servers=$(ask_haproxy 'show servers state') || return 1
    lines=$(commands_of_switches "$@" <<<"$servers") || return 2
    while IFS= read -r line; do
        if [ -n "$line" ]; then ask_haproxy "${line%;}" >/dev/null || return 1; fi
    done <<<"$lines"
}

# Prints lines that fit into the buffer of HAProxy. The way through `maint` closes the idle connections, and would also end a drain.
commands_of_switches() { # SWITCHES, with the state of the servers on standard input
    awk -v switches="$*" '
        { set = "set server " $2 "/" $4
          up[$5, $19] = up[$5, $19] set " health up;"
          down[$5, $19] = down[$5, $19] ($7 == 0 ? set " state maint;" set " state ready;" : "") set " health down;" }
        END {
            for (i = split(switches, all, " "); i > 0; i--) {
                split(all[i], part, ":")
                new = up[part[1], part[3]]; old = down[part[1], part[2]]
                if (new == "" && old != "") exit 1
                line = line new old
                if (i == 1 || length(line) > 4000) { print line; line = "" }
            }
        }'
}

set_target() { # BACKEND/SERVER drain|ready
    local answer state=$2
    # A drained target still gets the clients that have its cookie. In the state `maint` it gets none, and keeps its sessions.
    if [ "$state" = drain ] && is_sticky "${1%/*}"; then state=maint; fi
    answer=$(change ask_haproxy "set server $1 state $state;set server $1:second state $state") || return
    # Most targets have no second server.
    answer=${answer/No such server./}
    [ -z "${answer//$'\n'/}" ]
}

is_sticky() { # BACKEND
    awk -v name="$1" '$1 == "backend" { inside = $2 == name } inside && $1 == "cookie" { found = 1 } END { exit !found }' /etc/haproxy/haproxy.cfg 2>/dev/null
}

# Messages leave out the backend that gets the requests while no target of another backend passes its check.
is_fallback() { [[ $1 == *:busy/* ]]; } # BACKEND/SERVER

# After a reload, the earlier process serves one more request of each idle client. No drain reaches it, and `show stat` lacks its sessions.
# Once the idle clients have timed out, it has only tunnels, which get no other target.
has_old_processes() { # SECONDS that a request may take
    local worker master age idle pattern=$'\nPid: ([0-9]+).*\nUptime_sec: ([0-9]+)'
    [[ $(ask_haproxy 'show info') =~ $pattern ]] || return
    worker=${BASH_REMATCH[1]} age=${BASH_REMATCH[2]}
    read -r _ _ _ master _ 2>/dev/null <"/proc/$worker/stat" || return
    # This is the usual case. Not every kernel has the file.
    if file_has_line "/proc/$master/task/$master/children" "$worker "; then return 1; fi
    idle=$(sed -n 's/^ *timeout http-keep-alive \([0-9]*\)ms$/\1/p' /etc/haproxy/haproxy.cfg | sort -n | tail -n1)
    [ "${age:-0}" -le "$((${idle:-0} / 1000 + $1))" ] || return
    grep -qsx haproxy "/proc/$master/comm" && grep -lsx "PPid:$TAB$master" /proc/[0-9]*/status | grep -qv "^/proc/$worker/"
}

haproxy_process() { ask_haproxy 'show info' | sed -n 's/^Pid: //p'; }

has_other_target() { # BACKEND/SERVER TARGETS
    awk -v own="$1" -v backend="${1%/*}/" '$1 != own && index($1, backend) == 1 && $3 == "in" { found = 1 } END { exit !found }' <<<"$2"
}
