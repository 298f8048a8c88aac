# --- the switch of HAProxy between the two ports of a site -----------------------------------------------------------
# Owns the hints that save HAProxy the wait for its next health checks.
#
# The node of a container decides which port accepts connections, and the checks of every proxy find that out. So a proxy
# has no state that a reload, a reboot or a missed release could spoil.

# Returns when no process of HAProxy needs the old ports any more.
follow_switches() { # ADDRESS:OLD-PORT:NEW-PORT of each target
    local switch
    if [ ! -S "$HAPROXY_SOCKET" ]; then return; fi
    for switch; do
        accepts_connections "${switch%%:*}" "${switch##*:}" ||
            die "the proxy on $NODE cannot reach the new version at ${switch%%:*}, port ${switch##*:}, so the old one goes on serving. If another firewall is between these nodes, let it allow that port, or write \`update: stop-first\`"
    done
    hint_proxy "$@"
    case $? in
    1) if unit_is_active haproxy.service; then die "HAProxy does not answer at $HAPROXY_SOCKET, so the old version goes on serving"; fi ;;
    2) die "the running HAProxy lacks the second port of a site, so the old version goes on serving. To load its files, run on $NODE: systemctl reload haproxy" ;;
    *) outlast_old_proxies "$@" ;;
    esac
}

hint_proxy() { [ ! -S "$HAPROXY_SOCKET" ] || change switch_servers "$@"; } # SWITCHES

# A process from before a reload runs no checks, and would send the next request of an idle client to a port that is gone.
outlast_old_proxies() { # SWITCHES
    if [ ! -S "$HAPROXY_SOCKET" ] || ! has_old_processes 5; then return 0; fi
    waiting_for 'the connections from before the last reload of the proxy to end' '' poll_old_proxies
    hint_proxy "$@"
}
