# --- jobs, stand-ins and certificates --------------------------------------------------------------------------------
# Owns their reports, which also find their problems.

# It reads the variables of `report_jobs`.
check_job() { # JOB
    local reason='its last run was interrupted, or could not start' previous
    # A deployment can have gone back to a version whose job had succeeded before.
    if [[ -n $is_other_version && ! -e $UNITS/rancher-gen-job@$1.timer ]]; then return; fi
    if is_paused "$1"; then
        reason="its timer is stopped for a copy of data, until \`deploy\` has finished"
    elif [ -n "$is_running" ]; then
        # A frequent job can be running at every check, so the run before it counts.
        if [ ! -e "$UNITS/rancher-gen-job@$1.timer" ] || ! previous=$(code_of_previous_run "$1"); then
            undecided job "$1" && return
        fi
        if [ "$previous" = 0 ]; then return; fi
        reason="its last run ended with exit code $previous"
    elif [ -n "$is_timed_out" ]; then
        reason="its last run was stopped at its \`time-limit\`"
    elif [[ -z $began || $code == 0 ]]; then
        return
    elif [ -n "$code" ]; then
        reason="its last run ended with exit code $code"
    fi
    problem job "$1" "job $1: $reason"
    # Unlike a job of the user, a backup is safe to repeat.
    if [[ $1 == backup-* && -d $ETC/backups/${1#backup-} ]] && ! is_paused "$1"; then
        advise_on job "$1" 'To try it again, and see its output' "$(operator_command run "$1")" repairs
    fi
}

report_jobs() {
    local name began code version fields is_running is_timed_out is_other_version
    # A service that waits for data has its reason in the report of health.
    for name in $ON_HOLD; do
        if is_held_back "$name"; then continue; fi
        report_text held "$name"
        service_problem "$name" 'it waits for an unfinished deployment'
    done
    for name in $INSTALLED_JOBS; do
        began='' code='' is_running='' is_timed_out='' is_other_version=''
        fields="\"name\":\"$name\",\"image\":$(json "$(image_of_job "$name")")"
        if is_paused "$name"; then fields+=',"paused":true'; fi
        if job_is_running "$name"; then is_running=yes fields+=',"running":true'; fi
        if read -r began code < <(last_run "$name"); then
            fields+=",\"started\":\"$(date -ud "@$began" '+%F %T')\"${code:+,\"exit-code\":$code}"
            if [ "$code" != 0 ] && has_timed_out "$name"; then is_timed_out=yes fields+=',"timed-out":true'; fi
            version=$(version_of_last_run "$name")
            grep -qF " $name $version" "$UNITS/$(job_unit "$name")" || is_other_version=yes fields+=',"other-version":true'
        fi
        check_job "$name"
        report_item jobs "{$fields}"
    done
}

report_stand_ins() {
    local name role
    find_stand_ins
    for name in $WITH_STAND_INS; do
        report_text stand-ins "$name"
        if ! facts_of "$STAND_IN$name" || [ "${FACT[running]}" != true ]; then
            role='no stand-in runs'
        elif stand_in_has "$name" serves || switch_rules "$name/" >/dev/null; then
            role="the new version serves from $STAND_IN$name"
        else
            role='the new version runs without clients'
        fi
        problem update "$name" "the update of $name has not finished: $role"
    done
    for name in "${!FACTS[@]}"; do
        if [ -e "$HERE/installer/stand-ins/$name" ] && has_anonymous_volume "$name"; then report_text with-anonymous-volumes "$name"; fi
    done
}

report_gates() {
    if ! has_gates; then return; fi
    report has-gates true
    problem update haproxy 'a deployment has not finished, so the sites that either version closes stay closed'
}

# A plan needs the state for the new domains and the new directory.
report_acme() {
    local script=$ACME name state expiry problem account title
    if [ "$ACTION" = inspect ]; then script=$NEW_ACME; fi
    if [ ! -e "$script" ]; then return; fi
    if account=$(bash "$script" account); then report_string acme-account "$account"; fi
    while IFS=$TAB read -r name state expiry problem; do
        report_row domains "$name" "$state" "${expiry#-}" "$problem"
        # An alert cannot contain `*`.
        title="the certificate of $name"
        if [[ $name == '*.'* ]]; then title="the wildcard certificate of ${name#??}"; fi
        if [ "$state" != valid ]; then
            problem domain "$name" "$title has the state $state"
        elif [ -z "$problem" ] || [ -z "$(dns_provider_of "$script")" ]; then
            continue
        elif [[ $problem == 'an order has started'* ]]; then
            # An order through a DNS provider can take several rounds of the watcher.
            undecided domain "$name"
        else
            problem domain "$name" "$title could not be renewed, and expires on $expiry"
        fi
    done < <(bash "$script" status)
}

EXPIRY_DAYS=14

check_expiry() { # NAME TIME
    if is_older "$2" "-$((EXPIRY_DAYS * 86400))"; then
        problem certificate "$1" "the certificate of $1 is valid only until $(date -ud "$2" +%F)"
    fi
}

# Checks the certificates from `certificate-secret`.
check_proxy_certificates() {
    local path expiry
    for path in $(listed | grep '/haproxy/certs/.*\.pem$'); do
        expiry=$(x509 -noout -enddate -in "$path" 2>/dev/null) || continue
        check_expiry "$(basename "$path" .pem)" "${expiry#*=}"
    done
}
