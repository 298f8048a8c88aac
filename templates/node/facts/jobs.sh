# --- jobs ------------------------------------------------------------------------------------------------------------
# Owns the questions which jobs are due, and what waits for them.

due_jobs() {
    local name
    for name in $FOLDER_JOBS; do
        if is_due "$name"; then echo "$name"; fi
    done
}

# Prints the lines of `wait_list` whose job has not succeeded, without the version.
open_waits() {
    local name job version node
    if [ "$JOB_OPTION" = skip-jobs ]; then return; fi
    while IFS=$TAB read -r name job version node; do
        has_succeeded "$job" "$version" "$node" || echo "$name $job $node"
    done < <(wait_list)
}

is_of_held() { # TARGET
    local name
    for name in $HELD; do
        if belongs_to "$name" "$1"; then return 0; fi
    done
    return 1
}

awaits() { # SERVICE JOB NODE
    if [ "$3" = "$NODE" ]; then
        echo "$1 waits for the job $2. To run it: $HERE/install.sh"
    else
        echo "$1 waits for the job $2 on $3. Use \`rancher-gen deploy\`, or run this with \`--succeeded $2\` once the job has succeeded there"
    fi
}

# Prints the last lines of a job's log, without the values of secrets.
job_log() { # JOB LINES OPTIONS of journalctl
    local file
    for file in "$SECRETS_FILE" "$(secrets_file_of_job "$1")"; do
        if [ -e "$file" ]; then read_secrets "$file"; fi
    done
    sync_journal
    read_journal "$(job_unit "$1")" "${@:3}" -q 2>&1 | tail -n 200 | without_secrets | tail -n "$2"
}

# Shortens the output of a job for a deployment. Its secrets are masked already, so no cut leaves a part of one.
last_lines_of_job() { # JOB
    awk -v job="$1" -v most=30 -v width=300 '{ lines[NR] = length($0) > width ? substr($0, 1, width) " ..." : $0 }
        END {
            if (NR > most) print "... (`rancher-gen logs FILE " job "` has the earlier lines)"
            for (number = NR > most ? NR - most + 1 : 1; number <= NR; number++) print lines[number]
        }'
}
