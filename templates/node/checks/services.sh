# --- jobs, stand-ins and certificates --------------------------------------------------------------------------------
# Owns their reports, which also find their problems.

check_job() { # JOB FIELDS of its report, EXIT_CODE|''
    local code reason='its last run was interrupted, or could not start'
    # A deployment can have gone back to a version whose job had succeeded before.
    if [[ $2 == *'"other-version":true'* && ! -e $UNITS/rancher-gen-job@$1.timer ]]; then return; fi
    case $2 in
    *'"paused":true'*) reason="its timer is stopped for a copy of data, until \`deploy\` has finished" ;;
    *'"running":true'*)
        # A frequent job can be running at every check, so the run before it counts.
        if [ ! -e "$UNITS/rancher-gen-job@$1.timer" ] || ! code=$(code_of_previous_run "$1"); then
            undecided job "$1" && return
        fi
        if [ "$code" = 0 ]; then return; fi
        reason="its last run ended with exit code $code"
        ;;
    *'"timed-out":true'*) reason="its last run was stopped at its \`time-limit\`" ;;
    *'"exit-code":0'*) return ;;
    *'"exit-code":'*) reason="its last run ended with exit code $3" ;;
    *'"started":'*) ;;
    *) return ;;
    esac
    problem job "$1" "job $1: $reason"
}

report_jobs() {
    local name began code version fields
    # A service that waits for data has its reason in the report of health.
    for name in $(on_hold); do
        if is_held_back "$name"; then continue; fi
        report_text held "$name"
        service_problem "$name" 'it waits for an unfinished deployment'
    done
    for name in $(installed_jobs); do
        fields="\"name\":\"$name\",\"image\":$(json "$(image_of_job "$name")")"
        if is_paused "$name"; then fields+=',"paused":true'; fi
        if job_is_running "$name"; then fields+=',"running":true'; fi
        if read -r began code < <(last_run "$name"); then
            fields+=",\"started\":\"$(date -ud "@$began" '+%F %T')\"${code:+,\"exit-code\":$code}"
            if [ "$code" != 0 ] && has_timed_out "$name"; then fields+=',"timed-out":true'; fi
            version=$(version_of_last_run "$name")
            grep -qF " $name $version" "$UNITS/$(job_unit "$name")" || fields+=',"other-version":true'
        fi
        check_job "$name" "$fields" "${code-}"
        report_item jobs "{$fields}"
    done
}

report_stand_ins() {
    local name
    for name in $(stand_ins); do
        report_text stand-ins "$name"
        problem update "$name" "the update of $name has not finished, and its stand-in still runs"
    done
    for name in "${!FACTS[@]}"; do
        if [ -e "$HERE/stand-ins/$name" ] && [ -n "$(anonymous_volumes "$name")" ]; then report_text with-anonymous-volumes "$name"; fi
    done
}

report_gates() {
    if ! has_gates; then return; fi
    report has-gates true
    problem update haproxy 'a deployment has not finished, so the sites that either version closes stay closed'
}

# A plan needs the state for the new domains and the new directory.
report_acme() {
    local script=$ACME name state expiry problem account
    if [ "$ACTION" = inspect ]; then script=$(new_acme); fi
    if [ ! -e "$script" ]; then return; fi
    if account=$(bash "$script" account); then report acme-account "$(json "$account")"; fi
    while IFS=$TAB read -r name state expiry problem; do
        report_row domains "$name" "$state" "${expiry#-}" "$problem"
        if [ "$state" != valid ]; then problem domain "$name" "the certificate of $name has the state $state"; fi
    done < <(bash "$script" status)
}

EXPIRY_DAYS=14

check_expiry() { # NAME TIME
    if is_older "$2" "-$((EXPIRY_DAYS * 86400))"; then
        problem certificate "$1" "the certificate of $1 is valid only until $(date -ud "$2" +%F)"
    fi
}

# Those of `certificate-secret`.
check_proxy_certificates() {
    local path expiry
    for path in $(listed | grep '/haproxy/certs/.*\.pem$'); do
        expiry=$(x509 -noout -enddate -in "$path" 2>/dev/null) || continue
        check_expiry "$(basename "$path" .pem)" "${expiry#*=}"
    done
}
