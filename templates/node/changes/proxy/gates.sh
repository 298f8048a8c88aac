# --- gates: the restrictions of another version, which HAProxy applies until a deployment has ended ------------------
# Owns their lines in haproxy.cfg. `rancher-gen deploy` writes the lines.
#
# Gates are stored on disk and survive installations, so a failed deployment opens nothing.

# Prints a configuration with these gates alone. The answers for the certificate authority come before the forwarded headers.
with_gates() { # CONFIGURATION ROWS
    awk 'function insert(place) { printf "%s", lines[frontend, place]; lines[frontend, place] = "" }
        NR == FNR { if (split($0, row, "\t") == 3) lines[row[1], row[2]] = lines[row[1], row[2]] "    " row[3] " # gate\n"; next }
        / # gate$/ { next }
        /^[a-z]/ { frontend = $1 == "frontend" ? $2 : ""; is_http = 0 }
        $1 == "mode" { is_http = $2 == "http" }
        is_http && ($2 == "forwardfor" || $3 == "X-Forwarded-Port") { insert("first") }
        is_http && $1 ~ /^(use|default)_backend$/ { insert("first"); insert("last") }
        { print }' - "$1" <<<"$2"
}

write_gated_config() { # CONFIGURATION ROWS: it goes into FILLED_FILES
    provide_filled_files
    { mkdir -p "$FILLED_FILES${HAPROXY_CONFIG%/*}" && with_gates "$@" >"$FILLED_FILES$HAPROXY_CONFIG"; } || die "$FILLED_FILES cannot be written"
}

# An installation keeps the gates.
gate_new_config() {
    local source
    for source in "$HERE"/processes/*/files"$HAPROXY_CONFIG"; do
        if has_gates && [ -e "$source" ]; then write_gated_config "$source" "$(gate_rows)"; fi
    done
}

runs_our_proxy() { has_line "$(listed)" "$HAPROXY_CONFIG"; }

# The new file is ours before it is in place, and the services of the record still run.
put_gated_config() {
    local old line has_record='' file=$FILLED_FILES$HAPROXY_CONFIG$TAB$HAPROXY_CONFIG
    if record_is_valid; then has_record=yes; fi
    line="$(digest "$FILLED_FILES$HAPROXY_CONFIG")  $HAPROXY_CONFIG" old=$(list_lines)
    stage_all "$file"
    write_list "$old" "$line"
    put_staged "$file"
    write_list "$(grep -v "  $HAPROXY_CONFIG\$" <<<"$old")" "$line"
    if [ -n "$has_record" ]; then renew_record; fi
}

reload_proxy() {
    local before until=$((SECONDS + 60))
    unit_is_active haproxy.service || return 0
    before=$(haproxy_process)
    control reload haproxy.service
    while [[ $(haproxy_process) =~ ^($before|)$ ]]; do
        [ "$SECONDS" -lt "$until" ] || die "HAProxy has not reloaded. See: journalctl -u haproxy"
        sleep 0.1
    done
}

# One websocket keeps the earlier process alive, so a long `idle-timeout` must not hold the deployment.
poll_old_proxies() {
    local until=$((SECONDS + 65))
    while [ "$SECONDS" -lt "$until" ] && has_old_processes 5; do sleep 0.2; done
}

add_gates() { # the rows, on standard input
    local rows told
    if ! live || [ -n "$DRY" ]; then usage; fi
    rows=$({ gate_rows; cat; } | awk '!seen[$0]++')
    load_secrets
    fill_process_files
    copy_gate_files "$rows"
    if runs_our_proxy; then
        write_gated_config "$HAPROXY_CONFIG" "$rows"
        told=$(haproxy -c -f "$FILLED_FILES$HAPROXY_CONFIG" 2>&1) ||
            die "HAProxy does not accept the rules that close a site: $told"$'\n'"Deploy the new rules alone first, and then the rest"
    fi
    write_gate_rows "$rows"
    runs_our_proxy || return 0
    put_gated_config
    reload_proxy
    # The earlier process would answer one more request of each idle client with the old rules.
    waiting_for 'the connections from before the new rules to end' '' poll_old_proxies
}

remove_gates() {
    if ! live || [ -n "$DRY" ]; then usage; fi
    if has_gates && runs_our_proxy; then
        write_gated_config "$HAPROXY_CONFIG" ''
        put_gated_config
        reload_proxy
    fi
    forget_gates
}
