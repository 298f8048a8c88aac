# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the warnings about it. They are slow and never urgent, so only `rancher-gen status` asks for them.
# Automatic updates make a pending restart an alert, because no person has seen the update.

check_upkeep() {
    local packages
    if [ -z "$WITH_RESULT" ] || [ -n "$HOLDER" ]; then return; fi
    check_passwords
    if has_unsynchronised_clock; then
        report_row problems upkeep clock "the clock is not synchronised, and certificates and backups depend on it. To see why, run there: timedatectl"
    fi
    mapfile -t packages < <(waiting_security_updates)
    if [ "${#packages[@]}" != 0 ]; then
        report_row problems upkeep updates \
            "packages with a security update: ${#packages[@]}, such as ${packages[0]}. To install them on one node after another: $(operator_command reboot "--upgrade --if-needed")"
    fi
    if ! has_automatic_updates; then check_replaced_files warn_of_restart; fi
}

# With Systems Manager, passwords are the administrator's choice, unless the whole internet can try them.
check_passwords() {
    local settings port place='' users ALLOWS_ONLY_KEYS
    command -v sshd >/dev/null || return 0
    ALLOWS_ONLY_KEYS=$(kept_setting ALLOWS_ONLY_KEYS)
    if ! settings=$(sshd_settings); then
        if [ -n "$ALLOWS_ONLY_KEYS" ]; then report_row problems upkeep passwords "$UNKNOWN_PASSWORDS"; fi
        return
    fi
    if port=$(public_port_of_sshd "$settings"); then place=" on port $port, which is open to the internet"; fi
    if [ -z "$ALLOWS_ONLY_KEYS$place" ]; then return; fi
    if sshd_admits "$settings"; then
        report_row problems upkeep passwords "$(describe_passwords "$place")"
        return
    fi
    users=$(users_with_exception "$settings" sshd_settings)
    if [ -n "$users" ]; then
        report_row problems upkeep passwords \
            "sshd accepts the password of ${users//$'\n'/, }$place, because of a \`Match\` block in $(files_with_passwords match)"
    fi
}

check_pending_restart() {
    local packages
    if [ -n "$HOLDER" ] || ! has_automatic_updates; then return; fi
    if update_needs_reboot; then
        alert_restart - 'an update needs a reboot' 'To reboot one node after another' --if-needed
    fi
    check_replaced_files alert_restart
    if ! packages=$(held_updates); then
        undecided restart held-updates
    elif [ -n "$packages" ]; then
        alert_restart held-updates "updates wait that can close security holes, and would restart services: ${packages//$'\n'/, }" \
            'To install them on one node after another' '--upgrade --if-needed'
    fi
}

check_replaced_files() { # FUNCTION that reports one
    local report_function=$1 name path
    while read -r name path; do
        "$report_function" "$name" "$name still runs the earlier $path, which an update has replaced" 'To use the new one' --if-needed
    done < <(replaced_files)
}

warn_of_restart() { report_row problems upkeep "$1" "$2. $3: $(operator_command reboot "$4")"; } # NAME PROBLEM PURPOSE OPTIONS

alert_restart() { broken_promise restart "$1" "$2" "$3" "$(operator_command reboot "$4")" repairs; } # NAME PROBLEM PURPOSE OPTIONS
