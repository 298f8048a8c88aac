#!/bin/sh
# Names the interface that has an address, for keepalived.conf: find-interface.sh ADDRESS. Rendered by rancher-gen.
set -e
address=$1
interface=$(ip -o -4 address show to "$address" | { read -r _ name _ && echo "$name"; }) || {
    echo "no interface has the address $address" >&2
    exit 1
}
echo "interface $interface" >/run/keepalived-interface.conf
# With SELinux, keepalived can read the file only with this label.
restorecon /run/keepalived-interface.conf 2>/dev/null || true
