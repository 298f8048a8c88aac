# --- the drop-in for sshd --------------------------------------------------------------------------------------------
# Owns its two forms. Until the confirmation, it only includes a file in /run, so that a reboot brings the passwords back too.

# sshd takes the first value of each setting, and cloud-init writes 50-cloud-init.conf. Source: sshd_config(5).
SSHD_DROP_IN=/etc/ssh/sshd_config.d/00-rancher-gen.conf
UNCONFIRMED_LOGINS=/run/rancher-gen-logins/sshd.conf
# Before OpenSSH 8.7, the last two are separate settings.
ONLY_KEYS=('PasswordAuthentication no' 'KbdInteractiveAuthentication no' 'ChallengeResponseAuthentication no')

has_confirmed_logins() { file_has_line "$SSHD_DROP_IN" "${ONLY_KEYS[0]}"; }

has_unconfirmed_logins() { [ -e "$UNCONFIRMED_LOGINS" ]; }

write_unconfirmed_logins() {
    write_file "$UNCONFIRMED_LOGINS" "${ONLY_KEYS[@]}" # never empty
    # With SELinux, sshd cannot read a file with the label of /run, and would end.
    if [ -e /sys/fs/selinux/enforce ]; then run chcon -R --reference=/etc/ssh/sshd_config "${UNCONFIRMED_LOGINS%/*}"; fi
    write_file "$SSHD_DROP_IN" "Include ${UNCONFIRMED_LOGINS%/*}/*.conf"
}

write_confirmed_logins() {
    write_file "$SSHD_DROP_IN" '# Written by rancher-gen deploy, after a login with a key. It stays after an uninstall.' "${ONLY_KEYS[@]}" # never empty
    remove_file "$UNCONFIRMED_LOGINS"
}

forget_unconfirmed_logins() {
    if ! has_confirmed_logins; then remove_for_good "$SSHD_DROP_IN"; fi
    remove_file "$UNCONFIRMED_LOGINS"
}

# A unit of its own outlasts the connection.
# shellcheck disable=SC2016 # the inner shell expands it
schedule_return_of_passwords() { # NAME of the timer; COMMAND... that reloads sshd
    local timer=$1
    run systemd-run --unit="$timer" --on-active="$WAY_BACK" --timer-property=AccuracySec=1s \
        /bin/sh -c 'unlink "$0" && exec "$@"' "$UNCONFIRMED_LOGINS" "${@:2}"
}
