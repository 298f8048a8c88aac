#!/bin/bash
# The WireGuard tunnel between this node and the others. Rendered by rancher-gen, the same on every node. Settings are in mesh.conf.
#
#   mesh.sh key             make the private key if there is none, and print this node's line: NAME ADDRESS ENDPOINT PUBLIC-KEY
#   mesh.sh join            install this folder, with the lines of all members on standard input. Sessions with remaining members go on
#   mesh.sh await NAMES     wait for a handshake with these members, or with all others
#   mesh.sh revert          go back, if the last `join` has changed the port or the outer address of a member
#   mesh.sh is-current      succeed if this folder is installed, the tunnel is intact, and `await` has succeeded since
#   mesh.sh fault           print what is wrong with the tunnel on this node; exits 1 if nothing is
#   mesh.sh silent          print the name and the endpoint of each member without a session
#   mesh.sh start|stop      for systemd. After `stop`, packets for the other nodes are refused
#   mesh.sh repair          for a timer: restore the tunnel, unless its unit was stopped
#   mesh.sh remove          remove the tunnel, its unit and the key
set -uo pipefail
export LC_ALL=C
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
HERE=$(dirname "${BASH_SOURCE[0]}")
NODE='' ADDRESS='' RANGE='' ENDPOINT='' MACHINE_ADDRESS=''
# shellcheck source=/dev/null
. "$HERE/mesh.conf" || exit 1

DEVICE=rgen-mesh
UNIT=rancher-gen-mesh@wireguard.service
UNITS=/etc/systemd/system
# It has a copy of this folder, the key, the lines of the `members`, and the mark `unproven` between `join` and `await`.
STATE=/var/lib/rancher-gen/mesh
# The settings for `revert`.
EARLIER=$STATE/earlier
# A copy of the disk at another address thus makes a new key.
KEY=$STATE/key.$MACHINE_ADDRESS
# WireGuard gives a session up at this age (REJECT_AFTER_TIME). With keepalives, it makes a new one every two minutes.
SESSION_SECONDS=180
# WireGuard repeats a handshake every 5 s.
HANDSHAKE_SECONDS=30
# It loses against the route of the device. systemd-networkd removes foreign routes, except the kernel's.
REFUSAL=(proto kernel metric 51820)

die() {
    echo "mesh.sh: $*" >&2
    exit 1
}

# After a power loss, the file has either its earlier contents or the whole standard input.
store() { # MODE FILE
    { (umask 077 && cat >"$2.new") && chmod "$1" "$2.new" && sync "$2.new" && mv -f "$2.new" "$2" && sync "${2%/*}"; } || die "$2 cannot be written"
}

# --- keys and members ---------------------------------------------------------------------------------------------

make_key() {
    local key
    if [ -s "$KEY" ]; then return; fi
    key=$(wg genkey) || die "no key can be made. Install the package wireguard-tools"
    install -d -m 700 "$STATE"
    echo "$key" | store 600 "$KEY" || exit
}

# `wg` gets keys only through pipes, because its AppArmor profile allows no files outside /etc/wireguard.
own_line() {
    local private public
    read -r private <"$KEY" && public=$(echo "$private" | wg pubkey) && echo "$NODE $ADDRESS $ENDPOINT $public"
}

is_installed_machine() { [ -n "$(ip -o address show to "$MACHINE_ADDRESS")" ]; }

# A copy of this machine has no peers, because it would take over the sessions of its original.
peers() {
    if is_installed_machine; then awk -v own="$ADDRESS" '$2 != own' "$STATE/members"; fi
}

configuration() {
    printf '[Interface]\nListenPort = %s\nPrivateKey = %s\n' "${ENDPOINT##*:}" "$(<"$KEY")"
    peers | awk '{ printf "[Peer]\nPublicKey = %s\nAllowedIPs = %s/32\nEndpoint = %s\nPersistentKeepalive = 25\n", $4, $2, $3 }'
}

# --- the device ---------------------------------------------------------------------------------------------------

# Without this route, packets for the other nodes would follow the default route in clear text while the device is gone.
refuse_clear_text() { ip route replace unreachable "$RANGE" "${REFUSAL[@]}" || die "the route for $RANGE cannot be set"; }

create_device() {
    local program
    if ip link add "$DEVICE" type wireguard 2>/dev/null; then return; fi
    # Older packages of wireguard-go use the second name.
    program=$(command -v wireguard-go || command -v wireguard) || die "this kernel has no WireGuard. Install the package wireguard-go"
    # A system container has no udev that would create it.
    if [ ! -e /dev/net/tun ]; then mkdir -p /dev/net && mknod -m 600 /dev/net/tun c 10 200; fi
    "$program" "$DEVICE" >/dev/null || die "this kernel has no WireGuard, and wireguard-go does not start. It needs access to /dev/net/tun"
}

# WireGuard adds up to 80 bytes. Frames above 1500 bytes do not cross the internet.
tunnel_mtu() {
    local device mtu smallest=1500
    for device in $(ip -4 -o route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p') $(ip -o address show to "$MACHINE_ADDRESS" | awk '{ print $2 }'); do
        if read -r mtu <"/sys/class/net/$device/mtu" && [ "$mtu" -lt "$smallest" ]; then smallest=$mtu; fi
    done
    echo "$((smallest - 80))"
}

configure() {
    [ -s "$KEY" ] || die "$KEY is gone. A deployment makes a new key"
    { ip address replace "$ADDRESS/${RANGE#*/}" dev "$DEVICE" && ip link set "$DEVICE" mtu "$(tunnel_mtu)" up; } || die "$DEVICE cannot get its address"
    configuration | wg syncconf "$DEVICE" /dev/stdin ||
        die "$DEVICE cannot be configured. If another program uses the port ${ENDPOINT##*:}/udp, write a free one as \`port\` under \`mesh\`"
    # From this time on, `silent` gives the members time for their handshakes.
    touch "$STATE/members" || true
}

device_exists() { [ -e "/sys/class/net/$DEVICE" ]; }

# The kernel's device stays, because its removal would take the VXLAN devices of a pod network along.
stop() { if device_exists; then ip link set "$DEVICE" down; fi; }

start() {
    refuse_clear_text
    if device_exists; then ip address flush dev "$DEVICE"; else create_device; fi
    # The handshakes from before would pass for living sessions.
    echo | wg setconf "$DEVICE" /dev/stdin
    configure
}

has_device() {
    [[ $(ip -o address show dev "$DEVICE" up 2>/dev/null) == *" $ADDRESS/${RANGE#*/} "* ]] &&
        [ "$(timeout 10 wg show "$DEVICE" listen-port 2>/dev/null)" = "${ENDPOINT##*:}" ]
}

# Only the unit creates the device, so that wireguard-go outlives the caller.
apply() {
    if has_device && systemctl -q is-active "$UNIT"; then
        refuse_clear_text
        configure
    elif ! systemctl restart "$UNIT"; then
        die "the tunnel does not start: $(journalctl --quiet --output cat --unit "$UNIT" --lines 20 | sed -n 's/^mesh.sh: //p' | tail -n 1)"
    fi
}

# --- checks -------------------------------------------------------------------------------------------------------

fault() {
    if ! has_device; then
        echo 'is down. This node reaches no other node'
    elif [ "$(wg show "$DEVICE" allowed-ips | sort)" != "$(peers | awk '{ print $4 "\t" $2 "/32" }' | sort)" ]; then
        echo 'has other peers than the deployed ones. Nodes can be cut off, or strangers let in'
    elif [ -z "$(ip route show type unreachable exact "$RANGE")" ]; then
        echo 'has lost a route. If it fails, packets can leave in clear text'
    elif [ ! -s "$KEY" ] || [ ! -L "$UNITS/multi-user.target.wants/$UNIT" ]; then
        echo 'has lost its key, or is disabled. It will not start after a reboot'
    else
        return 1
    fi
}

without_session() { # NAMES, or nothing for all
    local name endpoint key time now
    local -A handshakes=()
    while read -r key time; do handshakes[$key]=$time; done < <(wg show "$DEVICE" latest-handshakes)
    printf -v now '%(%s)T' -1
    while read -r name _ endpoint key; do
        if [[ $# != 0 && " $* " != *" $name "* ]]; then continue; fi
        time=${handshakes[$key]-0}
        if [ "$((now - time))" -gt "$SESSION_SECONDS" ]; then echo "$name $endpoint"; fi
    done < <(peers)
}

silent() {
    local since
    since=$(date -r "$STATE/members" +%s)
    if [ "$(($(date +%s) - since))" -ge "$HANDSHAKE_SECONDS" ]; then without_session; fi
}

is_current() {
    [ ! -e "$STATE/unproven" ] && [ -e "$STATE/mesh.sh" ] && ! fault >/dev/null && grep -qxF -- "$(own_line)" "$STATE/members" &&
        [ "$(cat "$HERE"/mesh.{sh,conf,service})" = "$(cat "$STATE"/mesh.{sh,conf} "$UNITS/$UNIT")" ]
}

# --- changes ------------------------------------------------------------------------------------------------------

# Prints the keys of the members that stay, and get another endpoint.
moved_members() { # LINES
    if [ ! -e "$STATE/mesh.sh" ]; then return; fi
    echo "$1" | awk 'NR == FNR { endpoint[$4] = $3; next } $4 in endpoint && endpoint[$4] != $3 { print $4 }' - "$STATE/members"
}

keep_earlier_settings() {
    local file
    mkdir -p "$EARLIER"
    for file in members mesh.conf mesh.service mesh.sh; do store 600 "$EARLIER/$file" <"$STATE/$file"; done
}

join() {
    local lines line file moved key
    lines=$(cat)
    if echo "$lines" | grep -Eqvx '[A-Za-z0-9@.-]+ [0-9.]+ [0-9.]+:[0-9]+ [A-Za-z0-9+/]{43}='; then
        die "each line has to be the output of \`mesh.sh key\` on a node"
    fi
    if ! line=$(own_line) || [[ $'\n'$lines$'\n' != *$'\n'"$line"$'\n'* ]]; then die "the lines lack the output of \`mesh.sh key\` on this node"; fi
    moved=$(moved_members "$lines")
    if [[ -n $moved && $HERE != "$EARLIER" ]]; then keep_earlier_settings; fi
    store 600 "$STATE/unproven" </dev/null
    # Otherwise their last handshakes would count as the proof of the new way.
    for key in $moved; do wg set "$DEVICE" peer "$key" remove 2>/dev/null; done
    echo "$lines" | store 600 "$STATE/members" || exit
    # The script comes last, because its callers take it as the sign of a complete folder.
    for file in mesh.conf mesh.service mesh.sh; do store 600 "$STATE/$file" <"$HERE/$file"; done
    if [ "$(cat "$UNITS/$UNIT" 2>/dev/null)" != "$(<"$HERE/mesh.service")" ] || ! systemctl -q is-enabled "$UNIT"; then
        store 644 "$UNITS/$UNIT" <"$HERE/mesh.service"
        { systemctl -q enable "$UNIT" && sync "$UNITS" "$UNITS"/*.wants; } || die "$UNIT cannot be enabled"
    fi
    apply
    find "$STATE" -name 'key.*' ! -path "$KEY" -delete
}

await() { # NAMES
    local missing
    while missing=$(without_session "$@") && [ -n "$missing" ]; do
        if [ "$SECONDS" -ge "$HANDSHAKE_SECONDS" ]; then
            missing=${missing// / at }
            die "the tunnel gets no answer from ${missing//$'\n'/, }. Allow ${ENDPOINT##*:}/udp between the nodes in the firewalls of your providers, and in ufw"
        fi
        sleep 0.3
    done
    rm -f "$STATE/unproven"
}

revert() {
    if [ ! -e "$EARLIER/mesh.sh" ]; then return; fi
    bash "$EARLIER/mesh.sh" join <"$EARLIER/members" && rm -r "$EARLIER" && echo reverted
}

repair() {
    refuse_clear_text
    if [[ ! $(systemctl is-active "$UNIT") =~ ^(active|failed)$ ]]; then return 0; fi
    apply
    if ! fault >/dev/null; then echo 'the tunnel to the other nodes was gone or changed, and is restored'; fi
}

remove() {
    if [ -e "$UNITS/$UNIT" ]; then
        { systemctl stop "$UNIT" && systemctl -q disable "$UNIT"; } || die "$UNIT cannot be stopped"
        rm -f "$UNITS/$UNIT"
        systemctl daemon-reload
    fi
    if device_exists; then ip link delete "$DEVICE"; fi
    ip route flush type unreachable "${REFUSAL[@]}"
    rm -rf "$STATE"
}

case ${1-} in
# Each change begins with `key`, so `revert` cannot go back behind a change that has succeeded.
key) rm -rf "$EARLIER" && make_key && own_line ;;
is-current) is_current ;;
await) await "${@:2}" ;;
join | revert | fault | silent | start | stop | repair | remove) "$1" ;;
*) sed -n 's/^#   //p' "$HERE/mesh.sh" >&2 && exit 2 ;;
esac
