# --- the records of `rancher-gen deploy` -----------------------------------------------------------------------------
# Owns the topology that this node runs, the cluster's record, and its history.

# The topology that this node runs, as `rancher-gen deploy` describes it. The first line is a digest of the list of installed
# files, so the record is void after any other installation.
RECORD=$STATE/record
# JSON about the whole cluster, for the nodes that cannot report.
CLUSTER_RECORD=$STATE/cluster.json
# JSON with the versions and the deployments.
HISTORY=$STATE/history

keep_record() {
    local text
    if [ ! -e "$HERE/record.json" ]; then return; fi
    text=$(digest_of_list)$'\n'$(<"$HERE/record.json")
    if [ ! -e "$RECORD" ] || [ "$(<"$RECORD")" != "$text" ]; then write_private "$RECORD" "$text"; fi
}

# Prints NODE<tab>SERVICE<tab>FOLDER for each folder in the cluster's record: the line of this node, or else of the first one.
cluster_data() {
    grep -so '"[^"\]*\\t[^"\]*\\t[^"]*"' "$CLUSTER_RECORD" | sed 's/^"//; s/"$//; s/\\t/\t/g' |
        awk -F"$TAB" -v node="$NODE" '$1 == node || !($3 in lines) { lines[$3] = $0 } END { for (folder in lines) print lines[folder] }'
}

# Prints a field of the last deployment. The topologies in the history cannot match, because their quotes are escaped.
last_deployment() { # number|result|version
    local fields
    # The maps of images can have a service with the name of a field.
    fields=$(grep -os 'deployments":\[{.*' "$HISTORY" | sed -E 's/:\{[^{}]*\}//g; s/\}.*//')
    [[ $fields =~ \"$1\":\"?([a-z0-9]+) && ${BASH_REMATCH[1]} != null ]] && echo "${BASH_REMATCH[1]}"
}

record_is_valid() {
    local first_line
    [ -s "$RECORD" ] && IFS= read -r first_line <"$RECORD" && [ "$first_line" = "$(digest_of_list)" ]
}

# For a change of the installed files after which the services of the record still run.
renew_record() { write_private "$RECORD" "$(digest_of_list)" "$(tail -n1 "$RECORD")"; }

has_cluster_record() { [ -e "$CLUSTER_RECORD" ]; }

write_cluster_record() { [[ -e $CLUSTER_RECORD && $(<"$CLUSTER_RECORD") == "$1" ]] || write_private "$CLUSTER_RECORD" "$1"; } # JSON

write_history() { write_private "$HISTORY" "$1"; } # JSON

report_cluster_record() { if [ -s "$CLUSTER_RECORD" ]; then report cluster "$(tr -d '\n' <"$CLUSTER_RECORD")"; fi; }

report_history() {
    report_file history "$HISTORY"
    if record_is_valid; then report_file record "$RECORD"; fi
}

# The files hold JSON. They are reported as text, so that a damaged one spoils nothing else.
report_file() { # KEY FILE
    if [ -s "$2" ]; then report "$1" "$(json "$(tail -n1 "$2")")"; fi
}
