# --- the records of `rancher-gen deploy` -----------------------------------------------------------------------------
# Owns the topology that this node runs, the cluster's record, and its history.

# The topology that this node runs, as `rancher-gen deploy` describes it. The first line is a digest of the list of installed
# files, so the record is void after any other installation.
RECORD=$STATE/record
# JSON about the whole cluster, for the nodes that cannot report.
CLUSTER_RECORD=$STATE/cluster.json
# Its second line is JSON with the versions and the deployments. The first one is a summary for these scripts, with words
# NAME=VALUE: the `number`, `result` and `version` of the last deployment, and `rollback-to` while the cluster is rolled back.
HISTORY=$STATE/history

keep_record() {
    local text
    if [ ! -e "$HERE/record.json" ]; then return; fi
    find_digest_of_list
    text=$DIGEST$'\n'$(<"$HERE/record.json")
    read_file "$RECORD"
    if [ "$FILE_TEXT" != "$text" ]; then write_private "$RECORD" "$text"; fi
}

# Prints NODE<tab>SERVICE<tab>FOLDER for each folder in the cluster's record: the line of this node, or else of the first one.
# It serves only the moves without a line in `copies`. Their old nodes have no other record of them.
cluster_data() {
    grep -so '"[^"\]*\\t[^"\]*\\t[^"]*"' "$CLUSTER_RECORD" | sed 's/^"//; s/"$//; s/\\t/\t/g' |
        awk -F"$TAB" -v node="$NODE" '$1 == node || !($3 in lines) { lines[$3] = $0 } END { for (folder in lines) print lines[folder] }'
}

# Prints values of the summary with tabs between them, and fails if the first one is missing.
last_deployment() { # number|result|version|rollback-to...
    local summary name values=''
    IFS= read -r summary 2>/dev/null <"$HISTORY" || return
    for name in "$@"; do
        if [[ " $summary" =~ \ $name=([a-z0-9]+) ]]; then values+=${BASH_REMATCH[1]}; fi
        [ -n "$values" ] || return
        values+=$TAB
    done
    echo "${values%"$TAB"}"
}

# After a rollback, the operator's file can still have the release that failed.
command_to_install_again() {
    local number
    if number=$(last_deployment rollback-to); then operator_command rollback "--to $number"; else operator_command deploy; fi
}

record_is_valid() {
    local first_line
    [ -s "$RECORD" ] && IFS= read -r first_line <"$RECORD" && find_digest_of_list && [ "$first_line" = "$DIGEST" ]
}

# For a change of the installed files after which the services of the record still run.
renew_record() { find_digest_of_list; write_private "$RECORD" "$DIGEST" "$(tail -n1 "$RECORD")"; }

has_cluster_record() { [ -e "$CLUSTER_RECORD" ]; }

write_cluster_record() { [[ -e $CLUSTER_RECORD && $(<"$CLUSTER_RECORD") == "$1" ]] || write_private "$CLUSTER_RECORD" "$1"; } # JSON

has_history() { [ -e "$HISTORY" ]; }

write_history() { write_private "$HISTORY" "$2" "$1"; } # JSON SUMMARY

report_cluster_record() {
    local lines=() IFS=''
    if [ -s "$CLUSTER_RECORD" ]; then mapfile -t lines <"$CLUSTER_RECORD" && report cluster "${lines[*]-}"; fi
}

has_cluster_data() { read_file "$CLUSTER_RECORD" && [[ $FILE_TEXT == *'\t'* ]]; }

report_history() {
    report_file history "$HISTORY"
    if record_is_valid; then report_file record "$RECORD"; fi
}

# The files hold JSON. They are reported as text, so that a damaged one spoils nothing else.
report_file() { # KEY FILE
    local lines
    if [ -s "$2" ]; then mapfile -t lines <"$2" && report_string "$1" "${lines[${#lines[@]} - 1]}"; fi
}
