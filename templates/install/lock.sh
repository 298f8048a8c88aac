# --- the lock of a deployment -------------------------------------------------------------------------------------
# Owns the file that tells which deployment may change this node.
# Shares: LOCK_HOLDER

# Its lines are the holder, the uptime at which it expires, and the holder's folder. A change of the clock does not affect it.
DEPLOYMENT=/run/rancher-gen-deployment

# Descriptor 7 makes reading and writing the lock one step.
read_lock() { # sets LOCK_HOLDER, LOCK_FOLDER and UPTIME; succeeds if the lock has not expired
    local expiry=0
    LOCK_HOLDER='' LOCK_FOLDER=''
    IFS=. read -r UPTIME _ </proc/uptime
    if [ -e "$DEPLOYMENT" ]; then { IFS= read -r LOCK_HOLDER && read -r expiry && read -r LOCK_FOLDER; } <"$DEPLOYMENT"; fi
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
    { printf '%s\n' "$HOLDER" "$((UPTIME + LEASE))" "$HERE" >"$DEPLOYMENT.new" && mv -f "$DEPLOYMENT.new" "$DEPLOYMENT"; } ||
        die "$DEPLOYMENT cannot be written"
    exec 7>&-
}

release_lock() {
    { exec 7>"$DEPLOYMENT.guard" && flock 7; } || die "$DEPLOYMENT.guard cannot be locked"
    read_lock
    if [ "$LOCK_HOLDER" = "$HOLDER" ]; then
        rm -f "$DEPLOYMENT"
        remove_holder_folder
    fi
    exec 7>&-
}

respect_lock() {
    case $ACTION/${HOLDER:+holder}/$DRY in
    unlock/*) ;;
    inspect/holder/* | status/holder/*) change_lock hold_lock take ;;
    */holder/*) change_lock hold_lock renew ;;
    */yes) if read_lock; then report_lock; fi ;;
    *) refuse_if_locked ;;
    esac
}
