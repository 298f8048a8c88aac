# --- the copy of `restore --beside` -----------------------------------------------------------------------------------------
# It is a scratch copy with other names and its own working folder, so backups, checks and restores go on beside it.
# That folder has this program and the settings, so the copy can still be removed after the service has left the node.

use_names_of_copy() { TWIN=rancher-gen-copy SUFFIX=.rancher-gen-copy IS_KEPT=yes WORK=$WORK/copy; }

start_copy() { # ID
    local line program=$WORK/backup.sh folder
    can_prove || die "the product of $SERVICE has no script \`start-scratch\`, so no copy can run beside it. \`restore --fetch\` gets the dump"
    line=$(list_backups | backup_with_id "$1") || die "$REPOSITORY lists no backup $1"
    exec 4>&2
    trap 'end_guarded; (remove_copy); explain_doubt backup.sh 2>&4; exit 1' EXIT
    trap 'exit 1' HUP INT PIPE TERM
    { install -d -m 700 "$WORK" && install -D -t "$WORK/backups/$SERVICE" "$HERE/backups/$SERVICE/backup.conf" && install "$0" "$program"; } ||
        die "$WORK cannot be written"
    build_scratch "$line" 50
    trap - EXIT
    if [ "$(kind_of_backup)" = copy ]; then
        for folder in "${FOLDERS[@]}"; do echo "note: the copy of $folder is in $(scratch_of "$folder")"; done # never empty
    else
        echo "note: to read the copy, run there: $program read-copy $SERVICE"
    fi
    echo "note: to remove it, run there: $program remove-copy $SERVICE"
}

read_copy() { # ARGUMENTS of the client
    [ -e "$WORK/scratch" ] || die "$SERVICE has no copy on this node. \`rancher-gen restore --beside\` starts one"
    [ "$(kind_of_backup)" = dump ] || die "the copy has only files, in $(scratch_of "${FOLDERS[0]}")"
    if [ "$METHOD" = in-place ]; then
        SCRATCH_FOLDER=$(scratch_of "${FOLDERS[0]}")
        on_server ready >/dev/null 2>&1 </dev/null || die "the copy has stopped, as after a reboot. \`rancher-gen restore --beside\` starts a new one"
    else
        CONTAINER=$TWIN.$SERVICE SCRATCH=yes
        is_running || start_scratch
    fi
    if [[ -t 0 && -t 1 ]]; then HAS_TERMINAL=yes; fi
    # In a function, the setup cannot replace the arguments.
    SCRIPTS[setup]="set_up() { :; ${SCRIPTS[setup]}"$'\n}; set_up'
    # shellcheck disable=SC2016 # the other shell expands it
    SCRIPTS[client]=${SCRIPTS[client]:-'exec "${@:-sh}"'}
    on_server client "$@"
}

remove_copy() {
    remove_scratch
    rm -rf "$WORK"
}
