# --- a server or an agent of Kubernetes ------------------------------------------------------------------------------
# Owns the decision to found, join or restore a cluster.

minor_of() { cut -d. -f2 <<<"$1"; } # VERSION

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
    elif token_changes && has_new_token; then
        die "the cluster has a new token already, and KUBERNETES_TOKEN is another one. Nothing was changed. Pass the new value again with --secrets"
    fi
    # A deployment orders these steps itself.
    if [ -n "$HOLDER" ] || [ "$ACTION" = inspect ]; then return; fi
    if token_changes && refuses other-token; then
        die "KUBERNETES_TOKEN differs from the cluster's token, so this server would not start. Nothing was changed. \`rancher-gen deploy\` rotates the token"
    elif has_kubernetes_mark stopped && refuses stopped-server; then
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

# Prints the URL at which this node joins. Among K8S_ENTRANCES, it prefers a server whose API answers.
# The present one comes first, because an agent remembers all servers only for as long as its URL stays.
join_url() {
    local server servers='' port=${K8S_JOIN##*:}
    if [ -z "$K8S_ENTRANCES" ]; then echo "$K8S_JOIN" && return; fi
    for server in $K8S_ENTRANCES; do
        if file_has_line "$K8S_JOIN_FILE" "server: https://$server:$port"; then servers="$server $servers"; else servers+="$server "; fi
    done
    for server in $servers; do
        if accepts_connections "$server" 6443; then echo "https://$server:$port" && return; fi
    done
    echo "https://${servers%% *}:$port"
}

# Every server has an address to join, except while it founds or restores the cluster.
set_join() { # [alone]
    if [ -z "$K8S_JOIN" ]; then return; fi
    if [ -z "${1-}" ]; then
        put_setting "$K8S_JOIN_FILE" "server: $(join_url)"
    elif [ "$K8S_PROGRAM" = k3s ]; then
        put_setting "$K8S_JOIN_FILE" 'cluster-init: true'
    else
        change rm -f "$K8S_JOIN_FILE" || die "$K8S_JOIN_FILE cannot be removed"
    fi
}

# The pods outlive the unit. With RKE2, etcd and the API server are among them.
stop_pods() {
    progress stop-pods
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
    local words=("--cluster-reset-restore-path=$SNAPSHOT") log code=0 before
    log=$(restore_log)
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
    if [ "$(etcd_inode)" = "$before" ]; then set_kubernetes_mark stopped; fi
    tail -n 12 "$log" | without_secrets | sed 's/^/    /' >&2
    die "the snapshot $SNAPSHOT cannot be restored, and the servers are stopped. Check its name, and that KUBERNETES_TOKEN is the token of its time. The whole output is in $log"
}

# Prepares the start of the unit. Its files are installed by now.
set_up_kubernetes() {
    if [ -n "$START" ] || has_kubernetes_mark stopped || has_kubernetes_mark leaving || is_founding; then mark_changed; fi
    if [ -n "$DRY" ]; then return; fi
    create_kubernetes_records
    activate_release
    reload_network_manager
    if has_kubernetes_mark leaving; then stay_in_cluster; fi
    if selinuxenabled 2>/dev/null && rpm -q "$K8S_PROGRAM-selinux" >/dev/null 2>&1; then
        put_setting "$K8S_ETC/config.yaml.d/40-selinux.yaml" 'selinux: true'
    fi
    case $START in rejoin | restore) run systemctl stop "$(kubernetes_unit)" && stop_pods ;; esac
    if [ "$START" = rejoin ]; then set_members_data_aside; fi
    forget_kubernetes_mark stopped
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
    forget_new_token
}

STAY_DOWN=rancher-gen-leaving.conf

stay_in_cluster() {
    change rm -f /run/systemd/system/*.service.d/"zz-$STAY_DOWN"
    forget_kubernetes_mark leaving
    run systemctl daemon-reload
}

# The firewall goes next, so nothing may listen any more.
retire_kubernetes() {
    stop_pods
    if [ -n "$DRY" ]; then return; fi
    if has_kubernetes_mark leaving; then set_members_data_aside && stay_in_cluster; fi
    change rm -f "$K8S_JOIN_FILE" "$K8S_ETC/config.yaml.d/40-selinux.yaml" "$K8S_BINARY"
    forget_releases
    say "  note: the data of Kubernetes stays in $K8S_DATA. Its interfaces and packet rules stay until the next boot"
}

tell_api() { # ARGUMENTS of kubectl: it has to succeed
    local told
    say "  kubectl $*"
    waiting_for "\`kubectl $*\`" '' change_quietly kube "$@" || die "this failed: kubectl $*: $(tail -n 8 <<<"$told" | without_secrets)"
}
