# --- a server or an agent of Kubernetes -----------------------------------------------------------------------------
# Owns the decision to found, join or restore a cluster, and the health of the member.

wants_kubernetes() { live && [ -e "$HERE/kubernetes.conf" ]; }

kubernetes_unit() { process_setting "$ETC" "$KUBERNETES" unit; }

installed_setting() ( # NAME: its values in the installed kubernetes.conf, a line each
    local name="$1[@]"
    # shellcheck source=/dev/null
    . "$ETC/kubernetes.conf" 2>/dev/null && printf '%s\n' "${!name}"
)

kube() { # ARGUMENTS of kubectl. An agent may only read its own node
    local program=("$K8S_DATA/bin/kubectl") config=$K8S_ETC/$K8S_PROGRAM.yaml
    if [ "$K8S_PROGRAM" = k3s ]; then program=("$K8S_BINARY" kubectl); fi
    if [ "$K8S_ROLE" = agent ]; then config=$K8S_DATA/agent/kubelet.kubeconfig; fi
    "${program[@]}" --kubeconfig "$config" --cache-dir /run/rancher-gen-kubectl "$@" 8>&- # never empty
}

ask_api() { kube --request-timeout=10s "$@"; }

# Succeeds if this machine was a member of a cluster. A server ignores the address to join as soon as it has this data.
has_joined() {
    if [ -n "$K8S_ETCD" ]; then [ -d "$K8S_DATA/server/db/etcd/member/wal" ]; else [ -s "$K8S_DATA/agent/client-kubelet.crt" ]; fi
}

minor_of() { cut -d. -f2 <<<"$1"; } # VERSION

# The token that encrypts the cluster's keys, as far as this server knows it.
present_token() {
    cat "$K8S_STATE/new-token" "$K8S_DATA/server/token" 2>/dev/null | sed -n '1 { s/^K10[0-9a-f]*::server://; p }'
}

token_changes() {
    local present wanted=${SECRET_VALUES[KUBERNETES_TOKEN]-}
    [ "$K8S_ROLE" = server ] && has_joined && present=$(present_token) && [ -n "$present" ] && [ "$present" != "${wanted#K10*::server:}" ]
}

# RKE2 and K3s read such a value as a bootstrap token of Kubernetes, and not as the password of the cluster.
check_token_form() { # SECRET
    if [[ ${SECRET_VALUES[$1]-} =~ ^(K10[0-9a-f]*::)?[a-z0-9]{6}\.[a-z0-9]{16}$ ]]; then
        die "$1 has the form of a bootstrap token (6 characters, a dot and 16 characters), so $K8S_PROGRAM would not start. Nothing was changed. Use another value, such as the output of \`openssl rand -hex 32\`"
    fi
}

# A server accepts another agent token once, and does not start again after that. Source: rancher/rke2, issue 5785.
agent_token_changes() (
    local wanted=${SECRET_VALUES[KUBERNETES_AGENT_TOKEN]-}
    [ "$K8S_ROLE" = server ] && [ -n "$wanted" ] && [ -e "$SECRETS_FILE" ] && read_secrets "$SECRETS_FILE" &&
        [ "${SECRET_VALUES[KUBERNETES_AGENT_TOKEN]-}" != "$wanted" ]
)

# Refuses the changes that a member would not survive.
member_can_change() {
    local old line
    if [ -e "$ETC/kubernetes.conf" ] && [ -s "$(installed_setting K8S_IDENTITY)" ]; then
        while IFS= read -r old; do
            for line in "${K8S_FIXED[@]}"; do # never empty
                if [ "${line%%: *}" != "${old%%: *}" ] || [ "$line" = "$old" ]; then continue; fi
                die "the ${old%%: *} of a running node cannot change from ${old#*: } to ${line#*: }, and nothing was changed. That needs a new machine"
            done
        done < <(installed_setting K8S_FIXED)
    fi
    if ! has_joined || [ -n "$RESTORING" ]; then return; fi
    old=$(version_of "$K8S_BINARY")
    if [ "$(printf '%s\n' "$old" "$K8S_VERSION" | sort -V | tail -n1)" != "$K8S_VERSION" ]; then
        die "it runs $old, and Kubernetes cannot go back to $K8S_VERSION. Nothing was changed. To undo an upgrade, restore the snapshot from before it: rancher-gen kubernetes restore"
    elif [ -n "$old" ] && [ "$(minor_of "$K8S_VERSION")" -gt "$(($(minor_of "$old") + 1))" ]; then
        die "it runs $old, and $K8S_VERSION skips a minor version. Nothing was changed. Upgrade to v1.$(($(minor_of "$old") + 1)) first"
    elif agent_token_changes; then
        die "KUBERNETES_AGENT_TOKEN cannot change in a running cluster, because the servers would fail at a later restart. Nothing was changed. Pass the earlier value"
    elif token_changes && [ -e "$K8S_STATE/new-token" ]; then
        die "the cluster has a new token already, and KUBERNETES_TOKEN is another one. Nothing was changed. Pass the new value again with --secrets"
    fi
    # A deployment orders these steps itself.
    if [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    if token_changes && refuses other-token; then
        die "KUBERNETES_TOKEN differs from the cluster's token, so this server would not start. Nothing was changed. \`rancher-gen deploy\` rotates the token"
    elif [ -e "$K8S_STATE/stopped" ] && refuses stopped-server; then
        die "this server was stopped for a restore, and its data can be older than the cluster's. If another server is restored, add --rejoin; otherwise add --accept stopped-server"
    fi
}

# An empty server that starts without an address to join becomes a second cluster.
may_found() {
    local peer
    [ -n "$K8S_ETCD" ] || die "--found, --rejoin and --restore are for servers with embedded etcd"
    if [ "$START" != found ] || has_joined; then return; fi
    for peer in $K8S_PEERS; do
        # shellcheck disable=SC2016 # the inner shell expands it
        timeout 3 bash -c ': <"/dev/tcp/$0/2379"' "$peer" 2>/dev/null 8>&- || continue
        die "the server $peer runs etcd, so a cluster exists, and $NODE does not start a second one. Nothing was changed. \`rancher-gen deploy\` lets it join"
    done
}

kubernetes_can_start() {
    if ! wants_kubernetes; then return; fi
    if [ "$K8S_ROLE" = server ]; then check_token_form KUBERNETES_TOKEN; fi
    # The servers of a running cluster have to keep their agent token.
    if ! has_joined && [[ $K8S_ROLE == agent || $START == found ]]; then check_token_form KUBERNETES_AGENT_TOKEN; fi
    member_can_change
    if [ -n "$START" ]; then may_found; fi
    host_suits_kubernetes
    install_policy
    if [ "$K8S_CIS/$K8S_ROLE" = yes/server ] && ! id etcd >/dev/null 2>&1; then
        run useradd --system --user-group --no-create-home --shell /usr/sbin/nologin etcd
    fi
}

# Every server has an address to join, except while it founds or restores the cluster.
set_join() { # [alone]
    if [ -z "$K8S_JOIN" ]; then return; fi
    if [ -z "${1-}" ]; then
        put_setting "$K8S_JOIN_FILE" "server: $K8S_JOIN"
    elif [ "$K8S_PROGRAM" = k3s ]; then
        put_setting "$K8S_JOIN_FILE" 'cluster-init: true'
    else
        change rm -f "$K8S_JOIN_FILE" || die "$K8S_JOIN_FILE cannot be removed"
    fi
}

is_founding() { [ -n "$K8S_ETCD" ] && [ -e "$APPLIED/$KUBERNETES/definition" ] && ! grep -qs '^server:' "$K8S_JOIN_FILE"; }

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

# The pods outlive the unit. With RKE2, etcd and the API server are among them.
stop_pods() {
    say "  stop the pods"
    # shellcheck disable=SC2046
    if change kill $(pod_processes) 2>/dev/null; then change sleep 3; fi
    # shellcheck disable=SC2046
    change kill -KILL $(pod_processes shims) 2>/dev/null || true
}

# The snapshots stay where they are.
set_members_data_aside() {
    local part aside
    aside=$K8S_DATA/server/before-$(date -u +%Y%m%d-%H%M%S)
    if [ -z "$K8S_ETCD" ] || ! has_joined; then return; fi
    say "  note: the earlier data of this server is in $aside"
    change mkdir -m 700 "$aside" || cannot_write "$aside"
    for part in tls cred db/etcd; do
        if [ -e "$K8S_DATA/server/$part" ]; then run mv "$K8S_DATA/server/$part" "$aside/"; fi
    done
}

# Gives a command the tokens and the keys of the bucket, which the unit has too.
export_secrets() {
    local variable secret
    while read -r variable secret; do export "$variable=${SECRET_VALUES[$secret]-}"; done < <(process_setting "$ETC" "$KUBERNETES" secret)
}

# Gives a command the proxy that the user has set for the unit.
export_proxy() {
    local name value
    while IFS='=' read -r name value; do export "$name=${value//[\"\']/}"; done < <(
        grep -hsiE '^(https?|no)_proxy=' /etc/default/"$K8S_PROGRAM"{,-server,-agent}
    )
}

etcd_inode() { stat -c %i "$K8S_DATA/server/db/etcd" 2>/dev/null; }

reset_cluster() ( # LOG OPTIONS
    export_secrets
    export_proxy
    exec timeout 1800 "$K8S_BINARY" server --cluster-reset "${@:2}" >"$1" 2>&1 </dev/null
)

# gzip reads a ZIP archive with one file, and a node may have no unzip.
unzip_snapshot() ( # ARCHIVE FILE
    umask 077 && gzip -dc <"$1" >"$2"
)

restore_snapshot() {
    local words=("--cluster-reset-restore-path=$SNAPSHOT") log=$K8S_STATE/restore.log code=0 before
    local file=$K8S_SNAPSHOTS/$SNAPSHOT unzipped=$K8S_DATA/server/db/unzipped-snapshot
    before=$(etcd_inode)
    # Some releases cannot restore a compressed snapshot. Source: k3s-io/k3s, issue 14526.
    if [[ -f $file && $file == *.zip ]] && change unzip_snapshot "$file" "$unzipped"; then file=$unzipped; fi
    if [ -f "$file" ]; then words=("--cluster-reset-restore-path=$file" --etcd-s3=false); fi
    say "  $K8S_PROGRAM server --cluster-reset ${words[*]}"
    # A reset refuses an address to join, and the flag of an earlier reset.
    set_join alone
    change rm -f "$K8S_DATA/server/db/reset-flag"
    waiting_for "the restore, whose output is in $log" '' change reset_cluster "$log" "${words[@]}" || code=$? # never empty
    stop_pods
    change rm -f "$unzipped"
    if [ "$code" = 0 ]; then return; fi
    # Those releases fail only after their download from the bucket.
    if [[ ${#words[@]} == 1 && -f $file && $file == *.zip && $(etcd_inode) == "$before" ]]; then restore_snapshot && return; fi
    set_join
    # A reset that fails late has replaced the data. This server must then not start beside the others, as a cluster of its own.
    if [ "$(etcd_inode)" = "$before" ]; then write_file "$K8S_STATE/stopped"; fi
    tail -n 12 "$log" | without_secrets | sed 's/^/    /' >&2
    die "the snapshot $SNAPSHOT cannot be restored, and the servers are stopped. Check its name, and that KUBERNETES_TOKEN is the token of its time. The whole output is in $log"
}

# Prepares the start of the unit. Its files are installed by now.
set_up_kubernetes() {
    if [ -n "$START" ] || [ -e "$K8S_STATE/stopped" ] || [ -e "$K8S_STATE/leaving" ] || is_founding; then mark_changed; fi
    if [ -n "$DRY" ]; then return; fi
    change mkdir -p "$K8S_STATE" || cannot_write "$K8S_STATE"
    activate_release
    reload_network_manager
    if [ -e "$K8S_STATE/leaving" ]; then stay_in_cluster; fi
    if selinuxenabled 2>/dev/null && rpm -q "$K8S_PROGRAM-selinux" >/dev/null 2>&1; then
        put_setting "$K8S_ETC/config.yaml.d/40-selinux.yaml" 'selinux: true'
    fi
    case $START in rejoin | restore) run systemctl stop "$(kubernetes_unit)" && stop_pods ;; esac
    if [ "$START" = rejoin ]; then set_members_data_aside; fi
    change rm -f "$K8S_STATE/stopped"
    if [ "$START" = restore ]; then
        restore_snapshot
    elif has_joined; then
        set_join
    elif [ "$START" = found ]; then
        is_founding || run systemctl stop "$(kubernetes_unit)"
        set_join alone
    else
        if is_founding; then run systemctl stop "$(kubernetes_unit)"; fi
        set_join
        if [ -n "$K8S_ETCD" ] && [ -z "$HOLDER$NO_WAIT" ]; then say "  note: $NODE joins the cluster at $K8S_JOIN. Only --found starts a new one"; fi
    fi
}

finish_kubernetes() {
    if ! wants_kubernetes || ! has_joined; then return; fi
    set_join
    change rm -f "$K8S_STATE/new-token"
}

# Completes the health check of the unit. The programs of the earlier version can still answer after an upgrade.
kubernetes_is_well() {
    local told wanted version ready
    wanted=$(installed_setting K8S_VERSION)
    if [ "$K8S_ROLE" = server ]; then
        told=$(ask_api get --raw=/readyz 2>&1) || { WHY="its API server is not ready: $(tail -n1 <<<"$told" | cut -c-200)" && return 1; }
        [[ $(ask_api get --raw=/version 2>&1) == *\""${wanted%+*}"[+\"]* ]] || { WHY="its API server is not $wanted yet" && return 1; }
    fi
    told=$(ask_api get node "$(installed_setting K8S_NODE)" \
        -o 'jsonpath={.status.nodeInfo.kubeletVersion} {range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}' 2>&1) ||
        { WHY="its node cannot be read: $(tail -n1 <<<"$told" | cut -c-200)" && return 1; }
    read -r version ready told <<<"$told"
    if [ "${version%+*}" != "${wanted%+*}" ]; then
        WHY="its kubelet is $version, and not $wanted yet"
    elif [ "$ready" != True ]; then
        WHY="its node is not Ready: $told"
    else
        return 0
    fi
    return 1
}

# The program ends and starts again until the cluster accepts it, so an end is no failure yet.
why_it_retries() { # UNIT
    local line
    line=$(journalctl -u "$1" -n 30 -o cat --no-pager 2>/dev/null | grep -i fatal | tail -n1 | without_secrets)
    WHY="it stops and tries again${line:+: ${line#*msg=}}"
}

report_kubernetes() {
    local facts file names=() snapshots=() name address ready version drained
    if [ -z "$KUBERNETES" ] || [ -z "$WITH_RESULT" ]; then return; fi
    facts="\"version\":$(json "$(version_of "$K8S_BINARY")")"
    if has_joined; then facts+=',"has-joined":true'; fi
    if is_founding; then facts+=',"is-founding":true'; fi
    if [ -e "$K8S_STATE/stopped" ]; then facts+=',"is-stopped":true'; fi
    if has_joined && [ -s "$K8S_IDENTITY" ]; then facts+=",\"cluster\":\"$(digest "$K8S_IDENTITY" | cut -c-12)\""; fi
    if [ "$ACTION/$K8S_ROLE" = inspect/server ]; then
        if token_changes; then facts+=',"token-changes":true'; fi
        for file in "$K8S_SNAPSHOTS"/*; do
            if [ -f "$file" ]; then snapshots+=("${file##*/}"); fi
        done
        facts+=",\"snapshots\":$(json_list ${snapshots[@]+"${snapshots[@]}"})"
        if has_joined && file=$(list_nodes 2>/dev/null); then
            while IFS='|' read -r name address ready version drained; do
                if [ -z "$name" ]; then continue; fi
                [ "$ready" = True ] && ready=true || ready=false
                names+=("{\"name\":\"$name\",\"address\":\"${address%% *}\",\"is-ready\":$ready,\"version\":$(json "$version"),\"is-drained\":${drained:-false}}")
            done <<<"$file"
            facts+=",\"nodes\":[$(IFS=, && echo "${names[*]-}")]"
            if charts_are_applied; then facts+=',"has-charts":true'; fi
        fi
    fi
    report kubernetes "{$facts}"
}

# Reports the version and the certificate under the keys that containers use.
report_kubernetes_details() {
    local started expiry file=$K8S_DATA/agent/client-kubelet.crt
    if [ ! -e "$ETC/kubernetes.conf" ]; then return; fi
    started=$(date -ud "$(property "$(kubernetes_unit)" InactiveExitTimestamp)" '+%F %T')
    report_row containers "$KUBERNETES" "$K8S_PROGRAM:$(version_of "$K8S_BINARY")" "$started"
    if [ "$K8S_ROLE" = server ]; then file=$K8S_DATA/server/tls/serving-kube-apiserver.crt; fi
    expiry=$(x509 -noout -enddate -in "$file" 2>/dev/null) || return 0
    report_row certificates "$KUBERNETES" "$(date -ud "${expiry#*=}" +%F)"
    check_expiry "$KUBERNETES" "${expiry#*=}"
}
