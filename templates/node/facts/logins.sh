# --- logins with a password ------------------------------------------------------------------------------------------
# Owns the questions whether they can be turned off, who depends on them, and who keeps them.

SHADOW=/etc/shadow
PAM_SETTINGS=/etc/pam.d
# These modules ask for nothing but the password in /etc/shadow. `report_password_users` names the users of a directory.
PLAIN_PAM_MODULES='pam_(unix|deny|permit|env|cap|faildelay|faillock|tally2?|nologin|sepermit|succeed_if|localuser|usertype|sss|ldap|winbind)\.so'

has_password() { # USER SETTINGS
    local hash
    hash=$(awk -F: -v user="$1" '$1 == user { print $2 }' "$SHADOW")
    if [ -n "$hash" ]; then [[ $hash != [\!*]* ]]; else has_line "$2" 'permitemptypasswords yes'; fi
}

# Accounts of programs have low numbers, or no shell.
is_person() { # USER
    local uid shell
    IFS=: read -r _ _ uid _ _ _ shell < <(getent passwd "$1")
    [[ $uid -ge 1000 && ! $shell =~ /(nologin|false)$ ]]
}

# For example a one-time code, with which a user needs neither a password nor a key.
pam_asks_for_more() {
    grep -hsE '^[[:space:]]*-?auth[[:space:]].*\.so' "$PAM_SETTINGS"/{sshd,common-auth,password-auth} | grep -qvE "$PLAIN_PAM_MODULES"
}

is_allowed_user() { # USER SETTINGS
    local user=$1 settings=$2 pattern patterns
    # The other values allow root at most a key.
    if [[ $user == root && $(sshd_values "$settings" permitrootlogin) =~ ^(no|.*-.*)$ ]]; then return 1; fi
    patterns=$(sshd_values "$settings" allowusers)
    while read -r pattern; do
        # shellcheck disable=SC2053 # it is a pattern
        if [[ -z $pattern || $user == ${pattern%@*} ]]; then return 0; fi
    done <<<"$patterns"
    return 1
}

# Prints why the drop-in can lock a user out, and fails if it cannot. A `Match` block overrides the drop-in.
why_locked_out() { # USER CONNECTION
    local user=$1 before after key_problem=''
    if ! before=$(sshd_settings -C "user=$user,$2") || ! after=$(restricted_sshd_settings -C "user=$user,$2"); then
        echo "the settings of $user are unknown, because this fails: sshd -T -C user=$user,$2"
        return
    fi
    is_allowed_user "$user" "$before" || return 1
    # The deployment proves the key of its own user, which can also come from a certificate or a command.
    if [ "$user" != "${SUDO_USER:-root}" ]; then key_problem=$(why_no_key_works "$user" "$before"); fi
    if [ -n "$key_problem" ] && sshd_admits "$before" && ! sshd_admits "$after"; then
        if has_password "$user" "$before" || { is_person "$user" && pam_asks_for_more; }; then echo "$key_problem" && return; fi
    fi
    if ! sshd_admits "$before" publickey || sshd_admits "$after" publickey; then return 1; fi
    # PAM can ask for the second factor of a user who has no password.
    if [[ -z $key_problem || -n $(key_files_of "$user" "$before") ]] || { is_person "$user" && has_other_source_of_keys "$before"; }; then
        echo "$user needs a second factor, because of \`AuthenticationMethods $(sshd_values "$before" authenticationmethods)\`"
        return
    fi
    return 1
}

report_password_users() { # SETTINGS
    local connections connection user reason unit
    connections=$(sample_connections "$1")
    while IFS=: read -r user _; do
        for connection in $connections; do
            reason=$(why_locked_out "$user" "$connection") || continue
            report_text password-users "$user"
            report_text lockout-reasons "$reason"
            break
        done
    done <"$SHADOW"
    # A directory need not list its users.
    for unit in sssd nslcd winbind; do
        if unit_is_active "$unit.service"; then report_text password-users "the users of $unit"; fi
    done
}

# Prints the users whom a `Match` block lets in with only a password.
users_with_exception() { # SETTINGS; the FUNCTION that prints those of a connection
    local settings_function=$2 connections connection user settings
    if [ -z "$(files_with_passwords match)" ]; then return; fi
    connections=$(sample_connections "$1")
    while IFS=: read -r user _; do
        has_password "$user" "$1" || continue
        for connection in $connections; do
            settings=$("$settings_function" -C "user=$user,$connection") || continue
            if is_allowed_user "$user" "$settings" && sshd_admits "$settings"; then echo "$user" && break; fi
        done
    done <"$SHADOW"
}

can_restrict_logins() {
    local settings
    ! has_confirmed_logins && sshd_includes_drop_in && settings=$(restricted_sshd_settings) && ! sshd_admits "$settings"
}

# Prints a sentence with the file that allows passwords, and one with the remedy.
describe_passwords() { # PLACE, such as " on port 22"
    local files
    files=$(files_with_passwords global)
    printf 'sshd accepts passwords%s, because %s. ' "$1" "${files:+of }${files:-$SSHD_CONFIG does not turn them off}"
    if [ -n "$ALLOWS_ONLY_KEYS" ] && can_restrict_logins; then
        echo "To turn them off: $(operator_command deploy)"
    elif [ -z "$ALLOWS_ONLY_KEYS" ]; then
        echo "Check that your key works, write \`PasswordAuthentication no\` and \`KbdInteractiveAuthentication no\` as the first lines of $SSHD_CONFIG, and reload sshd"
    elif sshd_includes_drop_in; then
        echo "sshd reads that before ${SSHD_DROP_IN##*/}. Remove \`PasswordAuthentication\` and \`KbdInteractiveAuthentication\` there, reload sshd, and deploy"
    else
        echo "To let \`deploy\` turn them off, begin $SSHD_CONFIG with: Include ${SSHD_DROP_IN%/*}/*.conf"
    fi
}

UNKNOWN_PASSWORDS='it is unknown whether sshd accepts passwords. To see why, run there: sshd -T'

report_logins() {
    local settings user
    if [ -z "$ALLOWS_ONLY_KEYS" ] || ! command -v sshd >/dev/null; then return; fi
    if ! settings=$(sshd_settings); then
        say "  note: $UNKNOWN_PASSWORDS"
    elif ! has_unconfirmed_logins && ! sshd_admits "$settings"; then
        return
    elif can_restrict_logins; then
        report restricts-logins true
        report_password_users "$settings"
        for user in $(users_with_exception "$settings" restricted_sshd_settings); do report_text kept-passwords "$user"; done
    else
        say "  note: $(describe_passwords '')"
    fi
}
