# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the warnings about it. They are slow and never urgent, so only `rancher-gen status` asks for them.
# Automatic updates make a pending restart an alert, because no person has seen the update.

check_upkeep() {
    local port packages
    if [ -z "$WITH_RESULT" ] || [ -n "$HOLDER" ]; then return; fi
    if port=$(public_port_with_passwords); then
        report_row problems upkeep passwords \
            "sshd accepts passwords on port $port, which is open to the internet. Check that your key works, write \`PasswordAuthentication no\` and \`KbdInteractiveAuthentication no\` as the first lines of /etc/ssh/sshd_config, and reload sshd"
    fi
    if has_unsynchronised_clock; then
        report_row problems upkeep clock "the clock is not synchronised, and certificates and backups depend on it. To see why, run there: timedatectl"
    fi
    mapfile -t packages < <(waiting_security_updates)
    if [ "${#packages[@]}" != 0 ]; then
        report_row problems upkeep updates \
            "packages with a security update: ${#packages[@]}, such as ${packages[0]% *}. To install them on one node after another: $(operator_command reboot "--upgrade --if-needed")"
    fi
    if ! has_automatic_updates; then check_replaced_files warn_of_restart; fi
}

check_pending_restart() {
    local packages
    if [ -n "$HOLDER" ] || ! has_automatic_updates; then return; fi
    if update_needs_reboot; then
        alert_restart - 'an update needs a reboot' 'To reboot one node after another' --if-needed
    fi
    check_replaced_files alert_restart
    if ! packages=$(held_security_updates); then
        undecided restart held-updates
    elif [ -n "$packages" ]; then
        alert_restart held-updates "security updates wait that would restart services: ${packages//$'\n'/, }" \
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
