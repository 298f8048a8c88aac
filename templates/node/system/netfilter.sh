# --- netfilter -------------------------------------------------------------------------------------------------------
# Owns the questions about rules that firewall.sh does not load, and the rules of stand-ins.

STAND_IN=rancher-gen-stand-in.

switch_rules() { # CONTAINER/[ID]
    local rules
    command -v iptables >/dev/null || return 1
    rules=$(iptables -w -t nat -S 2>&1) || cannot_tell "the NAT rules cannot be read, so nothing more was changed: $rules"
    grep -F -- "$STAND_IN$1" <<<"$rules"
}

remove_switch_of_other_ports() { # CONTAINER/ PORT that stays
    switch_rules "$1" | grep -vF -- " --dport $2 " | sed 's/^-A/-D/' | xargs -r -L1 iptables -w -t nat
}

remove_switch() { # CONTAINER/[ID]
    switch_rules "$1" | sed 's/^-A/-D/' | xargs -r -L1 iptables -w -t nat
    ! switch_rules "$1" >/dev/null
}

# The rule comes before Docker's translation, and leaves open connections alone.
port_rule() { # -A|-C|-D CHAIN PORT
    iptables -w -t mangle "$1" "$2" -p tcp --syn --dport "$3" -m addrtype --dst-type LOCAL -m comment --comment "${STAND_IN}closed" -j DROP
}

# A refusal would use up the retries of a proxy at once. Without an answer, it tries another server after a second.
close_port() { # PORT
    local chain
    for chain in PREROUTING OUTPUT; do port_rule -C "$chain" "$1" 2>/dev/null || port_rule -A "$chain" "$1" || return; done
}

open_ports() { # PORTS
    local port chain rules rule
    rules=$(iptables -w -t mangle -S) || return
    while read -r _ chain rule; do
        for port; do
            if [[ $rule == *" --dport $port "*"${STAND_IN}closed"* ]]; then port_rule -D "$chain" "$port" || return; fi
        done
    done <<<"$rules"
}

ufw_blocks() {
    local status
    command -v ufw >/dev/null && status=$(ufw status verbose 2>/dev/null) && [[ $status == 'Status: active'* && $status != *'allow (incoming)'* ]]
}

# Matches that setting in daemon.json and among the options of dockerd, without quotes and spaces.
NFTABLES_BACKEND='firewall-backend[:=]?nftables'

# Docker can be told to leave iptables alone, or to use nftables.
docker_uses_iptables() {
    local pid settings
    pid=$(property docker.service MainPID)
    if [ "${pid:-0}" = 0 ] || ! unit_is_active docker.service || [ ! -e /sys/class/net/docker0 ]; then return 1; fi
    settings=$(cat "/proc/$pid/cmdline" "$DAEMON" 2>/dev/null | tr -d '"[:space:]\0')
    [[ ! $settings =~ iptables[:=](false|0)|$NFTABLES_BACKEND|--config-file ]] && ! nft list table ip docker-bridges >/dev/null 2>&1
}

# Containers of this node are left out as in Docker's own rules, because their answers would bypass the translation.
add_switch() { # CONTAINER, with the FACT of its stand-in, and its ports on standard input
    local outer inner address target rule
    target=$(nsenter --target "${FACT[pid]}" --net ip -o route get "$ADDRESSES" 2>/dev/null | sed -n 's/.* src \([0-9.]*\).*/\1/p')
    while read -r outer inner address; do
        if [ -n "$address" ]; then rule=(-d "$address"); else rule=('!' -d 127.0.0.0/8 -m addrtype --dst-type LOCAL); fi
        rule+=(-p tcp --dport "$outer" -m comment --comment "$STAND_IN$1/${FACT[id]}" -j DNAT --to-destination "$target:$inner")
        [ -n "$target" ] && iptables -w -t nat -I PREROUTING '!' -i br-+ "${rule[@]}" && iptables -w -t nat -I OUTPUT "${rule[@]}" || return # never empty
    done
}

# Returns 2 if it cannot tell.
has_docker_rules() {
    local nat filter
    { nat=$(iptables -w -t nat -S PREROUTING) && filter=$(iptables -w -S FORWARD); } 2>/dev/null || return 2
    [[ $nat == *'-j DOCKER'* && $filter == *'-j DOCKER'* ]]
}

# No rule of another program can lift the drops of that backend. The settings tell what the next start of Docker uses.
# The running Docker also knows a backend from a variable of its unit, or from another file.
docker_uses_nftables() {
    local settings
    settings=$({ property docker.service ExecStart && cat "$DAEMON" 2>/dev/null; } | tr -d '"[:space:]')
    if [[ $settings =~ $NFTABLES_BACKEND ]]; then return 0; fi
    unit_is_active docker.service && try_docker info -f '{{json .}}' && [[ $ANSWER == *'"FirewallBackend":{"Driver":"nftables"'* ]]
}
