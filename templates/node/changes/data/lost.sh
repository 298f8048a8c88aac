# --- data that is gone -----------------------------------------------------------------------------------------------
# Owns the recording of identities, and refuses to start a service on an empty folder that has replaced its own.

# An empty folder never replaces a recorded one, so data stays lost until it returns or --leave gives it up.
record_identities() {
    local folder path identity lines='' without_files=''
    if ! has_used_data && ! has_left_data; then write_folders_without_files '' && write_identities '' && return; fi
    while IFS= read -r folder; do
        identity=$(recorded_identity "$folder")
        if path=$(path_if_known "$folder") && { [ -z "$identity" ] || [[ ! $(state_of_data "$folder" "$path") =~ ^(empty|unmounted)$ ]]; }; then
            identity=$(identity_of "$path")
            if [ -n "$identity" ] && is_empty "$path"; then without_files+=${without_files:+$'\n'}$folder; fi
        fi
        if [ -n "$identity" ]; then lines+=${lines:+$'\n'}$identity$TAB$folder; fi
    done < <(claimed_folders)
    # Only the guard would notice the first file.
    if [ ! -e "$ETC/guard.sh" ]; then without_files=''; fi
    write_folders_without_files "$without_files"
    write_identities "$lines"
}

# Forgets the folders on which a service begins anew: with a new claim, or with --leave.
forget_former_identities() {
    local service folder
    if ! has_identities; then return; fi
    while IFS=$TAB read -r service folder; do
        if ! is_claimed "$folder" || { is_left "$service" && is_lost "$folder"; }; then forget_identity "$folder"; fi
    done < <(starting_data)
}

refuse_lost_data() { # [SERVICE]: only this one
    local service folder problems=''
    # `rancher-gen deploy` knows whether another member has a copy, so it decides from the report.
    if ! live || ! has_identities || [ "$ACTION" = inspect ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "${1-$service}" ] || is_left "$service" || ! is_lost "$folder"; then continue; fi
        problems+=$'\n'"  the data of $service in $(place_of "$folder") is gone. To start without it, add: --leave $service"
    done < <(starting_data)
    [ -z "$problems" ] || die "no service was changed, because $NODE has lost data:$problems
Mount its disk, or restore a backup there, then run this again. For a service with \`backup\`, use \`rancher-gen restore\`"
}
