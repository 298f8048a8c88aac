# --- the state of Kubernetes, for programs ---------------------------------------------------------------------------
# Owns its report, and the check of its certificate.

report_kubernetes() {
    local facts file names=() snapshots=() name address ready version drained
    if [ -z "$KUBERNETES" ] || [ -z "$WITH_RESULT" ]; then return; fi
    facts="\"version\":$(json "$(version_of "$K8S_BINARY")")"
    if has_joined; then facts+=',"has-joined":true'; fi
    if is_founding; then facts+=',"is-founding":true'; fi
    if has_kubernetes_mark stopped; then facts+=',"is-stopped":true'; fi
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
