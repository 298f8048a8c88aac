# --- install.sh --logins ---------------------------------------------------------------------------------------------
# Owns the order in which sshd is restricted to keys. Only a deployment or the playbook does that, because they can prove a new login.

LOGINS_TIMER=rancher-gen-logins

# Sets RELOAD_OF_SSHD to a command. It also starts an sshd that has ended, unless a socket does that.
find_reload_of_sshd() {
    local unit=sshd.service verb=try-reload-or-restart
    # Debian has sshd only as an alias, and only while the unit is enabled.
    if [ "$(property ssh.service LoadState)" = loaded ]; then unit=ssh.service; fi
    if unit_is_active "${unit%.*}.socket"; then
        # At a reload, Debian's sshd cannot take the socket's port again, and ends. Sessions outlive a restart.
        verb=try-restart
    elif unit_is_enabled "$unit"; then
        verb=reload-or-restart
    fi
    RELOAD_OF_SSHD=(systemctl "$verb" "$unit")
}

reload_sshd() {
    run "${RELOAD_OF_SSHD[@]}" # never empty
    # The signal returns at once. sshd then starts anew, and refuses connections for a moment.
    sleep 2
}

stop_return_of_passwords() {
    change systemctl stop "$LOGINS_TIMER.timer" 2>/dev/null
    reset_failed_units "$LOGINS_TIMER.service"
}

restrict_logins() {
    stop_return_of_passwords
    schedule_return_of_passwords "$LOGINS_TIMER" "${RELOAD_OF_SSHD[@]}" # never empty
    write_unconfirmed_logins
    # sshd would end at a reload with wrong settings.
    run sshd -t
    reload_sshd
}

confirm_logins() {
    # This comes first, so that the timer still ends a change that is of no use.
    sshd_accepts_passwords
    case $? in
    0) if has_unconfirmed_logins; then die "$(describe_passwords '')"; fi ;;
    2) die "$UNKNOWN_PASSWORDS" ;;
    esac
    stop_return_of_passwords
    has_unconfirmed_logins || die "too late: sshd has its earlier settings again"
    write_confirmed_logins
}

revert_logins() {
    forget_unconfirmed_logins
    if sshd -t 2>/dev/null; then reload_sshd; fi
    stop_return_of_passwords
}

logins_action() { # WORK
    local work=$1
    if ! live || [ -n "$DRY" ]; then die "--logins is for the running host, without --root and --dry-run"; fi
    right_host
    find_reload_of_sshd
    case $work in
    restrict) restrict_logins ;;
    confirm) confirm_logins ;;
    revert) revert_logins ;;
    *) usage ;;
    esac
}
