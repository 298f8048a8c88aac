# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the warnings about it. They are slow and never urgent, so only `rancher-gen status` asks for them.

check_upkeep() {
    local port packages name path
    if [ -z "$WITH_RESULT" ] || [ -n "$HOLDER" ]; then return; fi
    if port=$(public_port_with_passwords); then
        report_row problems upkeep passwords \
            "sshd accepts passwords on port $port, which is open to the internet. Check that your key works, write \`PasswordAuthentication no\` and \`KbdInteractiveAuthentication no\` into /etc/ssh/sshd_config.d/00-keys.conf, and reload sshd"
    fi
    if has_unsynchronised_clock; then
        report_row problems upkeep clock "the clock is not synchronised, and certificates and backups depend on it. To see why, run there: timedatectl"
    fi
    mapfile -t packages < <(waiting_security_updates)
    if [ "${#packages[@]}" != 0 ]; then
        report_row problems upkeep updates \
            "packages with a security update: ${#packages[@]}, such as ${packages[0]}. To install them on one node after another: $(operator_command reboot "--upgrade --if-needed")"
    fi
    for name in $INSTALLED_PROCESSES; do
        if path=$(replaced_file_of "$name"); then
            report_row problems upkeep "$name" "$name still runs the earlier $path, which an update has replaced. To use the new one: $(operator_command reboot --if-needed)"
        fi
    done
}
