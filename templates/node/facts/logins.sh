# --- logins with a password ------------------------------------------------------------------------------------------
# Owns the questions whether they can be turned off, and who depends on them.

SSHD_CONFIG=/etc/ssh/sshd_config
SHADOW=/etc/shadow

# A `Match` block overrides both the drop-in and the options of `sshd`.
sshd_settings_for() { # USER [OPTIONS]
    sshd -T -C "user=$1,host=localhost,addr=127.0.0.1" "${@:2}" 2>/dev/null
}

# A key with a forced command gives no shell. cloud-init writes one for root.
has_authorized_key() { # USER SETTINGS
    local user=$1 settings=$2 uid home path paths=()
    IFS=: read -r _ _ uid _ _ home _ < <(getent passwd "$user")
    read -ra paths < <(sed -n 's/^authorizedkeysfile //p' <<<"$settings")
    for path in ${paths[@]+"${paths[@]}"}; do
        path=${path//%h/"$home"} path=${path//%u/"$user"} path=${path//%U/"$uid"}
        if [[ $path != /* ]]; then path=$home/$path; fi
        if [ -f "$path" ] && grep -v 'command="' "$path" | grep -E '^[^#]*(ssh|ecdsa)-[a-z0-9]' >/dev/null; then return 0; fi
    done
    return 1
}

is_allowed_user() { # USER SETTINGS
    local user=$1 settings=$2 pattern patterns
    patterns=$(sed -n 's/^allowusers //p' <<<"$settings")
    while read -r pattern; do
        # shellcheck disable=SC2053 # it is a pattern
        if [[ -z $pattern || $user == ${pattern%@*} ]]; then return 0; fi
    done <<<"$patterns"
    return 1
}

depends_on_password() { # USER
    local user=$1 settings key=''
    settings=$(sshd_settings_for "$user")
    if [ "$user" = root ] && ! has_line "$settings" 'permitrootlogin yes'; then return 1; fi
    if has_authorized_key "$user" "$settings"; then key=publickey; fi
    is_allowed_user "$user" "$settings" && sshd_admits "$settings" "$key" &&
        ! sshd_admits "$(sshd_settings_for "$user" "${ONLY_KEYS[@]/#/-o}")" "$key"
}

report_password_users() {
    local user password unit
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

report_logins() {
    local settings
    if [ -z "$ALLOWS_ONLY_KEYS" ] || has_confirmed_logins || ! command -v sshd >/dev/null; then return; fi
    if ! settings=$(sshd -T 2>/dev/null); then
        say "  note: it is unknown whether sshd accepts passwords. To see why, run there: sshd -T"
    elif ! has_unconfirmed_logins && ! sshd_admits "$settings"; then
        return
    elif grep -qsiE '^[[:space:]]*Include[[:space:]]+(/etc/ssh/)?sshd_config\.d/\*\.conf' "$SSHD_CONFIG"; then
        report restricts-logins true
        report_password_users
    else
        say "  note: sshd keeps its passwords. To let \`deploy\` turn them off, begin $SSHD_CONFIG with: Include /etc/ssh/sshd_config.d/*.conf"
    fi
}
