# --- the owner of data -----------------------------------------------------------------------------------------------
# Owns the changes of claims, and refuses to start a service on an old copy.
#
# A node claims a folder with a line in its records `data` or `left`. The old node of a move owns the data until it drops its claim.
# Before that, the copy is on the disk of the new node, and nothing on the old node can start the service.

# The claims come before the files, because a reboot starts the services of the installed files.
record_data() {
    local lines='' folder
    record_held_back
    forget_former_identities
    record_left_data
    if [ -e "$HERE/installer/data" ] || [ -n "$HELD" ]; then lines=$(starting_data && held_data); fi
    write_used_data "$lines"
    if [ -z "$lines" ] || ! has_copies; then return; fi
    while IFS=$TAB read -r _ folder; do record_copy "$folder"; done <<<"$lines"
}

# After a complete deployment, a copy that no service uses is only an old one.
forget_unused_data() {
    mark_copies_stale
    forget_left_data
}

# Stops the run if a service would start on a stale or a partial copy.
refuse_old_data() { # [SERVICE]: only this one
    local service folder state problems=''
    # `rancher-gen deploy` can plan a new copy, so it decides from the report.
    if ! live || ! has_copies || [ "$ACTION" = inspect ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "${1-$service}" ] || is_left "$service" || is_claimed "$folder" || ! has_contents "$folder"; then continue; fi
        case $(state_of_copy "$folder") in
        stale) state='has moved to another node since' ;;
        partial) state='is an incomplete copy' ;;
        *) continue ;;
        esac
        problems+=$'\n'"  the data of $service in $(place_of "$folder") $state. To start on it anyway, add: --leave $service"
    done < <(starting_data)
    [ -z "$problems" ] || die "no service was changed, because $NODE does not have the newest data:$problems
To bring the newest data here, use \`rancher-gen deploy FILE --move SERVICE\`"
}

# Stops a hand-back whose containers would serve data that has moved away. A move can be in the cluster's record alone.
refuse_moved_data() { # the folders and volumes of the old containers, on standard input
    local folder node service moved problems=''
    moved=$(copies | cut -sf2; unfinished_moves | cut -f2)
    while IFS= read -r folder; do
        IFS=$TAB read -r node service _ < <(cluster_data | folder=$folder awk -F"$TAB" '$3 == ENVIRON["folder"]')
        if is_claimed "$folder" || is_left "${service:=$folder}"; then continue; fi
        if [ "${node:-$NODE}" = "$NODE" ] && ! has_line "$moved" "$folder"; then continue; fi
        problems+=$'\n'"  the data in $(place_of "$folder") has moved to another node. To start on the old data anyway, add: --leave $service"
    done < <(sort -u)
    [ -z "$problems" ] || die "nothing was changed, because the old containers would not have the newest data:$problems
To bring it back first, place its service on $NODE again, and use \`rancher-gen deploy FILE --move SERVICE\`"
}

# An update can stop between the old node of a service and its new one. The next update finds the data in this record.
record_left_data() {
    local service folder place
    may_have_data || return 0
    while IFS=$TAB read -r service folder; do
        # `rancher-gen deploy` knows where the data goes, and says that itself.
        if [[ $ACTION != inspect || ! -e $HERE/record.json ]] && ! is_mounted_by "$folder" "$HERE"/compose*.yaml; then
            case $folder in /* | "$ANONYMOUS") place=$folder ;; *) place="the volume $folder" ;; esac
            say "  note: the data of $service stays in $place, and no service of this node uses it now"
        fi
        add_left_data "$service" "$folder"
    done < <(leaving_data)
}

# Comes before the claims.
record_held_back() {
    local lines name service
    if ! expects_data || [ -n "$DRY" ]; then return; fi
    lines=$(waits_for_data)
    write_held_back "$lines"
    if [ -z "$lines" ]; then return; fi
    while IFS=$TAB read -r name service; do say "  note: $name does not start: $(why_held_back "$service")"; done <<<"$lines"
}

# With this claim, an update that goes back brings the data back. The old node's claim comes first for as long as it exists.
record_received() { # SERVICE FOLDER|VOLUME
    add_left_data "$1" "$2"
    record_copy "$2" complete
}
