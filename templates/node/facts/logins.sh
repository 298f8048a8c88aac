# --- logins with a password ------------------------------------------------------------------------------------------
# Owns the questions whether they can be turned off, and who depends on them.

SSHD_CONFIG=/etc/ssh/sshd_config SHADOW=/etc/shadow

can_restrict_logins() {
    [ -n "$ALLOWS_ONLY_KEYS" ] && ! has_confirmed_logins || return 1
    grep -qsiE '^[[:space:]]*Include[[:space:]]+(/etc/ssh/)?sshd_config\.d/\*\.conf' "$SSHD_CONFIG" || return 1
    has_unconfirmed_logins || sshd_accepts_passwords
}

has_authorized_key() { # USER
    local user=$1 uid home path paths=()
    IFS=: read -r _ _ uid _ _ home _ < <(getent passwd "$user")
    read -ra paths < <(sshd -T -C "$(connection_of "$user")" 2>/dev/null | sed -n 's/^authorizedkeysfile //p')
    for path in ${paths[@]+"${paths[@]}"}; do
        path=${path//%h/"$home"} path=${path//%u/"$user"} path=${path//%U/"$uid"}
        if [[ $path != /* ]]; then path=$home/$path; fi
        if [ -f "$path" ] && grep -qE '^[^#]*(ssh|ecdsa)-[a-z0-9]' "$path"; then return 0; fi
    done
    return 1
}

connection_of() { echo "user=$1,host=localhost,addr=127.0.0.1"; } # USER

# A `Match` block overrides both the drop-in and the options of `sshd`.
depends_on_password() { # USER
    local user=$1 connection
    connection=$(connection_of "$user")
    if [ "$user" = root ] && ! has_line "$(sshd -T -C "$connection" 2>/dev/null)" 'permitrootlogin yes'; then return 1; fi
    sshd_accepts_passwords -C "$connection" && ! sshd_accepts_passwords -C "$connection" "${ONLY_KEYS[@]/#/-o}" && ! has_authorized_key "$user"
}

report_logins() {
    local user password unit
    can_restrict_logins || return 0
    report restricts-logins true
    while IFS=: read -r user password _; do
        # The deployment proves the login of its own user, whose key can also come from a certificate or a command.
        if [[ -z $password || $password == [\!*]* || $user == "${SUDO_USER:-root}" ]]; then continue; fi
        if depends_on_password "$user"; then report_text password-users "$user"; fi
    done <"$SHADOW"
    # A directory need not list its users.
    for unit in sssd nslcd winbind; do
        if unit_is_active "$unit.service"; then report_text password-users "the users of $unit"; fi
    done
}
