#!/bin/bash
# Prepares a machine for the stand-in: prepare.sh PROGRAM VERSION...
# /var/lib/docker/kubernetes has the programs of tests/recipes/kubernetes, and the files of this folder.
set -euo pipefail
# The kubelet sets these for the real host, so files take their place. The stand-in does not start otherwise.
for name in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    # The file outlasts a reboot, because systemd-sysctl is masked here.
    file=/var/lib/sysctl-${name##*/}
    [ -e "$file" ] || cat "/proc/sys/$name" >"$file"
    mount --bind "$file" "/proc/sys/$name"
done
ln -sf /dev/null /dev/kmsg
mount --make-rshared /
# No machine has the address of this router.
[ -n "$(ip route show default)" ] || ip route add default via 10.60.0.1
# A boot repeats only the steps above.
[ "$#" != 0 ] || exit 0
ln -s /var/lib/docker/kubernetes /opt/kubernetes
printf '%s\n' '[Unit]' "Before=$1-server.service $1-agent.service" '[Service]' Type=oneshot ExecStart=/opt/kubernetes/prepare.sh \
    '[Install]' WantedBy=multi-user.target >/etc/systemd/system/prepare.service
systemctl -q enable prepare.service
for version in "${@:2}"; do
    /opt/kubernetes/stand_in.py "$1" "$version" release "/srv/releases/$version"
    echo 'not a real chart' | tee "/srv/releases/$version"/{rancher-2.14.{3,4},cert-manager-v1.20.2}.tgz >/dev/null
done
