# --- install.sh --kubernetes -----------------------------------------------------------------------------------------
# Owns the actions on a running member.

# Succeeds if only this node has a ready pod of Rancher, while another pod is still to come. The chart has no disruption budget.
has_last_rancher() { # NODE
    local pods
    pods=$(ask_api -n cattle-system get pods -l app=rancher --field-selector 'status.phase!=Failed,status.phase!=Succeeded' \
        -o 'jsonpath={range .items[*]}{.spec.nodeName}|{.status.conditions[?(@.type=="Ready")].status}|{.metadata.deletionTimestamp}{"\n"}{end}') ||
        die "the pods of Rancher cannot be read, so $1 stays as it is"
    awk -F'|' -v node="$1" '$3 != "" { next } $2 != "True" { coming = 1; next } $1 == node { here = 1; next } { other = 1 }
        END { exit !(here && coming && !other) }' <<<"$pods"
}

wait_for_other_rancher() { # NODE
    local begin=$SECONDS
    while has_last_rancher "$1"; do
        [ "$((SECONDS - begin))" -lt "$PATIENCE" ] ||
            die "$1 has the only ready pod of Rancher, so it stays as it is. To see why: kubectl -n cattle-system describe pods -l app=rancher"
        sleep 2
    done
}

# A pod without a controller fails a drain at once. Rancher starts such pods for its own charts, and they end by themselves.
evict_pods() { # NODE: sets `told` of the caller
    local left=300 end=$((SECONDS + 300))
    until change_quietly kube drain "$1" --ignore-daemonsets --delete-emptydir-data "--timeout=${left}s"; do
        left=$((end - SECONDS - 10))
        if [[ $told != *'no controller'* || $left -le 0 ]]; then return 1; fi
        sleep 10
    done
}

kubernetes_drain() { # NODE
    local told
    told=$(list_nodes "$1" 2>&1) || die "the node $1 cannot be read: $told"
    # Only a running kubelet can end pods.
    if [[ $told != *'|True|'* ]]; then return; fi
    waiting_for "a ready pod of Rancher on another node, for $PATIENCE s at most" '' wait_for_other_rancher "$1"
    if [ "$(ask_api get node "$1" -o 'jsonpath={.spec.unschedulable}')" != true ]; then tell_api annotate --overwrite node "$1" "$K8S_DRAINED=true"; fi
    progress evict "$1"
    say "  kubectl drain $1"
    waiting_for "the pods of $1 to move, for five minutes at most" '' evict_pods "$1" && return
    kubernetes_uncordon "$1"
    tail -n 8 <<<"$told" | sed 's/^/    /' >&2
    die "the pods of $1 cannot be moved, so it stays as it is. A PodDisruptionBudget, or a pod without a controller, is the usual cause"
}

kubernetes_uncordon() { # NODE
    local told
    told=$(list_nodes "$1" 2>&1) || die "the node $1 cannot be read: $told"
    if [[ $told != *'|true' ]]; then return; fi
    tell_api patch node "$1" --type merge -p '{"metadata":{"annotations":{"'$K8S_DRAINED'":null}},"spec":{"unschedulable":null}}'
}

# The cluster removes the node's member of etcd and its password, and only then the node.
kubernetes_forget() { tell_api delete node "$1" --ignore-not-found --timeout=180s; } # NODE

# A snapshot can have the password of an earlier machine with this name. The node stores its own at its next start.
kubernetes_forget_password() { tell_api -n kube-system delete secret "$1.node-password.$K8S_PROGRAM" --ignore-not-found; } # NODE

# A server that is deleted would start again and join. It must not stop before that, because etcd can need its vote.
kubernetes_leave() {
    put_setting "/run/systemd/system/$(kubernetes_unit).d/zz-$STAY_DOWN" $'[Service]\nRestart=no'
    set_kubernetes_mark leaving
    run systemctl daemon-reload
}

# Before a restore. The unit is disabled, so that a reboot does not bring the earlier cluster back.
kubernetes_stop() {
    set_kubernetes_mark stopped
    if [ ! -e "$ETC/kubernetes.conf" ]; then return; fi
    run systemctl disable "$(kubernetes_unit)"
    progress stop Kubernetes
    run systemctl stop "$(kubernetes_unit)"
    stop_pods
}

kubernetes_restart() { # [rotate]
    local told
    progress stop Kubernetes
    run systemctl stop "$(kubernetes_unit)"
    if [ -n "${1-}" ] && ! change_quietly "$K8S_BINARY" certificate rotate; then
        attempt systemctl start --no-block "$(kubernetes_unit)"
        die "the certificates cannot be rotated: $told"
    fi
    progress start Kubernetes
    run systemctl start --no-block "$(kubernetes_unit)"
    wait_until_healthy "$KUBERNETES"
}

# An agent gets new certificates at each start.
kubernetes_rotate_certificates() { kubernetes_restart "${K8S_ROLE#agent}"; }

# The command sends its own keys for the bucket to the server, and finds the token itself.
with_bucket_keys() ( # COMMAND...
    export_secrets && unset "${K8S_PROGRAM^^}_TOKEN" && "$@"
)

own_snapshots() { compgen -G "$K8S_SNAPSHOTS/rancher-gen-*" | grep -v '\.part$'; }

# The command succeeds even if the server cannot write or upload the file. Source: k3s-io/k3s, pkg/etcd/snapshot.go.
kubernetes_snapshot() {
    local earlier file listed remedy="To see why: journalctl -u $K8S_PROGRAM\\*"
    [ -n "$K8S_ETCD" ] || die "this cluster keeps its state in a database, so back up that database"
    load_secrets
    earlier=$(own_snapshots)
    with_bucket_keys run "$K8S_BINARY" etcd-snapshot save --name rancher-gen || exit
    file=$(own_snapshots | grep -vxF -e "$earlier" | tail -n1)
    [ -s "$file" ] || die "the server has written no new snapshot to $K8S_SNAPSHOTS. $remedy"
    if grep -qsx 'etcd-s3: true' "$K8S_ETC/config.yaml"; then
        listed=$(with_bucket_keys "$K8S_BINARY" etcd-snapshot list)
        grep -q "s3://.*/${file##*/}" <<<"$listed" || die "the snapshot ${file##*/} is on $NODE, but not in the bucket. $remedy"
    fi
    say "  note: the snapshot is ${file##*/}"
}

# The other servers run on with the earlier token until they restart with the new one.
kubernetes_rotate_token() {
    local old new told copy
    load_secrets
    if ! token_changes; then return; fi
    old=$(present_token) new=${SECRET_VALUES[KUBERNETES_TOKEN]-} copy=$(file_for_former_token)
    [ -n "$new" ] || die "KUBERNETES_TOKEN has no value"
    check_token_form KUBERNETES_TOKEN
    write_private "$copy" "$old"
    say "  $K8S_PROGRAM token rotate"
    told=$(export "${K8S_PROGRAM^^}_TOKEN=$old" && change "$K8S_BINARY" token rotate --new-token "$new" 2>&1) ||
        die "the token cannot be rotated: $(printf %s "$told" | without_secrets)"
    record_new_token "$new"
    say "  note: earlier snapshots need the earlier token, which is in $copy"
}

kubernetes_kubeconfig() {
    local text
    ask_api get --raw=/readyz >/dev/null 2>&1 || die "its API server is not ready"
    text=$(sed -E "s|^( *server:) .*|\\1 $K8S_API|" "$K8S_ETC/$K8S_PROGRAM.yaml") || exit 1
    if [ -n "$WITH_RESULT" ]; then report_string output "$text"; else printf '%s\n' "$text"; fi
}

kubernetes_action() { # NAME [NODE]
    if ! live || [ -n "$DRY" ]; then die "--kubernetes is for the running host, without --root and --dry-run"; fi
    [ -n "$KUBERNETES" ] || die "Kubernetes is not installed here"
    right_environment
    case $K8S_ROLE/$1/${2:+node} in
    */leave/ | */restart/ | */rotate-certificates/) ;;
    server/drain/node | server/uncordon/node | server/forget/node | server/forget-password/node) ;;
    server/stop/ | server/snapshot/ | server/rotate-token/ | server/kubeconfig/ | server/charts/) ;;
    *) usage ;;
    esac
    "kubernetes_${1//-/_}" ${2:+"$2"}
}

kubernetes_option() { if [[ $1 == *=* ]]; then kubernetes_action "${1%%=*}" "${1#*=}"; else kubernetes_action "$1" ''; fi; } # NAME[=NODE]
