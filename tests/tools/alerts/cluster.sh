# shellcheck shell=bash disable=SC2030,SC2031,SC2034,SC2317
# The real watchers of the rendered nodes n-1 to n-COUNT, with files in place of the checks, the clock and the network.
# shellcheck source=/dev/null
. nodes/n-1/alerts/watch.sh
minute=0
mkdir -p world

# The states of the world: `off-N`, `broken-N`, `hangs-N`, `mute-N` without a route to the webhook, `cut-N-M` in one direction, `locked`.
begin() { for state; do : >"world/$state"; done; }
end() { for state; do rm "world/$state"; done; }
is() { [ -e "world/$1" ]; }

boot() { end "off-$1" && rm -r "run-$1"; }

fails() { printf 'problem\t%s\t%s\t%s\n' "${3-service}" "$2" "${4-$2 is ill}" >"world/lines-$1"; } # N NAME [KIND [TEXT]]
heals() { end "lines-$1"; }

seconds_up() { UPTIME=$((minute * 60)); }

own_problems() {
    if is locked; then echo locked; fi
    if is "lines-$own"; then cat "world/lines-$own"; fi
    ! is "hangs-$own"
}

fetch_note() {
    local other=${1#n-} note=''
    if is "off-$other" || is "cut-$own-$other"; then return; fi
    IFS= read -r -d '' note 2>/dev/null <"run-$other/note"
    printf '%s.00 0\n%s' "$((minute * 60))" "$note"
}

on() ( # N ACTION
    own=$1 HERE=nodes/n-$1/alerts MEMORY=$PWD/run-$1 STATE=disk-$1/alerts SECRETS_FILE=secrets.env
    main "$2"
)

# The reporters are the first nodes, and run last.
pass() { # MINUTES
    local last=$((minute + $1)) number
    while ((minute < last)); do
        minute=$((minute + 1))
        for number in $(seq 4 "$COUNT") 1 2 3; do
            if ((number <= COUNT)) && ! is "off-$number" && ! is "broken-$number"; then on "$number" round; fi
        done
    done
}

# Prints each message as `MINUTE REPORTER +KEY -KEY`, in place of a request.
without_network() {
    request() {
        if is "mute-$own"; then FAILURE='does not answer' && return 1; fi
        if [ "$1" = BEAT ]; then printf '%s ' "$minute" >>beats && return; fi
        echo "$minute $NODE $({ printf %s "$OPENING" | sed 's/^/+/' && printf %s "$CLOSING" | sed 's/^/-/'; } |
            sed 's/ node -$//; s/ -$//; s/ .* /:/; s/ /:/' | sort | paste -sd' ');"
    }
}

# The cluster has been up for a while.
for number in $(seq "$COUNT"); do
    if [ -e "run-$number" ]; then continue; fi
    mkdir "run-$number" && echo 3 >"run-$number/rounds"
    printf 'round\tn-%s\t0\tchecked\n' "$number" >"run-$number/note"
done
