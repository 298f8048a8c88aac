# --- one-off commands: a new container with the installed definition of a service or job ------------------------------
# Owns their folders, and the script that runs and removes such a container.
#
# The container is a Compose project of its own, so no unit and no installation takes it for the service.

UNFINISHED_ONE_OFF=''

remove_abandoned_one_offs() {
    local mark name
    # Their callers have lost the connection before the start.
    while IFS= read -r mark; do change rm -rf "${mark%/*}"; done < <(find "$ONE_OFF"-*/prepared -mmin +60 2>/dev/null)
    # A reboot has ended their commands. Docker's record of a container has its secrets.
    for name in $(one_off_containers); do
        if [ ! -d "${ONE_OFF%/*}/$name" ]; then attempt docker rm -fv "$name"; fi
    done
}

# Sets `unit` and `file` of the caller.
find_definition() { # CONTAINER|JOB
    right_environment
    unit=$(job_unit "$1") file=$ETC/compose.job@$1.yaml
    if [ -e "$UNITS/$unit" ] && [ -e "$file" ]; then return 0; fi
    unit=${UNIT_OF[$1]-}
    [ -n "$unit" ] || die "$1 is not installed on $NODE. \`rancher-gen status\` shows where it is"
    file=$(compose_file_of "$unit")
}

report_compose_file() { # CONTAINER|JOB
    local unit file
    find_definition "$1"
    report_string compose-file "$(<"$file")"
}

# Prints the secrets that a unit gives to Compose. A file can be edited by hand, so no shell reads it directly.
secrets_of_unit() { # UNIT
    local path name
    while IFS= read -r path; do
        if [ -e "$path" ]; then read_secrets "$path"; fi
    done < <(sed -n 's/^EnvironmentFile=-\?//p' "$UNITS/$1")
    [ -z "$SECRET_PROBLEMS" ] || die "the secrets cannot be read:"$'\n'"$SECRET_PROBLEMS"
    for name in "${!SECRET_LINES[@]}"; do printf '%s\n' "${SECRET_LINES[$name]}"; done
}

# A job gets its volumes, secret files and networks when it starts, and it may never have run.
provide_for_job() { # JOB FOLDER
    local script=$ETC/prepare.job@$1.sh network creation told
    if job_is_running "$1"; then return; fi
    if [ -e "$script" ]; then
        # shellcheck disable=SC2016 # the inner bash expands it
        change_quietly bash -c 'set -a; HOME=/root; . "$0"; exec bash "$1"' "$2/secrets.env" "$script" ||
            die "the job $1 cannot be prepared: $(without_secrets <<<"$told")"
    fi
    if [ -e "$ETC/guard.sh" ]; then change bash "$ETC/guard.sh" networks; fi
    while read -r network creation; do
        if docker_has network "$network"; then continue; fi
        change_quietly xargs env <<<"$creation" || die "the network $network cannot be created: $told"
    done < <(sed -n "s/^ExecStartPre=.*'docker network inspect [^']*' //p" "$UNITS/$(job_unit "$1")")
}

# Sets `image` and `id` of the caller. During an unfinished deployment, a tag can be of another build than its user.
find_one_off_image() { # CONTAINER|JOB UNIT
    image=$(one_off_values image) id=''
    if [ "$2" = "$(job_unit "$1")" ]; then
        id=$(borrowed_build "$1" "$image")
    elif ask_docker inspect --type=container -f '{{.Config.Image}} {{.Image}}' "$1"; then
        read -r image id <<<"$ANSWER"
    fi
    id=$(id_of_image "${id:-$image}") ||
        die "the image $image of $1 is not on $NODE. To bring it there: $(command_to_install_again)"
}

# Sets `volumes` of the caller to a list in YAML.
# A service that waits for a job lacks its new files. Docker would create folders in their place, and break the next installation.
find_one_off_volumes() { # CONTAINER|JOB
    local source entry entries=''
    while IFS=$TAB read -r source entry; do
        if [[ $source == "$ETC"/* || $source == "$STATE"/* ]] && [ ! -e "$source" ]; then
            say "  note: the container lacks $source, which $1 only gets when it starts"
        else
            entries+=${entries:+, }$entry
        fi
    done < <(one_off_values mount)
    volumes="[$entries]"
}

# What a command wrote to such data would be lost.
refuse_superseded_data() { # CONTAINER|JOB
    local source
    if has_line "$(unfinished_restores)" "$1"; then die "$1 gets no container, because its restore is unfinished. \`rancher-gen status\` shows the command that finishes it"; fi
    while IFS= read -r source; do
        if [ -n "$(state_of_copy "$source")" ] && ! is_claimed "$source"; then
            die "$1 gets no container, because $NODE does not have the newest data in $(place_of "$source"). \`rancher-gen status\` shows where $1 runs"
        fi
        # Its first file would make the folder count as the data.
        if is_lost "$source"; then die "$1 gets no container, because the data in $(place_of "$source") is gone or not mounted. \`rancher-gen status\` shows how to bring it back"; fi
    done < <(one_off_values writable)
}

warn_of_shared_data() { # CONTAINER
    local source sources=''
    while IFS= read -r source; do sources+="${sources:+ and }$(place_of "$source")"; done < <(one_off_values writable)
    if [ -n "$sources" ] && container_runs "$1"; then
        say "  note: $1 is running, and also writes to $sources. If it is a database, do not start a second server there"
    fi
}

fill_one_off() { # CONTAINER|JOB FOLDER UNIT
    local image id compose variables='' volumes secrets
    if [ "$3" = "$(job_unit "$1")" ]; then
        secrets=$(secrets_of_unit "$3") || exit 1
        write_private "$2/secrets.env" "$secrets"
        provide_for_job "$1" "$2"
    elif is_on_hold "$1"; then
        # The compose file can already be that of the next version.
        variables=$(print_from_docker inspect --type=container -f '{{json .Config.Env}}' "$1")
        variables=${variables//\$/\$\$}
    fi
    secrets=$(secrets_of_unit "$3") || exit 1
    write_private "$2/secrets.env" "$secrets"
    refuse_superseded_data "$1"
    find_one_off_image "$1" "$3"
    find_one_off_volumes "$1"
    write_private "$2/compose.yaml" "$(one_off_definition)"
    write_private "$2/override.yaml" "$(one_off_override "$id" "${variables:-$(one_off_values environment)}" "$volumes")"
    warn_of_shared_data "$1"

    compose=$(grep '^Exec' "$UNITS/$3" | grep -o '/[^ =]*docker[- ]compose' | head -n1)
    write_private "$2/run.sh" "$(declare -f watch_one_off run_one_off)" "run_one_off $2 '$compose' \"\$@\""
    id=${id#sha256:}
    report_string one-off-image "$image (${id:0:12})"
}

# Writes a script that runs one command. The caller starts it, because the input of this run is taken by its files.
prepare_one_off() { # CONTAINER|JOB
    local unit file folder
    if ! live || [ -n "$DRY" ]; then die "--one-off is for the running host, without --root and --dry-run"; fi
    has_one_off_definition || die "--one-off needs the definition that \`rancher-gen run\` brings"
    find_definition "$1"
    if docker_is_stopped || ! engine_answers; then die "Docker is stopped. To start it: systemctl start docker"; fi
    if is_held_back "$1"; then die "$1 gets no container: $(why_held_back "$1")"; fi
    remove_abandoned_one_offs

    # The name is also that of the project, which has no capital letters.
    folder=$ONE_OFF-$(od -An -N6 -tx1 /dev/urandom | tr -d ' ')
    change mkdir -m 700 "$folder" || cannot_write "$folder"
    write_private "$folder/prepared" "$1"
    # A failure must leave no secrets behind.
    UNFINISHED_ONE_OFF=$folder
    fill_one_off "$1" "$folder" "$unit"
    UNFINISHED_ONE_OFF=''
    report_string one-off-script "$folder/run.sh"
    say "$NODE: to run one command: bash $folder/run.sh terminal|pipe COMMAND..."
}
