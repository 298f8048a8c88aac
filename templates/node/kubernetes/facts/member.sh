# --- a server or an agent of Kubernetes ------------------------------------------------------------------------------
# Owns its health and its report.

# The token that encrypts the cluster's keys, as far as this server knows it.
present_token() {
    { new_token && print_file "$K8S_DATA/server/token"; } | sed -n '1 { s/^K10[0-9a-f]*::server://; p }'
}

token_changes() {
    local present wanted=${SECRET_VALUES[KUBERNETES_TOKEN]-}
    [ "$K8S_ROLE" = server ] && has_joined && present=$(present_token) && [ -n "$present" ] && [ "$present" != "${wanted#K10*::server:}" ]
}

is_founding() { [ -n "$K8S_ETCD" ] && has_applied "$KUBERNETES" definition && ! grep -qs '^server:' "$K8S_JOIN_FILE"; }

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
    line=$(read_journal "$1" -n 30 2>/dev/null | grep -i fatal | tail -n1 | without_secrets)
    WHY="it stops and tries again${line:+: ${line#*msg=}}"
}

chart_files() { compgen -G "$HERE/charts/*.yaml" | sort; }

with_secrets() { insert_secrets <"$1" && printf %s "$FILLED"; } # FILE

# The cluster holds this digest once the charts run, so the record survives each server, and a restore takes it back.
charts_digest() {
    local file
    chart_files | while IFS= read -r file; do with_secrets "$file"; done | sha256sum | cut -d' ' -f1
}

charts_are_applied() {
    [ -z "$(chart_files)" ] || [ "$(ask_api -n kube-system get configmap rancher-gen -o 'jsonpath={.data.charts}' 2>/dev/null)" = "$(charts_digest)" ]
}
