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
#
# If `ip`, `wg` or systemd does not answer a question, the script prints the reason, changes nothing more, and exits 3.
set -uo pipefail
export LC_ALL=C
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
HERE=$(dirname "${BASH_SOURCE[0]}")
NODE='' ADDRESS='' RANGE='' ENDPOINT='' MACHINE_ADDRESS=''

. node/base/doubt.sh
. node/base/lines.sh

. node/system/systemd.sh

. node/system/mesh.sh

. node/state/mesh.sh

# --- settings -----------------------------------------------------------------------------------------------------

# The exit code 1 is the answer "no" of `fault` and `is-current`.
trap 'if explain_doubt mesh.sh; then exit 3; fi' EXIT
# shellcheck source=/dev/null
. "$HERE/mesh.conf" || cannot_tell "$HERE/mesh.conf cannot be read"

DEVICE=rgen-mesh
UNIT=rancher-gen-mesh@wireguard.service
UNITS=/etc/systemd/system
# MESH_FOLDER has a copy of this folder, the key, the lines of the `members`, and this mark between `join` and `await`.
UNPROVEN=$MESH_FOLDER/unproven
# The settings for `revert`.
EARLIER=$MESH_FOLDER/earlier
# A copy of the disk at another address thus makes a new key.
KEY=$MESH_FOLDER/key.$MACHINE_ADDRESS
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
    local mode=$1 file=$2
    { (umask 077 && cat >"$file.new") && chmod "$mode" "$file.new" && sync "$file.new" && mv -f "$file.new" "$file" && sync "${file%/*}"; } ||
        die "$file cannot be written"
}

# --- keys and members ---------------------------------------------------------------------------------------------

make_key() {
    local key
    if [ -s "$KEY" ]; then return; fi
    key=$(wg genkey) || die "no key can be made. Install the package wireguard-tools"
    install -d -m 700 "$MESH_FOLDER"
    echo "$key" | store 600 "$KEY" || exit
}

# `wg` gets keys only through pipes, because its AppArmor profile allows no files outside /etc/wireguard.
find_own_line() {
    local private
    read -r private <"$KEY" || return 1
    ask_network wg pubkey < <(echo "$private")
    OWN_LINE="$NODE $ADDRESS $ENDPOINT $ANSWER"
}

# Sets MACHINE_DEVICES to the interfaces with the address of the machine. A copy of the machine has none.
find_machine_devices() {
    ask_network ip -o address show to "$MACHINE_ADDRESS"
    MACHINE_DEVICES=$(echo "$ANSWER" | awk '{ print $2 }')
}

# Needs `find_machine_devices`. A copy of this machine has no peers, because it would take over the sessions of its original.
peers() {
    if [ -n "$MACHINE_DEVICES" ]; then mesh_members | awk -v own="$ADDRESS" '$2 != own'; fi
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

# Sets TUNNEL_MTU and MACHINE_DEVICES for `configure`. WireGuard adds up to 80 bytes. Frames above 1500 bytes do not cross the internet.
read_outer_network() {
    local device mtu smallest=1500
    find_machine_devices
    ask_network ip -4 -o route show default
    for device in $(echo "$ANSWER" | sed -n 's/.* dev \([^ ]*\).*/\1/p') $MACHINE_DEVICES; do
        if read -r mtu <"/sys/class/net/$device/mtu" && [ "$mtu" -lt "$smallest" ]; then smallest=$mtu; fi
    done
    TUNNEL_MTU=$((smallest - 80))
}

configure() {
    [ -s "$KEY" ] || die "$KEY is gone. A deployment makes a new key"
    { ip address replace "$ADDRESS/${RANGE#*/}" dev "$DEVICE" && ip link set "$DEVICE" mtu "$TUNNEL_MTU" up; } || die "$DEVICE cannot get its address"
    configuration | wg syncconf "$DEVICE" /dev/stdin ||
        die "$DEVICE cannot be configured. If another program uses the port ${ENDPOINT##*:}/udp, write a free one as \`port\` under \`mesh\`"
    # From this time on, `silent` gives the members time for their handshakes.
    touch "$MESH_FOLDER/members" || true
}

device_exists() { [ -e "/sys/class/net/$DEVICE" ]; }

# The kernel's device stays, because its removal would take the VXLAN devices of a pod network along.
stop() { if device_exists; then ip link set "$DEVICE" down; fi; }

start() {
    # This protection depends on no answer, so it comes before the questions.
    refuse_clear_text
    read_outer_network
    if device_exists; then ip address flush dev "$DEVICE"; else create_device; fi
    # The handshakes from before would pass for living sessions.
    echo | wg setconf "$DEVICE" /dev/stdin
    configure
}

has_device() {
    # `ip` fails for a missing device as it does for any other error.
    device_exists || return 1
    ask_network ip -o address show dev "$DEVICE" up
    [[ $ANSWER == *" $ADDRESS/${RANGE#*/} "* ]] || return 1
    try_network wg show "$DEVICE" listen-port
    case $? in
    0) [ "$ANSWER" = "${ENDPOINT##*:}" ] ;;
    # A wireguard-go that hangs forwards nothing either, and only a restart repairs it.
    2) return 1 ;;
    *) cannot_tell "$ANSWER" ;;
    esac
}

# `systemctl is-enabled` has the same exit code for "no" and for an error.
is_enabled() { [ -L "$UNITS/multi-user.target.wants/$UNIT" ]; }

# Asks the questions of `apply`, so that its callers have all answers before they change the tunnel or its files.
read_tunnel() {
    IS_RUNNING=''
    if has_device && unit_is_active "$UNIT"; then
        IS_RUNNING=yes
        read_outer_network
    fi
}

# Only the unit creates the device, so that wireguard-go outlives the caller.
apply() {
    if [ -n "$IS_RUNNING" ]; then
        refuse_clear_text
        configure
    elif ! systemctl restart "$UNIT"; then
        die "the tunnel does not start: $(last_error_of_mesh "$UNIT")"
    fi
}

# --- checks -------------------------------------------------------------------------------------------------------

has_deployed_peers() {
    find_machine_devices
    ask_network wg show "$DEVICE" allowed-ips
    [ "$(echo "$ANSWER" | sort)" = "$(peers | awk '{ print $4 "\t" $2 "/32" }' | sort)" ]
}

refuses_clear_text() {
    ask_network ip route show type unreachable exact "$RANGE"
    [ -n "$ANSWER" ]
}

fault() {
    if ! has_device; then
        echo 'is down. This node reaches no other node'
    elif ! has_deployed_peers; then
        echo 'has other peers than the deployed ones. Nodes can be cut off, or strangers let in'
    elif ! refuses_clear_text; then
        echo 'has lost a route. If it fails, packets can leave in clear text'
    elif [ ! -s "$KEY" ] || ! is_enabled; then
        echo 'has lost its key, or is disabled. It will not start after a reboot'
    else
        return 1
    fi
}

# Sets ANSWER to the key and the time of each peer's last handshake. Like `try_network`, it fails with the reason.
try_handshakes() {
    ANSWER=''
    if device_exists; then try_network wg show "$DEVICE" latest-handshakes; fi
}

without_session() { # HANDSHAKES, and NAMES or nothing for all
    local lines=$1 names=${*:2} name endpoint key time now
    local -A handshakes=()
    while read -r key time; do
        if [ -n "$key" ]; then handshakes[$key]=$time; fi
    done < <(echo "$lines")
    printf -v now '%(%s)T' -1
    while read -r name _ endpoint key; do
        if [[ -n $names && " $names " != *" $name "* ]]; then continue; fi
        time=${handshakes[$key]-0}
        if [ "$((now - time))" -gt "$SESSION_SECONDS" ]; then echo "$name $endpoint"; fi
    done < <(peers)
}

silent() {
    local since
    since=$(date -r "$MESH_FOLDER/members" +%s)
    if [ "$(($(date +%s) - since))" -lt "$HANDSHAKE_SECONDS" ]; then return 0; fi
    find_machine_devices
    try_handshakes || cannot_tell "$ANSWER"
    without_session "$ANSWER"
}

is_current() {
    if [ -e "$UNPROVEN" ] || ! has_mesh; then return 1; fi
    # A missing package is an answer. Otherwise it would stop the deployment that installs it.
    command -v wg >/dev/null || return 1
    if fault >/dev/null; then return 1; fi
    find_own_line && has_line "$(mesh_members)" "$OWN_LINE" &&
        [ "$(cat "$HERE"/mesh.{sh,conf,service})" = "$(cat "$MESH_FOLDER"/mesh.{sh,conf} "$UNITS/$UNIT")" ]
}

# --- changes ------------------------------------------------------------------------------------------------------

# Prints the keys of the members that stay, and get another endpoint.
moved_members() { # LINES
    local lines=$1
    if ! has_mesh; then return; fi
    echo "$lines" | awk 'NR == FNR { endpoint[$4] = $3; next } $4 in endpoint && endpoint[$4] != $3 { print $4 }' - "$MESH_FOLDER/members"
}

keep_earlier_settings() {
    local file
    mkdir -p "$EARLIER"
    for file in members mesh.conf mesh.service mesh.sh; do store 600 "$EARLIER/$file" <"$MESH_FOLDER/$file"; done
}

join() {
    local lines file moved key
    lines=$(cat)
    if echo "$lines" | grep -Eqvx '[A-Za-z0-9@.-]+ [0-9.]+ [0-9.]+:[0-9]+ [A-Za-z0-9+/]{43}='; then
        die "each line has to be the output of \`mesh.sh key\` on a node"
    fi
    if ! find_own_line || ! has_line "$lines" "$OWN_LINE"; then die "the lines lack the output of \`mesh.sh key\` on this node"; fi
    read_tunnel
    moved=$(moved_members "$lines")
    if [[ -n $moved && $HERE != "$EARLIER" ]]; then keep_earlier_settings; fi
    store 600 "$UNPROVEN" </dev/null
    # Otherwise their last handshakes would count as the proof of the new way.
    for key in $moved; do wg set "$DEVICE" peer "$key" remove 2>/dev/null; done
    echo "$lines" | store 600 "$MESH_FOLDER/members" || exit
    # The script comes last, because its callers take it as the sign of a complete folder.
    for file in mesh.conf mesh.service mesh.sh; do store 600 "$MESH_FOLDER/$file" <"$HERE/$file"; done
    if [ "$(cat "$UNITS/$UNIT" 2>/dev/null)" != "$(<"$HERE/mesh.service")" ] || ! is_enabled; then
        store 644 "$UNITS/$UNIT" <"$HERE/mesh.service"
        { systemctl -q enable "$UNIT" && sync "$UNITS" "$UNITS"/*.wants; } || die "$UNIT cannot be enabled"
    fi
    apply
    find "$MESH_FOLDER" -name 'key.*' ! -path "$KEY" -delete
}

await() { # NAMES
    local missing
    find_machine_devices
    while true; do
        if try_handshakes; then
            missing=$(without_session "$ANSWER" "$@")
            if [ -z "$missing" ]; then break; fi
            if [ "$SECONDS" -ge "$HANDSHAKE_SECONDS" ]; then
                missing=${missing// / at }
                die "the tunnel gets no answer from ${missing//$'\n'/, }. Allow ${ENDPOINT##*:}/udp between the nodes in the firewalls of your providers, and in ufw"
            fi
        elif [ "$SECONDS" -ge "$HANDSHAKE_SECONDS" ]; then
            cannot_tell "$ANSWER"
        fi
        sleep 0.3
    done
    rm -f "$UNPROVEN"
}

revert() {
    if [ ! -e "$EARLIER/mesh.sh" ]; then return; fi
    bash "$EARLIER/mesh.sh" join <"$EARLIER/members" && rm -r "$EARLIER" && echo reverted
}

repair() {
    refuse_clear_text
    if ! unit_has_state "$UNIT" 'active|failed'; then return 0; fi
    read_tunnel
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
    rm -rf "$MESH_FOLDER"
}

case ${1-} in
# Each change begins with `key`, so `revert` cannot go back behind a change that has succeeded.
key) rm -rf "$EARLIER" && make_key && find_own_line && echo "$OWN_LINE" ;;
is-current) is_current ;;
await) await "${@:2}" ;;
join | revert | fault | silent | start | stop | repair | remove) "$1" ;;
*) sed -n 's/^#   //p' "$HERE/mesh.sh" >&2 && exit 2 ;;
esac
