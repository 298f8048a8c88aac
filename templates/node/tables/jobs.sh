# --- the lists of jobs -----------------------------------------------------------------------------------------------
# Owns the reading of jobs.list, waits.list and job-servers.list, and the names of the units of jobs.

# The names of this folder's jobs. jobs.list has a line for each, behind the jobs that it waits for: name, version,
# `once` or `scheduled`, and its servers on this node.
FOLDER_JOBS=''

read_jobs() {
    local name
    FOLDER_JOBS=''
    if [ ! -e "$HERE/installer/jobs.list" ]; then return; fi
    while IFS=$TAB read -r name _; do FOLDER_JOBS+=${FOLDER_JOBS:+$'\n'}$name; done <"$HERE/installer/jobs.list"
}

has_waits() { [ -e "$HERE/installer/waits.list" ]; }

# A line for each service or job that waits for a job: its name, and the name, the version and a node of the awaited job.
wait_list() { [ ! -e "$HERE/installer/waits.list" ] || cat "$HERE/installer/waits.list"; }

job_field() { # JOB NUMBER
    [ ! -e "$HERE/installer/jobs.list" ] || awk -F"$TAB" -v name="$1" -v at="$2" '$1 == name { print $at }' "$HERE/installer/jobs.list"
}

job_unit() { echo "rancher-gen-job@$1.service"; }

job_remedy() { echo "To end it, run on $NODE: systemctl stop $(job_unit "$1")"; } # JOB

image_of_job() { defined_in image "$ETC/compose.job@$1.yaml"; } # JOB that is installed

# The names of the installed jobs, a line each.
INSTALLED_JOBS=''

read_installed_jobs() {
    local path
    INSTALLED_JOBS=''
    for path in "$UNITS"/rancher-gen-job@*.service; do
        if [ -e "$path" ]; then path=${path#*@} INSTALLED_JOBS+=${path%.service}$'\n'; fi
    done
}

# A line for each server on this node: the job, the container or process, `any` or `outside` for the addresses that count, and the ports.
job_server_list() { [ ! -e "$HERE/installer/job-servers.list" ] || cat "$HERE/installer/job-servers.list"; }

# Succeeds if no other service uses a file.
belongs_to() { # SERVICE TARGET
    local folder unit
    case $2 in
    "$ETC/files/$1"/* | "$ETC/processes/$1"/* | "$ETC/compose.job@$1.yaml" | "$ETC/prepare.job@$1.sh") return 0 ;;
    "$UNITS/rancher-gen-job@$1.service" | "$UNITS/rancher-gen-job@$1.timer") return 0 ;;
    esac
    for folder in "$HERE" "$ROOT$ETC"; do
        if [ ! -e "$folder/processes/$1" ]; then continue; fi
        unit=$(process_setting "$folder" "$1" unit)
        case $2 in "$UNITS/$unit" | "$UNITS/$unit.d"/*) return 0 ;; esac
        if process_setting "$folder" "$1" file | cut -f3 | grep -qxF -- "$2"; then return 0; fi
    done
    return 1
}
