# --- the runs of jobs ------------------------------------------------------------------------------------------------
# Owns their records. job.sh writes some of them.

# A folder for each job, with these files:
#   secrets.env             its own copy, so that it gets new secrets before the services do
#   last, previous          the version, the start in seconds since 1970, and at the end the exit code, of its last two runs
#   succeeded, elsewhere    the versions that have succeeded here, and on other nodes
#   before-rerun            the successes that a rerun has set aside
#   borrowed                the image and the id of its build, while the tag names that of the running containers
JOBS=$STATE/jobs

is_due() { # JOB
    [ "$(job_field "$1" 3)" = once ] || return
    [ ! -s "$ROOT$JOBS/$1/succeeded" ] || ! grep -qsxF "$(job_field "$1" 2)" "$ROOT$JOBS/$1/succeeded" "$ROOT$JOBS/$1/before-rerun"
}

# Sets the successes of a job aside. They count again when job.sh has recorded a new one.
record_rerun() { # JOB
    [[ $1 =~ ^[[:alnum:]][[:alnum:]_.-]*$ ]] || die "expected \`rerun JOB\`, and not: rerun $1"
    if [ ! -s "$ROOT$JOBS/$1/succeeded" ]; then return; fi
    append_lines "$ROOT$JOBS/$1/before-rerun" "$(<"$ROOT$JOBS/$1/succeeded")"
    write_file "$ROOT$JOBS/$1/succeeded"
}

# Counts the run on another node as this node's own. An earlier failure here is no problem any more.
adopt_success() { # JOB VERSION
    [[ "$1 $2" =~ ^[[:alnum:]][[:alnum:]_.-]*\ [0-9a-f]+$ ]] || die "expected \`succeeded JOB VERSION\`, and not: succeeded $*"
    grep -qsxF "$2" "$ROOT$JOBS/$1/succeeded" || append_lines "$ROOT$JOBS/$1/succeeded" "$2"
    write_file "$ROOT$JOBS/$1/last" "$2 $(date +%s) 0"
}

# A deployment names the jobs that have succeeded on all their nodes. Without one, the records of this node decide.
has_succeeded() { # JOB VERSION NODE
    if [ "$3" = "$NODE" ] && is_due "$1"; then return 1; fi
    if [[ " $SUCCEEDED " == *" $1 "* ]]; then return 0; fi
    [ "$JOB_OPTION" != hold ] && { [ "$3" = "$NODE" ] || grep -qsxF "$2" "$ROOT$JOBS/$1/elsewhere"; }
}

record_successes_elsewhere() {
    local job version node
    while IFS=$TAB read -r _ job version node; do
        if [ "$node" = "$NODE" ] || [[ " $SUCCEEDED " != *" $job "* ]] || grep -qsxF "$version" "$ROOT$JOBS/$job/elsewhere"; then continue; fi
        append_lines "$ROOT$JOBS/$job/elsewhere" "$version"
    done < <(wait_list)
}

forget_borrowed_tag() { remove_file "$ROOT$JOBS/$1/borrowed"; } # JOB

# Prints when the last run began, in seconds since 1970, and its exit code if it has one.
last_run() { # JOB
    local began code
    read -r _ began code 2>/dev/null <"$ROOT$JOBS/$1/last" || return
    # Old versions of systemd skip the last command of a unit that has failed.
    if [ -z "$code" ] && unit_has_state "$(job_unit "$1")" failed; then code=$(property "$(job_unit "$1")" ExecMainStatus | grep -vx 0); fi
    echo "$began $code"
}

secrets_file_of_job() { echo "$JOBS/$1/secrets.env"; } # JOB

write_job_secrets() { if [ -z "$2" ]; then remove_file "$JOBS/$1/secrets.env"; else write_private "$JOBS/$1/secrets.env" "$2"; fi; } # JOB TEXT

# The other records of a removed job stay, because a rollback can bring it back.
forget_secrets_of_removed_jobs() {
    local path
    for path in "$JOBS"/*/secrets.env; do
        if [ ! -e "$path" ]; then continue; fi
        path=${path%/*}
        if [ -z "$(job_field "${path##*/}" 1)" ]; then remove_file "$path/secrets.env"; fi
    done
}

record_borrowed_tag() { write_file "$JOBS/$1/borrowed" "$2 $3"; } # JOB IMAGE ID

borrowed_build() { print_file "$JOBS/$1/borrowed" | awk -v image="$2" '$1 == image { print $2 }'; } # JOB IMAGE

version_of_last_run() { # JOB
    local version
    read -r version _ <"$JOBS/$1/last" && echo "$version"
}

# Fails if that run has no exit code.
code_of_previous_run() { # JOB
    local code
    read -r _ _ code 2>/dev/null <"$JOBS/$1/previous" && [ -n "$code" ] && echo "$code"
}
