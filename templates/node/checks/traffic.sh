# --- the connections of containers that no `traffic-to` declares -----------------------------------------------------
# Owns their check, and the words for them.

# A port scan would fill the screen.
MOST_UNDECLARED_LINES=20

# Prints a sentence without a full stop.
describe_undeclared() { # VERB SERVICE ENTRY DESTINATION
    local verb=$1 service=$2 entry=$3 destination=$4
    case $destination/$entry in
    169.254.169.254:*) echo "$service $verb $destination, the provider's metadata service. Only on AWS, \`containers: true\` under \`access\` of its pool allows that" ;;
    */-) echo "$service $verb $destination. To allow it, name that address under \`endpoints\`, and add it to \`traffic-to\` of $service" ;;
    *:protocol-*) echo "$service $verb $destination. \`traffic-to\` cannot declare that protocol" ;;
    *) echo "$service $verb $destination. To allow it, add to \`traffic-to\` of $service: \"$entry\"" ;;
    esac
}

check_traffic() {
    local mode seen service entry destination now verb='has tried to reach' text count=0
    mode=$(container_firewall_of "$ETC")
    if [ -z "$mode" ]; then return; fi
    if [ "$mode" = enforce ]; then verb='was blocked from'; fi
    printf -v now '%(%s)T' -1
    while IFS=$TAB read -r seen service entry destination; do
        # Until it is declared, `report` keeps a connection from the next mode. A blocked one only matters while it is tried.
        if [ "$mode" = enforce ] && [ "$((now - seen))" -ge "$WARNING_SECONDS" ]; then continue; fi
        if [ "$((count += 1))" -gt "$MOST_UNDECLARED_LINES" ]; then continue; fi
        text=$(describe_undeclared "$verb" "$service" "$entry" "$destination")
        if [ "$entry" = - ]; then entry=$destination; fi
        # During an update, the installed table lacks the connections that the new version may open.
        if [ "$mode" = enforce ] && [ "$((now - seen))" -lt "$ALERT_SECONDS" ] && [ -z "$(print_firewall_notice)" ]; then
            problem blocked "$service/$entry" "$text"
        else
            report_row problems undeclared "$service/$entry" "$text"
        fi
    done < <(undeclared_connections "$ETC")
    if [ "$count" -gt "$MOST_UNDECLARED_LINES" ]; then
        report_row problems undeclared - "$((count - MOST_UNDECLARED_LINES)) more connections are undeclared. To list all, run there: $ETC/iptables/traffic.sh undeclared"
    fi
}

# A blocked connection only times out, so the application's log rarely names it. If the failed services have none, the
# cause can be one that they call, or whose network they share.
explain_blocked_connections() { # FAILED...
    local failed=" $* " seen service entry destination now line of_failed='' of_others=''
    if [ "$(container_firewall_of "$HERE")" != enforce ]; then return; fi
    printf -v now '%(%s)T' -1
    while IFS=$TAB read -r seen service entry destination; do
        if [ "$((now - seen))" -ge "$ALERT_SECONDS" ]; then break; fi
        line="install.sh: $(describe_undeclared 'was blocked from' "$service" "$entry" "$destination")"$'\n'
        if [[ $failed == *" $service "* ]]; then of_failed+=$line; else of_others+=$line; fi
    done < <(undeclared_connections "$HERE" | sort -s -k1,1nr)
    sed -n "1,${MOST_UNDECLARED_LINES}p" < <(printf %s "${of_failed:-$of_others}")
}
