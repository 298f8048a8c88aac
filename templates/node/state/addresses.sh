# --- the addresses of servers ----------------------------------------------------------------------------------------
# Owns the addresses at which clients know their dependencies.

# While containers change: a line for each address that a server has had, with the server's name and id before it.
# A server that did not run has the address `-`. The file outlasts a run that fails or is killed.
KNOWN_ADDRESSES=$STATE/addresses
# By a client that this run has restarted: the addresses that its servers had then.
declare -A RESTARTED_FOR=()

# Adds the addresses from `read_addresses` to the known ones. With `only`, a running container loses its earlier ones.
store_addresses() { # LINES [only]
    local lines known=''
    if [ -e "$KNOWN_ADDRESSES" ]; then known=$(<"$KNOWN_ADDRESSES"); fi
    lines=$(KNOWN=$known awk -v only="${2-}" '
        NF > 3 { running[$1]; for (i = 4; i <= NF; i++) print $1, $2, $i }
        NF == 3 { stopped[$1] = $2 }
        END {
            for (i = split(ENVIRON["KNOWN"], known, "\n"); i > 0; i--) {
                split(known[i], field, " ")
                delete stopped[field[1]]
                if (!(only && field[1] in running)) print known[i]
            }
            for (name in stopped) print name, stopped[name], "-"
        }' <<<"$1" | sort -u)
    if [ "$lines" != "$known" ]; then write_file "$KNOWN_ADDRESSES" "$lines"; fi
}

follows_addresses() { [ -n "${CLIENTS[*]-}" ] && [ -e "$KNOWN_ADDRESSES" ]; }

forget_addresses() { RESTARTED_FOR=() && remove_file "$KNOWN_ADDRESSES"; }

known_addresses() { print_file "$KNOWN_ADDRESSES"; }
