# --- the firewall ----------------------------------------------------------------------------------------------------
# Owns the calls of firewall.sh that load it.

# Succeeds if rules have to be loaded: they are new, or an interrupted run did not come so far.
firewall_changes() {
    if [ -z "$WAY_BACK" ] && waits_for_confirmation; then return 0; fi
    if ! live || [ ! -e "$HERE/iptables/firewall.sh" ]; then return 1; fi
    if [ -n "$NEW_RULES" ] || ! bash "$FIREWALL" status >/dev/null 2>&1; then return 0; fi
    has_unloaded_rules
}

# The plan of a deployment shows these notes.
tell_allowed_addresses() {
    local line
    if [ ! -e "$FIREWALL" ]; then return; fi
    while IFS= read -r line; do
        if [[ $line != *' is allowed until the next deployment' ]]; then continue; fi
        say "  note: this ends \`firewall.sh allow ${line%% *}\`. That address keeps only the access that the topology gives it"
    done < <(bash "$FIREWALL" status 2>/dev/null)
}

load_firewall() {
    local words=() told
    tell_allowed_addresses
    if [ -n "$WAY_BACK" ]; then words=(--way-back "$WAY_BACK"); fi
    progress load-firewall
    say "  firewall.sh load ${words[*]-}"
    # Its message about the confirmation would leave out the containers.
    told=$(change bash "$FIREWALL" load ${words[@]+"${words[@]}"} 2>&1) || die "the firewall could not be loaded: $told"
    mark_rules_loaded
}

remind() { # [SECONDS]: until the old rules come back
    store_options
    report next '"confirm"'
    report changed true
    say "$NODE: the firewall is loaded, and nothing else has changed yet. Confirm from a new connection${1:+ within $1 s}: $HERE/install.sh --confirm"
}

# Under the installed rules, a job or a stand-in would lack its new connections and names. A deployment has opened them already.
open_for_new_containers() {
    if [ -z "$HOLDER$DRY" ] && [ -n "$NEW_RULES" ] && [ -e "$HERE/iptables/traffic.list" ]; then run bash "$HERE/iptables/firewall.sh" open; fi
}

# The name of a site leads to its present container.
follow_sites() { if has_container_names; then change bash "$ETC/iptables/traffic.sh" follow; fi; }

# A container that waits for a job still uses the names of the earlier version.
prune_names() { if [ -z "$STILL$HELD" ] && has_container_names; then change bash "$ETC/iptables/traffic.sh" prune; fi; }

# The new rules are loaded before the containers are replaced, so they block what only the old ones still try.
# A container that goes on trying is recorded again.
forget_former_connections() {
    local former=$KEPT_TRAFFIC_LIST
    if ! has_container_names || [ ! -e "$former" ] || cmp -s "$former" "$ETC/iptables/traffic.list"; then return; fi
    change bash "$ETC/iptables/traffic.sh" forget "$former"
}

# The default is for new nodes. On a running one, it would replace each container, and block connections that are not declared yet.
refuse_assumed_container_firewall() {
    if [ -z "$ASSUMES_CONTAINER_FIREWALL" ] || ! live; then return; fi
    if [ "$CONTAINER_FIREWALL_MODE" = off ]; then
        if [ -z "${CONTAINERS[*]-}" ] || [ ! -e "$ETC/iptables/traffic.list" ]; then return; fi
        die "the containers here would lose their firewall, because a pool has a Docker before 20.10. Nothing was changed. Update that \`engine\`, or write at the top of the topology file: container-firewall: off"
    fi
    if [ ! -e "$HERE/iptables/traffic.list" ] || [ -e "$ETC/iptables/traffic.list" ]; then return; fi
    # A node can have had only containers that no firewall confines, such as those in the host's network.
    case $(kept_setting CONTAINER_FIREWALL_MODE | tr -d "'") in enforce | report) return ;; esac
    if [ -z "$INSTALLED_CONTAINERS" ] && ! takes_over_now; then return; fi
    die "the containers here run without a firewall, and the topology file names no mode. Nothing was changed. Write one of these at its top:
  container-firewall: report  # replaces each container once, and lists the connections that \`enforce\` would block
  container-firewall: off     # keeps the containers as they are"
}

check_container_firewall() {
    local service entry destination lines=''
    if [ -z "$NEW_RULES" ] || [ ! -e "$HERE/iptables/traffic.list" ] || ! live; then return; fi
    if docker_uses_nftables; then
        die "\`container-firewall\` needs Docker's firewall backend iptables, and nothing was changed. Remove \"firewall-backend\" from $DAEMON and from the options of dockerd, and reboot. Or write \`container-firewall: off\` into the topology"
    fi
    if [ "$(container_firewall_of "$ETC")/$(container_firewall_of "$HERE")" != report/enforce ]; then return; fi
    while IFS=$TAB read -r _ service entry destination; do
        lines+=$'\n'"  $(describe_undeclared 'has tried to reach' "$service" "$entry" "$destination")"
    done < <(undeclared_connections "$HERE")
    if [ -n "$lines" ] && refuses undeclared-traffic; then
        die "nothing was changed, because \`container-firewall: enforce\` would block connections that containers have tried:$lines"$'\n'"To block them: --accept undeclared-traffic"
    fi
}
