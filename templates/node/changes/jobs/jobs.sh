# --- jobs, and the services that wait for them -----------------------------------------------------------------------
# Owns their installation and their runs.
#
# A job has its own files, secrets and unit, so it can be installed and run before anything else changes.
# Its container belongs to no stack, and its name differs from the service's.

# Set while a node is installed only as far as a job needs it, and while only the files of one job are installed.
BEFORE_JOBS='' ONLY_JOB=''

leaves_alone() { # SERVICE
    is_held "$1" || [[ -n $ONLY_JOB && $1 != "$ONLY_JOB" ]]
}

# A new hold begins before the files change, and an old one ends after that. So no restart of the host starts a service too early.
before_files_change() {
    local line
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    if [ -n "$HELD" ]; then write_hold $HELD $ON_HOLD && read_installed; fi
    # systemd applies a new schedule from the last run on, and would start the job at once. A stopped timer forgets that run.
    for line in ${PUT[@]+"${PUT[@]}"}; do
        if live && [[ $line == *"$TAB$UNITS"/rancher-gen-job@*.timer && -e ${line#*"$TAB"} ]]; then attempt systemctl stop "${line##*/}"; fi
    done
}

after_files_changed() {
    local name stack
    if [ -n "$DRY" ]; then
        if has_hold || has_paused_jobs; then mark_changed; fi
        return
    fi
    if live; then resume_jobs; fi
    for name in $ON_HOLD; do
        if is_held "$name"; then continue; fi
        mark_changed
        # A newer file restarts supervised containers.
        for stack in $STARTED_STACKS; do
            if live && containers_of "$stack" | grep -qxF -- "$name"; then change touch -c "$(compose_file_of "rancher-gen-$stack.service")"; fi
        done
    done
    # shellcheck disable=SC2086
    if [ -n "$HELD" ]; then write_hold $HELD; else forget_hold; fi
    read_installed
    if ! live; then return; fi
    for name in $FOLDER_JOBS; do is_held "$name" || install_job_secrets "$name"; done
    forget_secrets_of_removed_jobs
}

# A job has its own copy, so that it gets new secrets before the services do.
install_job_secrets() { # JOB
    local row text
    text=$(
        secrets_of "$1" && variables_with_secrets "$1"
        for row in ${SECRETS[@]+"${SECRETS[@]}"}; do
            if [ "${row%% *}" = "job@$1" ]; then printf '%s\n' "${SECRET_LINES[${row#* }]}"; fi
        done
    )
    write_job_secrets "$1" "$text"
}

# Installs what belongs to a job alone. Nothing starts these files at boot.
install_job() { # JOB
    local line target unit own=() old=() has_record=''
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        if [[ ${target#"$ETC"/} =~ ^(containers\.sh|job\.sh|guard\.sh|guarded\.list|networks\.list)$ ]] || belongs_to "$1" "$target"; then own+=("$line"); fi
    done
    # The job was an ordinary host process before, and its new settings replace the only record of that unit.
    unit=$(process_setting "$ETC" "$1" unit)
    if [ -n "$unit" ] && [ "$unit" != "$(job_unit "$1")" ]; then retire "$unit"; fi
    if record_is_valid; then has_record=yes; fi
    for line in ${own[@]+"${own[@]}"}; do
        target=${line#*"$TAB"}
        if [[ $target != "$ETC"/* ]] && ! listed | grep -qxF -- "$target"; then is_original "$target" 2>/dev/null || keep_original "$target"; fi
        mapfile -t old < <(list_lines)
        write_list "${old[@]}" ${FOLDERS[@]+"${FOLDERS[@]}"} "$(digest "${line%%"$TAB"*}")  $target" # never empty
    done
    stage_all ${own[@]+"${own[@]}"}
    put_staged ${own[@]+"${own[@]}"}
    # The services of the record still run.
    if [ -n "$has_record" ]; then renew_record; fi
    record_earlier_secrets
    install_job_secrets "$1"
    create_folders
    give_volumes "$1"
    ONLY_JOB=$1 install_certificates
    run systemctl daemon-reload
}

# Starts the installed job unless it is running, and waits for its end.
start_job() { # JOB
    local unit began code output told failed='' since=$BEGAN ending='was interrupted, or could not start'
    unit=$(job_unit "$1")
    progress job "$1"
    say "  systemctl start $unit"
    if job_is_running "$1" && read -r began _ < <(last_run "$1"); then since=@$began; fi
    waiting_for "the job $1" "$(job_remedy "$1")" change_quietly systemctl start "$unit" || failed=yes
    return_tag
    if [ -z "$failed" ]; then
        output=$(job_log "$1" 100 --since "$since" "SYSLOG_IDENTIFIER=$1")
        if [ "$ACTION" != run ]; then output=$(last_lines_of_job "$1" <<<"$output"); fi
        if [ -n "$WITH_RESULT" ]; then report_string output "$output"; elif [ -n "$output" ]; then echo "$output"; fi
        report changed true
        say "$NODE: the job $1 has succeeded"
        return
    fi
    if has_timed_out "$1"; then
        ending="did not end within $(property "$unit" TimeoutStartUSec), and was stopped. If it needs longer, raise its \`time-limit\`"
    elif read -r began code < <(last_run "$1") && [ "${code:-0}" != 0 ] && [ "$began" -ge "$(date -d "$since" +%s)" ]; then
        ending="ended with exit code $code"
    fi
    echo "install.sh: the last lines of \`journalctl -u $unit\`:" >&2
    job_log "$1" 20 --since "$since" | sed 's/^/    /' >&2
    explain_dependencies "$unit"
    explain_blocked_connections "$1" >&2
    die "the job $1 $ending"
}

jobs_to_do() {
    local name job node
    if ! live && [ -n "$FOLDER_JOBS$(wait_list)" ]; then
        say "  still to do: run install.sh on the started node, for its jobs and the services that wait for them"
    elif [ -z "$BEFORE_JOBS$HOLDER" ]; then
        while read -r name job node; do say "  still to do: $(awaits "$name" "$job" "$node")"; done < <(open_waits)
    fi
}
