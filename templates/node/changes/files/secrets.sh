# --- secrets of services ---------------------------------------------------------------------------------------------
# Owns the check that they have values, and the files of host processes that contain some.

# An empty value would become an empty password.
secrets_are_there() {
    local row name missing=()
    for row in ${SECRETS[@]+"${SECRETS[@]}"}; do
        name=${row#* }
        # Host processes belong to no stack.
        if [ "${row%% *}" != - ] && ! has_line "$NEEDED_STACKS" "${row%% *}"; then continue; fi
        if [ -z "${SECRET_VALUES[$name]-}" ]; then missing+=("$name") && report_text missing-secrets "$name"; fi
    done
    if [ -z "${missing[*]-}" ]; then return; fi
    echo "install.sh: $KIND of this node need secrets that have no value in $SECRETS_FILE:" >&2
    printf '  %s\n' "${missing[@]}" | sort -u >&2 # never empty
    if [ ! -e "$SECRETS_FILE" ]; then
        echo "to create the file: install -D -m 600 $HERE/secrets.env.example $SECRETS_FILE" >&2
    fi
    die "nothing was changed. Write each there as NAME=VALUE, or pass a file with the values: rancher-gen deploy --secrets FILE, or ansible-playbook -e @FILE. Then run this again"
}

fill_process_files() {
    local name path
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" template
        if [ -z "$PROCESS_SETTING" ]; then continue; fi
        while IFS= read -r path; do
            provide_filled_files
            insert_secrets <"$HERE/processes/$name/files$path"
            { mkdir -p "$FILLED_FILES${path%/*}" && printf %s "$FILLED" >"$FILLED_FILES$path"; } || die "$FILLED_FILES cannot be written"
        done <<<"$PROCESS_SETTING"
    done
}
