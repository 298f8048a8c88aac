# --- install.sh --logins ---------------------------------------------------------------------------------------------
# Owns the order in which sshd is restricted to keys. Only a deployment does that, because it can prove a new login.

LOGINS_TIMER=rancher-gen-logins

# Debian names it ssh, and has sshd as an alias only while that is enabled.
sshd_unit() { if [ "$(property ssh.service LoadState)" = loaded ]; then echo ssh.service; else echo sshd.service; fi; }

reload_sshd() {
    run systemctl try-reload-or-restart "$(sshd_unit)"
    # The signal returns at once. sshd then starts anew, and refuses connections for a moment.
    sleep 2
}

stop_return_of_passwords() {
    change systemctl stop "$LOGINS_TIMER.timer" 2>/dev/null
    reset_failed_units "$LOGINS_TIMER.service"
}

restrict_logins() {
    stop_return_of_passwords
    schedule_return_of_passwords "$LOGINS_TIMER" "$(sshd_unit)"
    write_unconfirmed_logins
    # sshd would end at a reload with wrong settings.
    run sshd -t
    reload_sshd
}

confirm_logins() {
    stop_return_of_passwords
    has_unconfirmed_logins || die "too late: sshd has its earlier settings again"
    write_confirmed_logins
    if sshd_accepts_passwords; then
        say "  note: sshd still accepts passwords, because a line before the \`Include\` in $SSHD_CONFIG allows them. Remove it, and reload sshd"
    fi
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
    case $work in
    restrict) restrict_logins ;;
    confirm) confirm_logins ;;
    revert) revert_logins ;;
    *) usage ;;
    esac
}
