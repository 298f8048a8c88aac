# --- the program and the API of Kubernetes ---------------------------------------------------------------------------
# Owns the questions to them, and about the processes of pods.

kube() { # ARGUMENTS of kubectl. An agent may only read its own node
    local program=("$K8S_DATA/bin/kubectl") config=$K8S_ETC/$K8S_PROGRAM.yaml
    if [ "$K8S_PROGRAM" = k3s ]; then program=("$K8S_BINARY" kubectl); fi
    if [ "$K8S_ROLE" = agent ]; then config=$K8S_DATA/agent/kubelet.kubeconfig; fi
    "${program[@]}" --kubeconfig "$config" --cache-dir /run/rancher-gen-kubectl "$@" 8>&- # never empty
}

ask_api() { kube --request-timeout=10s "$@"; }

version_of() { # PROGRAM
    "$1" --version 2>/dev/null | sed -n '1s/^[^ ]* version \([^ ]*\).*/\1/p'
}

# The annotation of a node that a deployment has cordoned. Other cordons belong to an administrator, and stay.
K8S_DRAINED=rancher-gen/drained

list_nodes() { # [NAME]: name, address, Ready, version and the annotation, with | between them
    ask_api get nodes ${1:+--field-selector "metadata.name=$1"} -o 'jsonpath={range .items[*]}{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.conditions[?(@.type=="Ready")].status}|{.status.nodeInfo.kubeletVersion}|{.metadata.annotations.'"$K8S_DRAINED"'}{"\n"}{end}'
}

descendants() { # PID
    local child
    grep -lsx "PPid:$TAB$1" /proc/[0-9]*/status | cut -d/ -f3 | while read -r child; do echo "$child" && descendants "$child"; done
}

pod_processes() { # [shims]
    local pid
    grep -lsx containerd-shim /proc/[0-9]*/comm | cut -d/ -f3 | while read -r pid; do
        grep -qsa /run/k3s/containerd/ "/proc/$pid/cmdline" || continue
        if [ -n "${1-}" ]; then echo "$pid"; fi
        descendants "$pid"
    done
}

etcd_inode() { stat -c %i "$K8S_DATA/server/db/etcd" 2>/dev/null; }

# Succeeds if this machine was a member of a cluster. A server ignores the address to join as soon as it has this data.
has_joined() {
    if [ -n "$K8S_ETCD" ]; then [ -d "$K8S_DATA/server/db/etcd/member/wal" ]; else [ -s "$K8S_DATA/agent/client-kubelet.crt" ]; fi
}

lacks_policy() { [ "$(getenforce 2>/dev/null)" = Enforcing ] && ! rpm -q "$1-selinux" >/dev/null 2>&1; } # PROGRAM
