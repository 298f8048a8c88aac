# --- the sockets of this host ----------------------------------------------------------------------------------------
# Owns their reading from `ss` and /proc.

# Prints the protocol, the address, the port, a process id and its program for each listener. A socket of the kernel has no process.
open_sockets() {
    local sockets
    command -v ss >/dev/null || return 0
    sockets=$(ss -lntup 2>/dev/null) || cannot_tell "\`ss -lntup\` fails, so the open ports are unknown, and nothing was changed"
    awk 'NR > 1 {
        port = address = $5; sub(/.*:/, "", port); sub(/:[^:]*$/, "", address); sub(/%.*/, "", address)
        gsub(/[][]/, "", address); sub(/^::ffff:/, "", address)
        if (address == "*" || address == "0.0.0.0" || address == "::") address = "all"
        pid = program = ""
        if (match($0, /\(\("[^"]*",pid=[0-9]+/)) { split(substr($0, RSTART + 3, RLENGTH - 3), parts, /",pid=/); program = parts[1]; pid = parts[2] }
        print $1, address, port, pid, program
    }' <<<"$sockets"
}

control_groups_of() { cat "/proc/$1/cgroup" 2>/dev/null; } # PID

# Counts the connections to listeners that are established (01), being accepted (03) or have unsent data (04).
count_connections() { # FILES in the format of /proc/net/tcp
    cat "$@" 2>/dev/null | awk '{ split($2, own, ":"); split($3, peer, ":") }
        $4 == "0A" { listens[own[2]] }
        $4 ~ /^0[134]$/ && own[1] "" != peer[1] "" { count[own[2]]++ }
        END { for (port in listens) sum += count[port]; print sum + 0 }'
}

# The kernel writes ports in hexadecimal, the bytes of an address in reverse order, and 0A for a listener.
has_listener() { # FOLDER with the files tcp and tcp6, any|outside, PORTS
    local address port
    while read -r _ address _; do
        case $2/${address%:*} in
        outside/??????7F | outside/0000000000000000FFFF0000??????7F | outside/00000000000000000000000001000000) continue ;;
        esac
        port=$((16#${address#*:}))
        if [[ " $3 " == *" $port "* ]]; then return 0; fi
    done < <(grep -hs ' 0A ' "$1/tcp" "$1/tcp6")
    return 1
}

# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
accepts_connections() { timeout 5 bash -c ': 3<>"/dev/tcp/$1/$2"' - "$1" "$2" 2>/dev/null; } # ADDRESS PORT
