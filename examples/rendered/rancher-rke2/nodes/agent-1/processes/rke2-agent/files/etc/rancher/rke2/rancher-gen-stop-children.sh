#!/bin/sh
# Stops containerd and the kubelet, and leaves the pods running: stop-children.sh CGROUP. Rendered by rancher-gen.
cgroup=$1
while read -r process; do
    if grep -qsx -e containerd -e kubelet "/proc/$process/comm"; then kill "$process"; fi
done <"$cgroup/cgroup.procs"
