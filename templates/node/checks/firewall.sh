# --- the firewall, and the rules of Docker ---------------------------------------------------------------------------
# Owns their checks.

check_firewall() {
    local line fault='' has_bans='' repaired unbanned now
    if [ ! -e "$FIREWALL" ]; then return; fi
    while IFS= read -r line; do
        case $line in
        IPv?': loaded') ;;
        IPv?': loaded, with added rules that open nothing') has_bans=yes ;;
        IPv?': not loaded') fault='the firewall is not loaded' ;;
        IPv?:*) : "${fault:=another program has changed the firewall}" ;;
        *' is new and not covered'*) : "${fault:=the firewall does not cover the new interface ${line%% *}}" ;;
        'the networks of the services are not connected'*)
            broken_promise firewall routes "the rules that connect the services' networks are gone. Their containers cannot reach each other" \
                'To add them, run there' "$FIREWALL repair" repairs
            ;;
        *' is allowed until the next deployment')
            report_row problems gap "${line%% *}" \
                "${line%% *} can reach all ports, because of \`firewall.sh allow\`. If it needs access, add it to the topology file. To end the exception: $(command_to_install_again)"
            ;;
        # The installed rules are loaded, or the earlier ones. The user has seen the deployment fail.
        *) report_row problems gap update "a change of the firewall is unfinished. To finish it: $(command_to_install_again)" ;;
        esac
    done < <(bash "$FIREWALL" status 2>/dev/null)
    if [ -n "$fault" ]; then
        broken_promise firewall - "$fault. Strangers can reach ports that the topology closes" 'To load it' "$(command_to_install_again)" repairs
    fi
    printf -v now '%(%s)T' -1
    if unbanned=$(time_of_ban_removal) && [ "$((now - unbanned))" -lt "$WARNING_SECONDS" ]; then has_bans=yes; fi
    # No port was open, so this is no alert. But the author of a ban has to learn that it does not last.
    if [ -n "$has_bans" ]; then
        report_row problems gap bans \
            "rules were added to the chains RANCHER-GEN*, and the guard removes such rules. They opened no port. To ban an address, run there: iptables -t mangle -I PREROUTING -s ADDRESS -j DROP"
    fi
    if repaired=$(time_of_firewall_repair); then
        past_event "$((now - repaired))" gap firewall \
            "the firewall was gone or changed, and was loaded again at $(date -ud "@$repaired" '+%F %R') UTC. Until then, strangers could reach closed ports" \
            'To find the program that did it, run there' "journalctl --since=@$((repaired - 30)) --until=@$((repaired + 1))" looks
    fi
}

# Only a start of Docker writes its chains, and that restarts the containers. So nothing here repairs them.
check_docker_rules() {
    has_engine || return 0
    has_docker_rules
    case $? in
    0) return ;;
    2) undecided docker - && return ;;
    esac
    docker_uses_iptables || return 0
    broken_promise docker - "the iptables rules of Docker are gone. Containers can fail to connect out, to get their clients, and to start" \
        'To write them again, which restarts the containers, run there' 'systemctl restart docker' repairs
}
