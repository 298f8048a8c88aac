# --- the charts of cert-manager and Rancher ---------------------------------------------------------------------------
# Owns their installation, and the repair of a release that has failed. Source: k3s-io/klipper-helm, `entry`.

# Prints the archives that the manifests of an air gap name.
chart_archives() { sed -n 's/^ *chartContent: "@\(.*\)"$/\1/p' "$@" 2>/dev/null; } # FILES

# With Helm 4, an upgrade fails after a `kubectl scale` or `edit`, unless it forces conflicts. Earlier clusters refuse that field.
# The charts come before an upgrade of Kubernetes, so the version in the topology does not tell.
can_force_conflicts() { [ -n "$(ask_api get crd helmcharts.helm.cattle.io -o 'jsonpath={.spec.versions..forceConflicts.type}')" ]; }

manifest() { # FILE
    local line
    with_secrets "$1" | while IFS= read -r line; do
        if [[ $line == *' chartContent: "@'* ]]; then line="${line%%:*}: $(base64 -w0 "$K8S_AIR_GAP/$K8S_VERSION/$(chart_archives <<<"$line")")"; fi
        printf '%s\n' "$line"
        if [[ $line == '  failurePolicy: '* ]] && can_force_conflicts </dev/null; then echo '  forceConflicts: true'; fi
    done
}

chart_field() { ask_api -n kube-system get helmchart "$1" -o "jsonpath={$2}" 2>/dev/null; } # CHART FIELD

chart_job() { ask_api -n kube-system get job "helm-install-$1" -o 'jsonpath={.metadata.uid} {.status.conditions[?(@.type=="Complete")].status}' 2>/dev/null; }

# Prints the number and the status of Helm's last revision, or `0 none`.
last_revision() { # CHART NAMESPACE
    local all
    all=$(ask_api -n "$2" get secrets -l "owner=helm,name=$1" -o 'jsonpath={range .items[*]}{.metadata.labels.version} {.metadata.labels.status}{"\n"}{end}') &&
        printf '%s\n' "${all:-0 none}" | sort -n | tail -n1
}

# The job starts again after a failure, and its log then lacks the cause.
why_revision_failed() { # CHART NAMESPACE NUMBER
    ask_api -n "$2" get secret "sh.helm.release.v1.$1.v$3" -o 'jsonpath={.data.release}' | base64 -d | base64 -d | gzip -dc |
        grep -oE '"description": ?"([^"\\]|\\.)*"' | sed -nE '1 { s/^[^:]*: ?"|"$//g; s/\\"/"/g; p }' | without_secrets
}

# With `failurePolicy: abort`, no job touches a failed release, and only recent clusters know `retry`. Without the records of the
# failures, Helm goes on from the last good revision. No workload is deleted, and the controller creates a new job.
forget_failures() { # CHART NAMESPACE
    tell_api -n kube-system delete job "helm-install-$1" --ignore-not-found --wait=false
    tell_api -n "$2" delete secrets -l "owner=helm,name=$1,status=failed"
}

# A job can succeed without having run Helm, so the release has to be newer than STALE_REVISION.
wait_for_release() { # CHART NAMESPACE STALE_JOB STALE_REVISION FIRST_OWN_REVISION
    local job last stale=$4 own=$5 begin=$SECONDS
    announce_wait "the job helm-install-$1, for $PATIENCE s at most"
    while :; do
        job=$(chart_job "$1") last=$(last_revision "$1" "$2" 2>/dev/null)
        if [[ $last == *' failed' && ${last% *} -ge $own ]]; then
            die "the chart $1 has failed: $(why_revision_failed "$1" "$2" "${last% *}"). Correct the cause, and deploy again"
        elif [[ $last == *' failed' ]]; then
            last=$(last_revision "$1,status!=failed" "$2") || die "the release $1 cannot be read"
            stale=${last% *} own=0
            forget_failures "$1" "$2"
        elif [[ $job == *' True' && ${job% *} != "$3" && ($last == '0 none' || ($last == *' deployed' && ${last% *} -gt $stale)) ]]; then
            return
        elif [ "$((SECONDS - begin))" -ge "$PATIENCE" ]; then
            ask_api -n kube-system logs --tail 12 "job/helm-install-$1" 2>&1 | without_secrets | sed 's/^/    /' >&2
            die "the chart $1 is not installed after $PATIENCE s. To see why: kubectl -n kube-system logs job/helm-install-$1"
        fi
        sleep 2
    done
}

apply_chart() { # FILE, whose name is a number and the name of its chart
    local name=${1##*/} namespace generation job last stale
    name=${name#*-} name=${name%.yaml} namespace=$(sed -n 's/^  targetNamespace: //p' "$1" | tr -d '"')
    generation=$(chart_field "$name" .metadata.generation) job=$(chart_job "$name")
    last=$(last_revision "$name" "$namespace") || die "the release $name cannot be read"
    tell_api apply --server-side --force-conflicts --field-manager rancher-gen -f - < <(manifest "$1")
    if ! grep -qx 'kind: HelmChart' "$1"; then return; fi
    # Only a changed chart gets a new job and a new revision.
    stale=${last% *}
    if [ "$generation" = "$(chart_field "$name" .metadata.generation)" ]; then job='' stale=0; fi
    wait_for_release "$name" "$namespace" "${job% *}" "$stale" "$((${last% *} + 1))"
    tell_api -n "$namespace" rollout status deployment "--timeout=${PATIENCE}s"
}

kubernetes_charts() {
    local file files
    wants_kubernetes || die "the charts are in the rendered folder of a server"
    load_secrets
    if charts_are_applied; then return; fi
    # After an interruption, the cluster has neither the earlier charts nor these.
    tell_api -n kube-system delete configmap rancher-gen --ignore-not-found
    mapfile -t files < <(chart_files)
    for file in "${files[@]}"; do apply_chart "$file"; done # never empty
    tell_api -n kube-system create configmap rancher-gen "--from-literal=charts=$(charts_digest)"
}
