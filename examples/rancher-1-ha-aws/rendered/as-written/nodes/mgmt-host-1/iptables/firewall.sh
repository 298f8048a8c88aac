#!/bin/bash
# Loads the firewall of this node. Rendered by rancher-gen, the same on every node. Settings are in firewall.conf.
#
#   firewall.sh load [--way-back SECONDS]   load the rules; with --way-back, roll back unless confirmed in time
#   firewall.sh prepare                     run before replacing the rule files: until the new rules are loaded,
#                                           a reboot restores the current rules
#   firewall.sh confirm                     keep the loaded rules and cancel the rollback
#   firewall.sh open                        also allow what the rules in this folder allow, until the next load
#   firewall.sh allow ADDRESS               let one IPv4 or IPv6 address reach all ports, until the next deployment or load
#   firewall.sh way-back                    roll back to the previous rules now
#   firewall.sh start                       for systemd: load the rules (the previous ones after a rollback),
#                                           then wait up to 60 s for the address of this node
#   firewall.sh boot                        for systemd: load the same rules before the network is configured
#   firewall.sh repair                      for a timer: if another program has removed or changed the rules that this
#                                           script loaded last, load them again. Also repeat a failed `boot`, `start`
#                                           or rollback. It does nothing after `stop`
#   firewall.sh stop                        remove all chains and sets of rancher-gen
#   firewall.sh check                       test whether the rules can be loaded, without loading them
#   firewall.sh status                      show the state; exits 3 unless exactly the rules are loaded
#
# Changes only the chains RANCHER-GEN*, the jumps to them and the sets rgen-*. Established connections stay open when
# their port is blocked: end them with `conntrack -D`. Exits 0 on success, 1 on failure, 2 on invalid arguments.
#
# With SERVICE_NETWORK in firewall.conf, it also owns the sets rancher-gen-*, one rule each in DOCKER-USER and in the table
# raw, and the containers' /etc/hosts. The rules for containers also end established connections.
#
# With FORWARDS_IPV6 in firewall.conf, it also sets `accept_ra` of the external interfaces.
#
# Compatible with CentOS 7: iptables 1.4.21, ipset 6, bash 4.2.
set -u
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1
STATE=${RANCHER_GEN_STATE:-/var/lib/rancher-gen/firewall}
# A boot empties this folder, and a full disk does not affect it. It has:
# - `loaded`, the rules that were loaded last
# - `due`, from the start of a load at boot or of a rollback until its success
# - `before` and `allowed`, if the disk had no room for them
# - `repaired`, the time at which they were last found gone or changed
# - `unbanned`, the time at which added bans were last removed from them
MEMORY=${RANCHER_GEN_STATE:-/run/rancher-gen-firewall}
# The rules from before the last load.
BEFORE=$STATE/before
# Identifies this boot. Includes the start time of PID 1, because a system container reboots without its kernel.
read -r BOOT </proc/sys/kernel/random/boot_id
read -r line </proc/1/stat
# shellcheck disable=SC2206 # the fields are numbers and letters
fields=(${line##*) })
BOOT+=-${fields[19]-}
CHAIN=RANCHER-GEN
# The chains that `open` adds. Its sets end in `.add`.
ADDED=$CHAIN-ADD
# shellcheck source=/dev/null
. "$HERE/firewall.conf" || exit 1

say() {
    echo "rancher-gen firewall: $*" >&2
    if command -v logger >/dev/null 2>&1; then
        logger -t rancher-gen-firewall -- "$*" 2>/dev/null || true
    fi
}

die() {
    say "$@"
    exit 1
}

usage() {
    sed -n 's/^#   //p' "$HERE/firewall.sh" >&2
    exit 2
}

# --- iptables and ip6tables ---------------------------------------------------------------------------------------

# This file exists only if the kernel has IPv6. Its size is always 0, so `-s` would not work.
FAMILIES=4
if [ -e /proc/net/if_inet6 ]; then FAMILIES='4 6'; fi

# The program of each family. Its companions end in -restore and -save.
TOOL=([4]=iptables [6]=ip6tables)

ipt() { # FAMILY ARGUMENTS
    "${TOOL[$1]}" -w -t mangle "${@:2}"
}

# Another program may change the table at the same time. nf_tables serialises changes, and iptables-restore 1.6.2 and
# later can wait for the lock. Older versions fail, so they are retried.
restore() { # FAMILY FILE [--test]
    local command=${TOOL[$1]}-restore file=$2 tries=3 try
    shift 2
    if grep -q " $RECORD_SET " "$file"; then create_container_sets || return 1; fi
    if [[ $("$command" --help 2>&1 </dev/null) == *--wait* ]]; then
        command="$command --wait=10" tries=1
    elif [[ $("$command" --version 2>/dev/null </dev/null) == *nf_tables* ]]; then
        tries=1
    fi
    for ((try = 1; try <= tries; try++)); do
        if [ "$try" != 1 ]; then sleep 1; fi
        if for_this_host "$file" | $command --noflush "$@"; then return 0; fi
    done
    return 1
}

# --- interfaces ---------------------------------------------------------------------------------------------------

default_devices() { # the interfaces of the default routes, some of them repeatedly
    local word previous=''
    for word in $(exec ip -4 -o route show default 2>/dev/null) $(exec ip -6 -o route show default 2>/dev/null); do
        if [ "$previous" = dev ]; then echo "$word"; fi
        previous=$word
    done
}

device_of() { # ADDRESS
    local name
    read -r _ name _ < <(ip -o addr show to "$1") && echo "$name"
}

# Prints the interfaces with a default route or an address of the node, each after a newline.
outer_interfaces() {
    local address
    echo
    default_devices
    for address in $ADDRESSES; do device_of "$address"; done
}

# Succeeds if the interface is external. A bridge for guests (containers and VMs) has only veth and tap ports. All other
# kinds of ports have a type or a device in /sys.
leads_out() { # INTERFACE, with OUTER
    local port line
    if [[ $OUTER == *$'\n'"$1"$'\n'* ]]; then return 0; fi
    if [ ! -e "/sys/class/net/$1/bridge" ]; then
        # On a node of Kubernetes, the tunnels and the interfaces of pods are guests too.
        if is_guest flannel.1 && matches "$1" 'flann+ cali+ vxlan.cali+ cilium_+ lxc+'; then return 1; fi
        return 0
    fi
    for port in "/sys/class/net/$1/brif"/*; do
        port=/sys/class/net/${port##*/}
        if [ -e "$port/device" ]; then return 0; fi
        while read -r line; do
            if [[ $line == DEVTYPE=* ]]; then return 0; fi
        done 2>/dev/null <"$port/uevent"
    done
    return 1
}

# Name patterns of the guest interfaces, which the rules skip. `+` matches any suffix.
GUESTS=$(sed -n "s/^-A $CHAIN -i \([^ ]*\) -j RETURN\$/\1/p" "$HERE/chains.v4")

matches() { # INTERFACE PATTERNS: succeeds if the name matches one of the patterns
    local pattern
    for pattern in $2; do
        # shellcheck disable=SC2254
        case $1 in ${pattern/%+/*}) return 0 ;; esac
    done
    return 1
}

is_guest() { matches "$1" "$GUESTS"; } # INTERFACE

# Lists the external interfaces that need extra rules: bridges, and names that match a guest pattern, such as `br-lan`.
own_interfaces() {
    local path name OUTER=''
    for path in /sys/class/net/*; do
        name=${path##*/}
        if [ "$name" = lo ] || { [ ! -e "$path/bridge" ] && ! is_guest "$name"; } || ! covered "$name"; then continue; fi
        [ -n "$OUTER" ] || OUTER=$(outer_interfaces)$'\n'
        if leads_out "$name"; then echo "$name"; fi
    done
}

# Prints the rules of a file for one interface. With br_netfilter, which Docker loads, PREROUTING also sees frames that
# a bridge forwards between its ports. So on a bridge, two kinds of rules move to the chain -BR. Broadcast rules then
# apply in INPUT, and rules for the containers' IPv6 addresses in FORWARD.
rules_for() { # INTERFACE FILE
    local its="s/^-A $CHAIN -i \($1\|+\) \(.* -j $CHAIN-\)/-A" later='/-p udp\|! --dst-type/'
    if [ ! -e "/sys/class/net/$1/bridge" ]; then
        sed -n "$its $CHAIN -i $1 \2/p" "$2"
        return
    fi
    echo "-A $CHAIN-BR -i $1 -o $1 -j RETURN"
    # PREROUTING already allowed these packets, before Docker's DNAT to the container.
    echo "-A $CHAIN-BR -m conntrack --ctstate DNAT -j RETURN"
    sed -n "$later$its $CHAIN-BR -i $1 \2/p" "$2"
    sed -n "$later!$its $CHAIN -i $1 \2/p" "$2"
    echo "-A $CHAIN -i $1 -j RETURN"
}

# Prints a rules file. For a rendered file, prepends the extra rules for `own_interfaces`.
for_this_host() { # FILE
    local name rules=''
    if [ "${1%/*}" = "$HERE" ]; then
        rules=$(for name in $(own_interfaces); do rules_for "$name" "$1"; done)
    fi
    grep '^[#*:]' "$1"
    case $rules in *"$CHAIN-BR "*) echo ":$CHAIN-BR - [0:0]" ;; esac
    echo "$rules"
    grep -v '^[#*:]' "$1"
}

# Without named interfaces, the firewall can cover tunnels and further network cards too. Warns about them, because the
# user may be connected through one.
tell_others() {
    local name word known others=''
    case $INTERFACES in *[!+]) return ;; esac
    known=" rgen-mesh $(default_devices | tr '\n' ' ')"
    for word in $ADDRESSES; do known="$known$(device_of "$word") "; done
    for name in $(ip -o addr show scope global | awk '{ print $2 }' | sort -u); do
        if is_guest "$name" || ! covered "$name"; then continue; fi
        case $known in *" $name "*) ;; *) others="$others $name" ;; esac
    done
    if [ -n "$others" ]; then
        say "clients that come through$others need a rule too, unless the topology sets the \`interfaces\` of $NODE"
    fi
}

# Docker turns on forwarding for a bridge with IPv6. The kernel then deletes the routes from router advertisements and
# ignores further ones, unless `accept_ra` is 2. This script runs before Docker at boot, and before jobs in a deployment.
keep_ipv6_routes() {
    local folder name has_route OUTER
    if [ -z "${FORWARDS_IPV6-}" ] || [ "$FAMILIES" = 4 ]; then return 0; fi
    OUTER=$(outer_interfaces)$'\n'
    has_route=$(ip -6 route show default)
    for folder in /proc/sys/net/ipv6/conf/*; do
        name=${folder##*/}
        # With 0, advertisements are unwanted, or a network manager reads them itself.
        if [ "$(<"$folder/accept_ra")" != 1 ]; then continue; fi
        # This host does without advertisements already.
        if [ -n "$has_route" ] && [ "$(<"$folder/forwarding")" != 0 ]; then continue; fi
        # A container must not become the router of its node.
        if ! is_uplink "$name"; then continue; fi
        echo 2 >"$folder/accept_ra" || say "accept_ra of $name cannot be set to 2, so Docker can take the IPv6 route of $NODE"
    done
}

# At boot, an interface that carries only IPv6 can still lack its route.
is_uplink() { # INTERFACE, with OUTER
    local path=/sys/class/net/$1
    if [[ $OUTER == *$'\n'"$1"$'\n'* ]]; then return 0; fi
    [ -e "$path/device" ] || { grep -Eqs '^DEVTYPE=(bond|bridge|vlan)$' "$path/uevent" && leads_out "$1"; }
}

# --- chains and the jump into them --------------------------------------------------------------------------------

rules() { # FAMILY: our chains and their rules, in iptables-restore format
    "${TOOL[$1]}-save" -t mangle | grep -E "^(:|-A )${CHAIN}[ -]" | sed 's/ \[[0-9:]*\]$/ [0:0]/'
}

saved() { # FAMILY: like `rules`, without the additions of `open`
    rules "$1" | sed "/^\(:\|-A \)${ADDED}[ -]/d; / -j $ADDED-\(BR\|OUT\)\$/d; s/ -j $ADDED\$/ -j DROP/"
}

chains() { # FAMILY
    "${TOOL[$1]}-save" -t mangle | sed -n "s/^:\($CHAIN\(-[^ ]*\)\?\) .*/\1/p"
}

HOOKS='PREROUTING INPUT FORWARD'

# Our chain that each hook jumps to.
declare -A ENTRY=([PREROUTING]=$CHAIN [INPUT]=$CHAIN-BR [FORWARD]=$CHAIN-BR)

# Sets JUMPS to the rule numbers of our jumps, the highest first, each with a space behind it.
find_jumps() { # FAMILY HOOK
    local rule number=0
    JUMPS=''
    while IFS= read -r rule; do
        if [[ $rule != -A* ]]; then continue; fi
        number=$((number + 1))
        if [[ $rule == *"-j ${ENTRY[$2]}" ]]; then JUMPS="$number $JUMPS"; fi
    done < <(ipt "$1" -S "$2")
}

# Makes our jump the first rule and removes duplicates. Inserting first ensures that a jump exists at all times.
jump_first() { # FAMILY HOOK
    local number
    find_jumps "$1" "$2"
    if [ "$JUMPS" = "1 " ]; then return 0; fi
    ipt "$1" -I "$2" 1 -j "${ENTRY[$2]}" || return 1
    find_jumps "$1" "$2"
    for number in $JUMPS; do
        if [ "$number" != 1 ]; then ipt "$1" -D "$2" "$number" || return 1; fi
    done
}

jump_never() { # FAMILY HOOK
    local number
    find_jumps "$1" "$2"
    for number in $JUMPS; do ipt "$1" -D "$2" "$number" || return 1; done
}

# Atomically replaces the loaded chains with the chains of a file.
replace() { # FAMILY FILE
    local hook chain wanted unwanted=''
    wanted=" $(for_this_host "$2" | sed -n 's/^:\([^ ]*\) .*/\1/p' | tr '\n' ' ')"
    restore "$1" "$2" || return 1
    for hook in $HOOKS; do
        case $wanted in
        *" ${ENTRY[$hook]} "*) jump_first "$1" "$hook" || return 1 ;;
        *) jump_never "$1" "$hook" || return 1 ;;
        esac
    done
    for chain in $(chains "$1"); do
        case $wanted in *" $chain "*) ;; *) unwanted="$unwanted $chain" ;; esac
    done
    for chain in $unwanted; do ipt "$1" -F "$chain" || return 1; done
    for chain in $unwanted; do ipt "$1" -X "$chain" || return 1; done
}

remove() { # FAMILY
    local word
    for word in $HOOKS; do jump_never "$1" "$word" || return 1; done
    for word in $(chains "$1"); do ipt "$1" -F "$word" || return 1; done
    for word in $(chains "$1"); do ipt "$1" -X "$word" || return 1; done
}

# --- sets ---------------------------------------------------------------------------------------------------------

set_file() { # NAME
    local folder
    for folder in "$HERE" "$HERE/../../../cluster/iptables"; do
        if [ -r "$folder/$1.ipset" ]; then
            echo "$folder/$1.ipset"
            return 0
        fi
    done
    say "$1.ipset is missing from the folder of firewall.sh"
    return 1
}

our_sets() {
    if command -v ipset >/dev/null 2>&1; then ipset list -n | grep '^rgen-'; fi
}

has_set() { # NAME
    ipset list -n "$1" >/dev/null 2>&1
}

# Fills a temporary set and swaps it in, so that no packet is matched against an incomplete set.
load_set() { # NAME FILE [OTHER NAME]
    local new=rgen-.new name=${3:-$1}
    if has_set "$new"; then ipset destroy "$new" || return 1; fi
    sed "s/^\([a-z]*\) $1 /\1 $new /" "$2" | ipset restore || return 1
    if has_set "$name"; then
        ipset swap "$new" "$name" && ipset destroy "$new"
    else
        ipset rename "$new" "$name"
    fi
}

# Destroys our sets except NAMES, which our rules use. A set that another program's rule uses stays.
drop_sets_but() { # NAMES
    local name
    for name in $(our_sets); do
        case " $* " in
        *" $name "*) ;;
        *) ipset destroy "$name" || say "the set $name is still in use by another program's rule" ;;
        esac
    done
}

# --- the services' own networks -----------------------------------------------------------------------------------

# These sets have no part in a rollback, which would rewind the record. probe.sh lists its sources in the last one.
RECORD_SET=rancher-gen-undeclared RESOLVER_SET=rancher-gen-resolvers PROBE_SET=rancher-gen-probes

create_container_sets() {
    ipset -exist create "$RECORD_SET" hash:ip,port,ip && ipset -exist create "$RESOLVER_SET" hash:ip &&
        ipset -exist create "$PROBE_SET" hash:ip timeout 60
}

destroy_container_sets() {
    local name
    for name in "$RECORD_SET" "$RESOLVER_SET" "$PROBE_SET"; do ipset destroy "$name" 2>/dev/null; done
    return 0
}

# Docker 20.10 forwards a container's DNS queries from the container's own namespace, and later versions those for
# `dns` in their daemon.json. Earlier resolvers stay until the
# next boot, because a running container keeps them.
allow_resolvers() {
    local file key address
    for file in /etc/resolv.conf /run/systemd/resolve/resolv.conf; do
        [ -r "$file" ] || continue
        while read -r key address _; do
            if [[ $key == nameserver && $address == *.*.*.* ]]; then echo "add $RESOLVER_SET $address"; fi
        done <"$file"
    done | ipset -exist restore
    [ -r /etc/docker/daemon.json ] || return 0
    tr -d '[:space:]' </etc/docker/daemon.json | grep -o '"dns":\[[^]]*' | grep -Eo '[0-9]+(\.[0-9]+){3}' |
        sed "s/^/add $RESOLVER_SET /" | ipset -exist restore
}

# Docker drops all packets between its networks: up to version 28 in the table filter, and since then in raw. These two
# rules leave that decision to our chains.
routing_rule() { # -C|-I|-D filter|raw RANGE
    local action=$1 table=$2 range=$3
    if [ "$table" = filter ]; then
        iptables -w "$action" DOCKER-USER -i br-rg+ -o br-rg+ -d "$range" -j ACCEPT
    else
        iptables -w -t raw "$action" PREROUTING -i br-rg+ -d "$range" -j ACCEPT
    fi
}

# Sets ROUTED to the ranges that need those rules. The file also has the earlier ones, as long as a rollback can need them.
find_routed() {
    ROUTED=''
    read -r ROUTED 2>/dev/null <"$STATE/routed"
    if [[ " $ROUTED " != *" ${SERVICE_NETWORK-} "* ]]; then ROUTED+=${SERVICE_NETWORK:+ $SERVICE_NETWORK}; fi
}

has_routing_rules() {
    local range
    find_routed
    for range in $ROUTED; do
        { routing_rule -C filter "$range" && routing_rule -C raw "$range"; } 2>/dev/null || return 1
    done
}

add_routing_rules() {
    local range table
    find_routed
    for range in $ROUTED; do
        # At boot, Docker has not created it yet.
        iptables -w -N DOCKER-USER 2>/dev/null
        for table in filter raw; do
            routing_rule -C "$table" "$range" 2>/dev/null || routing_rule -I "$table" "$range" || return 1
        done
    done
}

remove_routing_rules_but() { # RANGE|''
    local kept=$1 range table
    find_routed
    if [ -z "$ROUTED" ]; then return; fi
    for range in $ROUTED; do
        if [ "$range" = "$kept" ]; then continue; fi
        for table in filter raw; do routing_rule -D "$table" "$range" 2>/dev/null; done
    done
    if [ -n "$kept" ]; then echo "$kept" >"$STATE/routed"; else rm -f "$STATE/routed" && destroy_container_sets; fi
}

write_names() { # add|update
    if [ -n "${SERVICE_NETWORK-}" ]; then bash "$HERE/traffic.sh" "$1" || say "the names of the containers cannot be written"; fi
}

# Follows the chains, which have to filter before anything is routed.
connect_containers() {
    add_routing_rules || return 1
    if [ -z "${SERVICE_NETWORK-}" ]; then return 0; fi
    # A full disk must not keep the firewall from loading.
    { mkdir -p "$STATE" && echo "$ROUTED" >"$STATE/routed"; } 2>/dev/null
    write_names add
    if has_set "$RESOLVER_SET"; then allow_resolvers; fi
}

watch_containers() {
    # After `stop`, nothing filters.
    if [ -z "${SERVICE_NETWORK-}" ] || [ ! -e "$MEMORY/loaded/rules.v4" ] || ! has_set "$RECORD_SET"; then return 0; fi
    lock
    if ! has_routing_rules; then
        add_routing_rules || die "the rules that connect the services' networks are gone, and cannot be added again"
        say "another program had removed the rules that connect the services' networks, so they were added again"
    fi
    allow_resolvers
    bash "$HERE/traffic.sh" collect || die "the undeclared connections cannot be written to $STATE"
    exec 9>&-
    bash "$HERE/traffic.sh" follow
}

# --- addresses that an operator has allowed -----------------------------------------------------------------------

# Each address is an empty file in the folder `allowed`, and a rule with this comment. `load` leaves the rules out, so
# that a confirmation proves access without them. The files stay until then, for a rollback.
ALLOWED='allowed until the next deployment'

# iptables would also take a range or a host name, and reads `10.1` and `010.0.0.1` in surprising ways.
is_address() { # TEXT
    local byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
    if [[ $1 =~ ^($byte\.){3}$byte$ ]]; then return 0; fi
    [[ $1 =~ ^[0-9a-fA-F]*:[0-9a-fA-F:]+$ ]] && ip -6 addr show to "$1" >/dev/null 2>&1
}

record_allowed() { mkdir -p "$1/allowed" && : >"$1/allowed/$2"; } # FOLDER ADDRESS

insert_allowed() { # ADDRESS
    local family=4 length=32 rule
    if [[ $1 == *:* ]]; then family=6 length=128; fi
    # Without our chain, nothing blocks the address.
    ipt "$family" -S "$CHAIN-HOST" >/dev/null 2>&1 || return 0
    rule=("$CHAIN-HOST" -s "$1/$length" -m comment --comment "$ALLOWED" -j RETURN)
    ipt "$family" -C "${rule[@]}" 2>/dev/null || ipt "$family" -I "${rule[@]}" # never empty
}

restore_allowed() {
    local file has_addresses=''
    for file in "$STATE"/allowed/* "$MEMORY"/allowed/*; do
        if [ ! -e "$file" ]; then continue; fi
        insert_allowed "${file##*/}" || say "${file##*/} could not be allowed again"
        has_addresses=yes
    done
    if [ -n "$has_addresses" ]; then note_loaded; fi
}

# Prints a line for each such rule of TABLE, and succeeds if there is one.
print_allowed() {
    local rule code=1
    for rule in "${TABLE[@]}"; do # never empty
        if [[ $rule != "-A $CHAIN-HOST -s "*" --comment \"$ALLOWED\" -j RETURN" ]]; then continue; fi
        rule=${rule#* -s }
        echo "${rule%%/*} is $ALLOWED"
        code=0
    done
    return "$code"
}

# --- rollback -----------------------------------------------------------------------------------------------------

save_state() { # FOLDER rules|saved SETS
    local family name folder=$1.new
    rm -rf "$folder"
    mkdir -p "$folder/sets" || return 1
    for family in $FAMILIES; do
        if [ -n "$(chains "$family")" ]; then
            { echo '*mangle' && "$2" "$family" && echo COMMIT; } >"$folder/rules.v$family" || return 1
        fi
    done
    for name in $3; do ipset save "$name" >"$folder/sets/$name" || return 1; done
    rm -rf "$1" && mv "$folder" "$1"
}

restore_state() { # FOLDER
    local family file names='' failed=0
    for file in "$1"/sets/*; do
        if [ ! -e "$file" ]; then continue; fi
        names="$names ${file##*/}"
        load_set "${file##*/}" "$file" || failed=1
    done
    for family in $FAMILIES; do
        file=$1/rules.v$family
        if [ -e "$file" ]; then replace "$family" "$file" || failed=1; else remove "$family" || failed=1; fi
    done
    drop_sets_but "$names"
    if [ -e "$1/rules.v4" ]; then connect_containers || failed=1; fi
    return "$failed"
}

remember() { save_state "$BEFORE" saved "$(our_sets | grep -v '\.add$')"; }

bring_back() {
    if [ ! -d "$BEFORE" ]; then say "there is no saved state to roll back to" && return 1; fi
    forget_loaded
    restore_state "$BEFORE" && note_loaded
}

# --- repair -------------------------------------------------------------------------------------------------------

# This precedes each intended change. Otherwise `repair` could undo a rollback that was killed halfway.
forget_loaded() { rm -rf "$MEMORY/loaded"; }

note_loaded() { save_state "$MEMORY/loaded" rules "$(our_sets)" || say "$MEMORY cannot be written, so lost rules will not come back"; }

mark_due() { mkdir -p "$MEMORY" && : >"$MEMORY/due"; }

clear_due() { rm -f "$MEMORY/due"; }

# A failed reload has restored the rules that were in force. The guard keeps those, and does not disturb them with retries.
is_due() {
    local family
    [ -e "$MEMORY/due" ] || return 1
    for family in $FAMILIES; do
        if [ ! -e "$MEMORY/loaded/rules.v$family" ]; then return 0; fi
    done
    return 1
}

repeat_load() {
    lock
    # The load can have been running, or `stop` can have come first.
    is_due || return 0
    preflight start
    load_kept
    # A rollback can lead to a host without a firewall.
    if [ ! -e "$MEMORY/loaded/rules.v4" ]; then return 0; fi
    date +%s >"$MEMORY/repaired"
    say "an earlier load had failed, and the rules are loaded now"
}

# Sets TABLE to the lines of the mangle table.
read_table() { # FAMILY
    local IFS=$'\n'
    set -f
    # shellcheck disable=SC2207 # a here-string needs room on the disk. The first item is for Bash 4.2, where an empty array is unset
    TABLE=('' $("${TOOL[$1]}-save" -t mangle))
    set +f
}

# Succeeds if a rule of TABLE can only block a packet or pass it to the next rule.
opens_nothing() { # RULE
    local rule=$1 target is_chain='' quoted='^([^"]*)"([^"\]|\\.)*"(.*)$'
    # A comment can look like a target.
    while [[ $rule =~ $quoted ]]; do rule=${BASH_REMATCH[1]}${BASH_REMATCH[3]}; done
    case $rule in
    *' -g '*) return 1 ;;
    *' -j '*) target=${rule##* -j } ;;
    *) return 0 ;;
    esac
    target=${target%% *}
    case $target in
    # The kernel allows REJECT only in the filter table.
    DROP | CONNMARK | MARK | LOG | NFLOG | DSCP | TOS | TCPMSS | SET | TTL | HL) return 0 ;;
    # Calico and Cilium put their jumps first again and again.
    cali-PREROUTING | CILIUM_PRE_mangle) return 0 ;;
    esac
    # Lists of bans often have their own chain. The kernel refuses loops, so the recursion ends.
    for rule in "${TABLE[@]}"; do # never empty
        case $rule in
        ":$target "*) is_chain=yes ;;
        *' -j RETURN' | *' -j DROP') ;;
        "-A $target "*) opens_nothing "$rule" || return 1 ;;
        esac
    done
    [ -n "$is_chain" ]
}

# Like `find_jumps` for PREROUTING in TABLE, but counts only the rules that can take a packet past our jump.
find_effective_jumps() {
    local rule number=0
    JUMPS=''
    for rule in "${TABLE[@]}"; do # never empty
        case $rule in
        "-A PREROUTING "*"-j $CHAIN") JUMPS="$((++number)) $JUMPS" ;;
        "-A PREROUTING "*) opens_nothing "$rule" || number=$((number + 1)) ;;
        esac
    done
}

# Compares our chains in TABLE with those that were loaded last. Sets DIFFERENCE to `none`, to `bans` if they have only
# gained rules that open nothing, or to `damage`.
find_difference() { # FAMILY
    local rule expected next=1 # The first line names the table.
    DIFFERENCE=none
    mapfile -t expected 2>/dev/null <"$MEMORY/loaded/rules.v$1" || return 0
    for rule in "${TABLE[@]}"; do # never empty
        case $rule in
        ":$CHAIN"[\ -]*) rule="${rule% *} [0:0]" ;;
        "-A $CHAIN"[\ -]*) ;;
        *) continue ;;
        esac
        if [ "$rule" = "${expected[next]-}" ]; then
            next=$((next + 1))
        elif opens_nothing "$rule"; then
            DIFFERENCE=bans
        else
            DIFFERENCE=damage
            return
        fi
    done
    if [ "${expected[next]-}" != COMMIT ]; then DIFFERENCE=damage; fi
}

# Sets FAULT to the worst DIFFERENCE of the families. A wrong jump is `damage` too.
find_fault() {
    local family
    FAULT=none
    for family in $FAMILIES; do
        # `stop` leaves no file, and neither does a rollback on a host that had no firewall.
        if [ ! -e "$MEMORY/loaded/rules.v$family" ]; then continue; fi
        read_table "$family"
        find_effective_jumps
        find_difference "$family"
        if [ "$JUMPS" != '1 ' ] || [ "$DIFFERENCE" = damage ]; then
            FAULT=damage
            return
        fi
        if [ "$DIFFERENCE" = bans ]; then FAULT=bans; fi
    done
}

# The caller holds the lock.
undo_changes() {
    find_fault
    if [ "$FAULT" = none ]; then return 0; fi
    restore_state "$MEMORY/loaded" || die "another program has removed or changed the rules, and they cannot be loaded again"
    note_loaded
    if [ "$FAULT" = bans ]; then
        date +%s >"$MEMORY/unbanned"
        say "another program had added rules to the chains $CHAIN*, so they were removed. A ban stays in PREROUTING"
    else
        date +%s >"$MEMORY/repaired"
        say "another program had removed or changed the rules, so they were loaded again"
    fi
}

repair() {
    if is_due; then
        repeat_load
        return
    fi
    find_fault
    if [ "$FAULT" = none ]; then return 0; fi
    # The first look can have seen a change by this script, so `undo_changes` looks again.
    lock
    undo_changes
}

# --- notices ------------------------------------------------------------------------------------------------------

# The notice is shown at login by /etc/profile.d/rancher-gen.sh, and at the end of install.sh.
notice() { # LINES
    printf '%s\n' "$@" >"$STATE/notice"
}

note_way_back() {
    local now='the earlier rules are loaded again'
    if [ -z "$(chains 4)" ]; then now='this host has no rancher-gen firewall, as before'; fi
    notice "The new firewall of $NODE was not confirmed, so it was rolled back: $now." \
        'To try again, run install.sh. Then, from a new connection: install.sh --confirm'
    say "$(cat "$STATE/notice")"
}

settled() {
    rm -rf "$STATE/unconfirmed" "$STATE/notice" "$STATE/allowed" "$MEMORY/allowed"
    remove_routing_rules_but "${SERVICE_NETWORK-}"
    write_names update
}

# --- preflight checks ---------------------------------------------------------------------------------------------

covered() { # INTERFACE: succeeds if the rules apply to it
    matches "$1" "${INTERFACES:-+}"
}

# At boot, interfaces and addresses can appear late. The rules apply to them as soon as they exist.
preflight() { # [start]
    local word device
    for word in $FAMILIES; do
        for device in '' -restore -save; do
            command -v "${TOOL[word]}$device" >/dev/null 2>&1 || die "${TOOL[word]}$device is missing: install the package iptables"
        done
    done
    if [ -n "$SETS${SERVICE_NETWORK-}" ] && ! command -v ipset >/dev/null 2>&1; then die "ipset is missing: install the package ipset"; fi
    for word in $INTERFACES; do
        if [ "${1:-}" = start ] || [ "${word%+}" != "$word" ]; then continue; fi
        # `ip` also finds an interface by its `altname`, but iptables matches only the primary name.
        ip -o link show dev "$word" 2>/dev/null | grep -q "^[0-9]*: ${word}[:@]" ||
            die "there is no interface $word here: correct \`interfaces\` in the topology"
    done
    for device in $(default_devices); do
        covered "$device" ||
            die "the default route is on $device, which is not among the interfaces of the firewall ($INTERFACES)"
    done
    for word in $ADDRESSES; do
        device=$(device_of "$word")
        if [ -z "$device" ] && [ "${1:-}" = start ]; then continue; fi
        if [ -z "$device" ]; then die "this host does not have the address $word of $NODE"; fi
        covered "$device" || die "$word is on $device, which is not among the interfaces of the firewall ($INTERFACES)"
    done
    # At boot, a refusal would leave the node without its firewall and its services.
    if [ "${1:-}" != start ]; then refuse_other_firewalls; fi
}

# The advice never stops such a unit, because that flushes all rules, also those of Docker.
refuse_other_firewalls() {
    local name
    if systemctl -q is-active firewalld.service 2>/dev/null; then
        die "firewalld.service is active and would flush these rules. Run \`systemctl disable firewalld\`, and reboot this node"
    fi
    # These units run no daemon. They replace all rules when they start, reload or stop.
    for name in iptables ip6tables nftables netfilter-persistent; do
        if systemctl -q is-active "$name.service" 2>/dev/null && systemctl -q is-enabled "$name.service" 2>/dev/null; then
            die "$name.service is active and would flush these rules. Run \`systemctl disable $name\`, and do not stop it:" \
                "that would flush Docker's rules. Its own rules stay until the next boot"
        fi
    done
}

lock() {
    local path=$STATE/lock
    # A full or read-only disk takes no new file. The units and the guard then still exclude each other.
    if [ ! -e "$path" ] && ! { mkdir -p "$STATE" && : >>"$path"; } 2>/dev/null; then path=$HERE; fi
    exec 9<"$path" || exit 1
    flock 9 || die "$path cannot be locked"
}

# --- commands -----------------------------------------------------------------------------------------------------

load_files() {
    local family name file
    forget_loaded
    for name in $SETS; do
        file=$(set_file "$name") && load_set "$name" "$file" || return 1
    done
    for family in $FAMILIES; do replace "$family" "$HERE/chains.v$family" || return 1; done
    drop_sets_but "$SETS"
    connect_containers || return 1
    note_loaded
}

load_or_go_back() { # [--way-back]
    local BEFORE=$BEFORE
    # Never save unconfirmed rules as the rollback state.
    if [ ! -e "$STATE/unconfirmed" ] && ! remember; then
        # Only a scheduled rollback has to outlast a reboot.
        if [ -n "${1:-}" ]; then die "cannot save the current rules for a rollback"; fi
        say "$STATE cannot be written; loading the rules anyway"
        BEFORE=$MEMORY/before
        rm -rf "$BEFORE"
        remember
    fi
    if ! load_files; then
        say "the rules could not be loaded; restoring the previous rules"
        bring_back
        exit 1
    fi
}

prepare() {
    lock
    if [ -e "$STATE/unconfirmed" ]; then return; fi
    if ! { remember && echo 'not loaded yet' >"$STATE/unconfirmed"; }; then
        die "cannot save the current rules for a rollback"
    fi
    # Without this, the new rule files could reach the disk before the saved state.
    sync
}

load() { # [--way-back SECONDS]
    case ${1:-} in
    --way-back) case ${2:-} in '' | *[!0-9]*) usage ;; esac ;;
    '') ;;
    *) usage ;;
    esac
    preflight
    lock
    load_or_go_back "${1:-}"
    keep_ipv6_routes
    clear_due
    disarm
    if [ -n "${1:-}" ]; then arm "$2"; else settled; fi
}

# Prints the loaded rules, with each DROP replaced by a jump to the rules of this folder.
union() { # FAMILY
    local new asked="\\1 -j $ADDED"
    new=$(for_this_host "$HERE/chains.v$1" | sed "s/^\(:\|-A \)$CHAIN/\1$ADDED/; s/ -\([jg]\) $CHAIN\([^ ]*\)\$/ -\1 $ADDED\2/
        s/ --match-set \(rgen-[^ ]*\) / --match-set \1.add /")
    # On a bridge, a packet has to pass both chains.
    case $new in *":$ADDED-BR "*) asked="$asked\\n\\1 -j $ADDED-BR" ;; esac
    echo '*mangle'
    { saved "$1" && echo "$new"; } | grep '^:'
    # The loaded rules do not know the services' own networks yet, and would let a job's packets pass.
    if [[ $new == *":$ADDED-OUT "* ]] && ! saved "$1" | grep -q "^:$CHAIN-OUT "; then echo "-A $CHAIN -i br-rg+ -j $ADDED-OUT"; fi
    saved "$1" | sed -n "s/^\(-.*\) -j DROP\$/$asked/; /^-/p"
    echo "$new" | grep '^-'
    echo COMMIT
}

# Lets a new node reach this node before this node is updated. Never blocks traffic that was allowed.
open() {
    local family name file=$STATE/open opened=''
    preflight
    lock
    keep_ipv6_routes
    for name in $SETS; do
        load_set "$name" "$(set_file "$name")" "$name.add" || die "the set $name could not be loaded, and nothing was opened"
    done
    for family in $FAMILIES; do
        find_jumps "$family" PREROUTING
        if [ -z "$JUMPS" ]; then continue; fi
        forget_loaded
        if ! { union "$family" >"$file" && replace "$family" "$file"; }; then
            for name in $SETS; do ipset destroy "$name.add" 2>/dev/null; done
            note_loaded
            die "the rules in $HERE could not be added"
        fi
        opened=yes
    done
    rm -f "$file"
    if [ -z "$opened" ]; then say "no rancher-gen firewall is loaded, so everything is allowed already" && return; fi
    connect_containers || die "the networks of the services could not be connected"
    note_loaded
    if [ ! -e "$STATE/unconfirmed" ]; then
        notice "The firewall of $NODE also allows the traffic of a pending update, until install.sh is run."
    fi
    say "traffic that the rules in $HERE allow is now allowed too, until the next load"
}

allow() { # ADDRESS
    local end='the next deployment'
    if [ $# != 1 ]; then usage; fi
    if ! is_address "$1"; then
        say "\`$1\` is not a single IP address, such as 198.51.100.7 or 2001:db8::7"
        exit 2
    fi
    lock
    # A confirmation from this address would prove nothing about the new rules.
    if awaits_confirmation; then
        die "new rules wait for their confirmation. First bring the previous rules back: $HERE/firewall.sh way-back"
    fi
    # The new snapshot must not adopt the changes of another program.
    undo_changes
    insert_allowed "$1" || die "$1 could not be allowed"
    # Nor may it pass off the remains of a failed load as complete.
    if ! is_due; then note_loaded; fi
    if ! record_allowed "$STATE" "$1" 2>/dev/null; then
        record_allowed "$MEMORY" "$1"
        end="the next deployment or boot, because $STATE cannot be written"
    fi
    sync
    say "$1 can reach all ports of $NODE until $end. To keep its access, add it to the topology file"
    if [ -z "$(chains 4)" ]; then say "no firewall is loaded, so all other addresses can too. To load it: $HERE/firewall.sh start"; fi
}

load_kept() { # loads the rule files, or the previous rules if the files were never confirmed
    if may_load; then load_or_go_back; else bring_back || exit 1; fi
    if ! awaits_confirmation; then restore_allowed; fi
    if [ ! -e "$STATE/unconfirmed" ]; then write_names update; fi
    keep_ipv6_routes
    clear_due
}

awaits_confirmation() { grep -qs "^$BOOT " "$STATE/unconfirmed"; }

may_load() {
    [ ! -e "$STATE/unconfirmed" ] || awaits_confirmation
}

late_addresses() {
    local word
    for word in $ADDRESSES; do
        if [ -z "$(device_of "$word")" ]; then echo "$word"; fi
    done
}

# Delays Docker's start. A container that publishes a port on an address cannot start until that address exists.
wait_for_addresses() {
    local second
    for second in $(seq 60); do
        if [ -z "$(late_addresses)" ]; then return; fi
        if [ "$second" = 1 ]; then say "the rules are loaded; waiting up to 60 s for the address of $NODE"; fi
        sleep 1
    done
    say "this host still lacks the address $ADDRESSES of $NODE: its services start without it, and the rules apply" \
        "once it appears. Containers that publish a port on this address fail to start until then"
}

boot() {
    # This comes first, because each later step can fail, or be killed at the unit's time limit.
    mark_due
    preflight start
    lock
    load_kept
    exec 9>&-
}

start() {
    boot
    if [ -n "$(late_addresses)" ]; then
        wait_for_addresses
        # The address shows whether a bridge leads to the network, and whether the interfaces are the right ones.
        boot
    fi
    # The new rules were rolled back, or the host went down before confirmation. If the host had no firewall before,
    # Docker starts without one, as it did for the host's existing containers.
    if ! may_load; then note_way_back; elif [ ! -e "$STATE/unconfirmed" ]; then rm -f "$STATE/notice"; fi
}

arm() { # SECONDS
    local token="$BOOT $$-$RANDOM" command
    command=(/bin/bash "$HERE/firewall.sh" way-back "$1" "$token")
    if ! echo "$token" >"$STATE/unconfirmed"; then
        bring_back
        die "cannot write $STATE/unconfirmed to schedule the rollback: the previous rules are loaded again"
    fi
    notice "The new firewall of $NODE is not confirmed yet. It will be rolled back at $(date -d "+$1 seconds" +%T)," \
        'or when this host restarts.' \
        'To keep it, from a new connection: install.sh --confirm'
    if ! { [ -d /run/systemd/system ] && systemd-run --unit=rancher-gen-way-back "${command[@]}" >/dev/null 2>&1 9>&-; }; then
        setsid "${command[@]}" </dev/null >/dev/null 2>&1 9>&- &
    fi
    # The previous rules must be on disk in case of a power loss.
    sync
    say "loaded; the previous rules are restored in $1 s unless you confirm: $HERE/firewall.sh confirm"
}

disarm() {
    if [ -d /run/systemd/system ]; then
        systemctl stop rancher-gen-way-back.service 2>/dev/null
        systemctl reset-failed rancher-gen-way-back.service 2>/dev/null
    fi
    return 0
}

way_back() { # [SECONDS TOKEN]
    if [ -n "${1:-}" ]; then
        sleep "$1"
        if [ ! -e "$STATE/unconfirmed" ]; then exit 0; fi
        lock
        if [ "$(cat "$STATE/unconfirmed" 2>/dev/null)" != "$2" ]; then exit 0; fi
    else
        lock
    fi
    # After `stop`, or a load with a full disk, the record below would keep each boot from loading any rules.
    if [ ! -d "$BEFORE" ]; then die "there is no saved state to roll back to"; fi
    echo 'taken back' >"$STATE/unconfirmed"
    mark_due
    bring_back || die "the previous rules could not be fully restored"
    restore_allowed
    clear_due
    note_way_back
    if [ -n "${1:-}" ] && command -v wall >/dev/null 2>&1; then wall <"$STATE/notice"; fi
    # Makes the rollback unit show as failed.
    if [ -n "${1:-}" ]; then die "the new rules were not confirmed"; fi
}

confirm() {
    lock
    if [ ! -e "$STATE/unconfirmed" ]; then say "there is nothing to confirm" && return 0; fi
    awaits_confirmation || die "too late: the new rules were already rolled back"
    settled
    disarm
    say "confirmed"
}

stop() {
    local family
    lock
    disarm
    rm -rf "$MEMORY"
    for family in $FAMILIES; do remove "$family" || die "the chains of IPv$family could not be removed"; done
    drop_sets_but
    remove_routing_rules_but ''
    rm -rf "$STATE"
}

check() {
    local name family created='' failed=0
    preflight
    tell_others
    # iptables rejects a rule whose set does not exist.
    for name in $SETS; do
        set_file "$name" >/dev/null || failed=1
        if ! has_set "$name"; then ipset create "$name" hash:net && created="$created $name"; fi
    done
    for family in $FAMILIES; do restore "$family" "$HERE/chains.v$family" --test || failed=1; done
    for name in $created; do ipset destroy "$name"; done
    # The kernel keeps a set that a loaded rule uses.
    if [ -n "${SERVICE_NETWORK-}" ] && [ ! -e "$STATE/routed" ]; then destroy_container_sets; fi
    return "$failed"
}

status() {
    local family name is_open='' loaded=0
    for family in $FAMILIES; do
        read_table "$family"
        find_effective_jumps
        find_difference "$family"
        case $JUMPS/$DIFFERENCE in
        /*) echo "IPv$family: not loaded" && loaded=3 ;;
        '1 /none') echo "IPv$family: loaded" ;;
        '1 /bans') echo "IPv$family: loaded, with added rules that open nothing" && loaded=3 ;;
        '1 /damage') echo "IPv$family: loaded, but another program has changed the rules" && loaded=3 ;;
        *) echo "IPv$family: loaded, but the jump is duplicated or not the first rule (at $JUMPS)" && loaded=3 ;;
        esac
        if [[ ${TABLE[*]} == *" :$ADDED - "* ]]; then is_open=yes; fi
        # With this exit code, the next installation loads the rules, even if they are the same.
        if print_allowed; then loaded=3; fi
    done
    for name in $(own_interfaces); do
        if ! ipt 4 -S "$CHAIN" 2>/dev/null | grep -qF -- "-i $name "; then
            echo "$name is new and not covered: $HERE/firewall.sh load" && loaded=3
        fi
    done
    # After `stop`, `repair` adds nothing. Loading the firewall connects the networks too.
    if [ -n "$JUMPS" ] && ! has_routing_rules; then
        echo "the networks of the services are not connected: $HERE/firewall.sh repair" && loaded=3
    fi
    if [ -n "$is_open" ]; then
        echo "open for an update: $HERE/firewall.sh load ends it" && loaded=3
    fi
    if [ -e "$STATE/unconfirmed" ]; then
        if awaits_confirmation; then
            echo "not confirmed yet: $HERE/firewall.sh confirm"
        else
            echo "the rules in $HERE were not confirmed and are not loaded" && loaded=3
        fi
    fi
    return "$loaded"
}

case ${1:-} in
load) load "${2:-}" "${3:-}" ;;
prepare) prepare ;;
start) start ;;
boot) boot ;;
repair) repair && watch_containers ;;
confirm) confirm ;;
open) open ;;
allow) allow "${@:2}" ;;
way-back) way_back "${2:-}" "${3:-}" ;;
stop) stop ;;
check) check ;;
status) status ;;
*) usage ;;
esac
