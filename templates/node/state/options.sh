# --- the options that wait for --confirm -----------------------------------------------------------------------------
# Owns their file.

OPTIONS=/run/rancher-gen-install.options
# The lines of that file.
STORED_OPTIONS='MODE FORCE ANY_HOST NEW_SECRETS JOB_OPTION SUCCEEDED KEPT START SNAPSHOT RESTORING LEFT ACCEPTED'

store_options() {
    local name values=()
    for name in $STORED_OPTIONS; do values+=("${!name}"); done
    write_file "$OPTIONS" "${values[@]}" # never empty
}

# --confirm goes on with the options of the run that loaded the firewall, unless it has its own.
recall_options() {
    local name value
    if [ ! -e "$OPTIONS" ]; then return; fi
    for name in $STORED_OPTIONS; do
        IFS= read -r value
        if [ -z "${!name}" ] || [ "$name" = ACCEPTED ]; then printf -v "$name" %s "${!name}$value"; fi
    done <"$OPTIONS"
    remove_file "$OPTIONS"
}
