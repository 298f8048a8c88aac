# --- the lock of a deployment -------------------------------------------------------------------------------------
# Owns the file that tells which deployment may change this node.

# Its lines are the holder, the uptime at which it expires, the holder's folder, and `planning` until the steps begin.
# A change of the clock does not affect it.
DEPLOYMENT=/run/rancher-gen-deployment

# Descriptor 7 makes reading and writing the lock one step.
read_lock() { # sets LOCK_HOLDER, LOCK_FOLDER, LOCK_STATE and UPTIME; succeeds if the lock has not expired
    local expiry=0
    LOCK_HOLDER='' LOCK_FOLDER='' LOCK_STATE=''
    IFS=. read -r UPTIME _ </proc/uptime
    if [ -e "$DEPLOYMENT" ]; then { IFS= read -r LOCK_HOLDER && read -r expiry && read -r LOCK_FOLDER && read -r LOCK_STATE; } <"$DEPLOYMENT"; fi
    LOCK_SECONDS=$((expiry - UPTIME))
    [ "$LOCK_SECONDS" -gt 0 ]
}

report_lock() { report lock "{\"holder\":$(json "$LOCK_HOLDER"),\"seconds\":$LOCK_SECONDS}"; }

refuse_if_locked() {
    if ! read_lock || [ "$LOCK_HOLDER" = "$HOLDER" ]; then return; fi
    report_lock
    die "a deployment by $LOCK_HOLDER holds the lock of this node, and nothing was changed. Wait until it has ended. If it was interrupted, the lock expires in $LOCK_SECONDS s"
}

# `rancher-gen deploy` keeps its files and the new secrets in a folder that has the lock's name and a suffix.
remove_holder_folder() {
    if [[ $LOCK_FOLDER == "$DEPLOYMENT".*/nodes/* ]]; then rm -rf "${LOCK_FOLDER%/nodes/*}"; fi
}

# Only the first call takes the lock. If another deployment had it meanwhile, the holder's plan is out of date.
hold_lock() { # take|renew
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    refuse_if_locked
    if [ "$LOCK_HOLDER" != "$HOLDER" ]; then
        [ "$1" = take ] || die "this deployment has lost the lock of this node. Run it again"
        if is_rebooting; then die "this node is about to reboot. Run this again when it is back"; fi
        remove_holder_folder
    fi
    if [[ $1 == take || -n $IS_PLANNING ]]; then write_lock planning; else write_lock changing; fi
    exec 7>&-
}

# An interrupted command releases no lock, and would leave the secrets of another environment here.
# The lock can also lapse for a while during the survey, when a package is installed.
forget_other_storage() {
    trap '' HUP
    while { read_lock || [ "$LOCK_SECONDS" -gt -240 ]; } && [ "$LOCK_HOLDER" = "$HOLDER" ]; do sleep 5; done
    rm -f "${HERE%/nodes/*}/other-storage.env"
}

write_lock() { # STATE
    { printf '%s\n' "$HOLDER" "$((UPTIME + LEASE))" "$HERE" "$1" >"$DEPLOYMENT.new" && mv -f "$DEPLOYMENT.new" "$DEPLOYMENT"; } ||
        die "$DEPLOYMENT cannot be written"
}

overwrite_lock() {
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    read_lock
    write_lock planning
    exec 7>&-
}

# The former holder can be in the middle of a step, which needs its files. Afterwards a script refuses each of its calls,
# also when this deployment has ended.
take_lock_over() {
    local folder reply
    read_lock
    folder=$LOCK_FOLDER
    overwrite_lock
    exec 8>>"$LOCK" || exit 1
    flock -n 8 || announce_other_run
    until flock --timeout 10 8; do overwrite_lock; done
    if [[ $folder != "$DEPLOYMENT".*/nodes/* || $folder == "$HERE" ]]; then return; fi
    reply="result {\"lock\":{\"holder\":$(json "$HOLDER"),\"seconds\":0}}"
    rm -rf "${folder%/nodes/*}" && mkdir -p "$folder" &&
        printf 'echo %q >&2; echo %q; exit 1\n' "$HOLDER has taken the lock over, so this deployment changes nothing more" "$reply" >"$folder/install.sh"
}

release_lock() {
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    read_lock
    if [ "$LOCK_HOLDER" = "$HOLDER" ]; then
        if [ -e "$HERE.switches" ] && compgen -G "$ETC/processes/*/members/switch" >/dev/null; then : >"$LAST_SWITCH"; fi
        rm -f "$DEPLOYMENT"
        remove_holder_folder
    fi
    exec 7>&-
}

# The time of this file tells a planned switch from a failover.
LAST_SWITCH=$STATE/last-switch

expect_switch() { change_lock create_file 022 "$HERE.switches"; }

time_of_last_switch() { stat -c %Y "$LAST_SWITCH" 2>/dev/null || echo 0; }

respect_lock() {
    case $ACTION/${HOLDER:+holder}/$DRY in
    unlock/* | take-lock/*) ;;
    inspect/holder/* | status/holder/*)
        change_lock hold_lock take
        if [ -e "${HERE%/nodes/*}/other-storage.env" ]; then change_lock forget_other_storage </dev/null >/dev/null 2>&1 4>&- 5>&- & fi
        ;;
    */holder/*) change_lock hold_lock renew ;;
    */yes) if read_lock; then report_lock; fi ;;
    # A timer could start the job too.
    run/*) { read_lock && [ "$LOCK_STATE" = planning ]; } || refuse_if_locked ;;
    *) refuse_if_locked ;;
    esac
}

unlock() { change_lock release_lock; }

take_lock() { if [ -n "$HOLDER" ]; then change_lock take_lock_over; else usage; fi; }
