# --- the migrations --------------------------------------------------------------------------------------------------
# Owns the conversion of old records. The number of a migration is the format that it leads to, so new ones go at the end.
#
# A migration writes through `convert_record`, and leaves a record alone that has its format already. So it can be repeated.
# It needs neither Docker nor systemd, and has to expect a folder with nothing but install.sh and node.conf.
# If it needs more, it sets IS_POSTPONED, and the next run tries again.

MIGRATIONS=(
    [1]=drop_invalid_addresses
    [2]=renew_kept_installer
    [3]=add_kept_ports
    [4]=add_summary_to_history
)

# `taken-over` could have the words that Docker 29 prints for an absent address.
drop_invalid_addresses() {
    read_file "$TAKEN"
    if [[ $FILE_TEXT != *'=invalid '* ]]; then return; fi
    convert_record TAKEN 022 "$(sed -E "s/$US--(gateway|ip-range|ip6?)=invalid (IP|Prefix)//g" "$TAKEN")"
}

# A kept installer without --checksum knows no fence. It would start a service on data that has moved, or hand the node back.
renew_kept_installer() {
    if [ ! -e "$KEPT_INSTALLER" ] || grep -qe --checksum "$KEPT_INSTALLER"; then return; fi
    # That folder has the installer's files at its top.
    { change ln -sfn . "$KEPT_FOLDER/installer" && copy_whole "$HERE/install.sh" "$KEPT_INSTALLER"; } || cannot_write "$KEPT_INSTALLER"
}

# The kept folder had no ports.list. Where a service chooses its own address, a helper of it can hold the port, so these count as kept.
add_kept_ports() {
    local lines
    if [ ! -e "$KEPT_FOLDER" ] || [ -e "$KEPT_PORTS" ]; then return; fi
    if [ ! -e "$HERE/installer/ports.list" ]; then IS_POSTPONED=yes && return; fi
    if lines=$(grep -s ' unknown$' "$HERE/installer/ports.list"); then convert_record KEPT_PORTS 022 "$lines"; fi
}

# `history` had only the line of JSON. Its topologies cannot match, because their quotes are escaped.
add_summary_to_history() {
    local json deployment name summary=''
    local -A value_of=()
    if ! IFS= read -r json 2>/dev/null <"$HISTORY" || [[ $json != '{'* ]]; then return; fi
    # The maps of images can have a service with the name of a field.
    deployment=$(grep -os 'deployments":\[{.*' "$HISTORY" | sed -E 's/:\{[^{}]*\}//g; s/\}.*//')
    for name in number result version is-rollback; do
        if [[ $deployment =~ \"$name\":\"?([a-z0-9]+) && ${BASH_REMATCH[1]} != null ]]; then value_of[$name]=${BASH_REMATCH[1]}; fi
    done
    if [ "${value_of[is-rollback]-}/${value_of[result]-}" = true/done ]; then value_of[rollback-to]=${value_of[number]-}; fi
    for name in number result version rollback-to; do
        if [ -n "${value_of[$name]-}" ]; then summary+=${summary:+ }$name=${value_of[$name]}; fi
    done
    convert_record HISTORY 077 "$summary" "$json"
}
