# --- the identities of data ------------------------------------------------------------------------------------------
# Owns their record, and its comparison with the folders that are in its place.

# IDENTITY<tab>FOLDER for each claimed folder that a service has started on.
IDENTITIES=/var/lib/rancher-gen/identities

recorded_identity() { # FOLDER|VOLUME
    local identity folder
    [ -e "$IDENTITIES" ] || return
    while IFS=$TAB read -r identity folder; do
        if [ "$folder" = "$1" ]; then echo "$identity" && return; fi
    done <"$IDENTITIES"
    return 1
}

# Prints one of these words:
#   recorded    the path has the recorded folder, or nothing tells otherwise
#   unmounted   it has another folder, and its disk is not mounted
#   empty       it has no folder, or another one without files
#   replaced    it has another folder with files, such as a copy, or a database that has started anew
state_of_data() { # FOLDER|VOLUME PATH
    local recorded present
    recorded=$(recorded_identity "$1")
    if [ -n "$recorded" ]; then present=$(identity_of "$2"); else present=''; fi
    # With uutils, version 0.1.3 recorded whole seconds.
    if [[ $present == "$recorded" || ${present%.*} == "${recorded%.000000000}" ]]; then
        echo recorded
    elif missing_mount_of "$2" >/dev/null; then
        echo unmounted
    elif is_empty "$2"; then
        echo empty
    # An inode can change with each mount, and an editor replaces a single file whenever it saves.
    elif [[ $recorded == *.* && $present == *.* && -d $2 ]]; then
        echo replaced
    else
        echo recorded
    fi
}

# shellcheck disable=SC2016 # awk expands it
forget_identity() { folder=$1 filter_lines "$IDENTITIES" awk -F"$TAB" '$2 != ENVIRON["folder"]'; } # FOLDER|VOLUME

has_identities() { [ -e "$IDENTITIES" ]; }

identified_folders() { has_identities && cut -f2 "$IDENTITIES"; }

write_identities() { if [ -n "$1" ]; then put_setting "$IDENTITIES" "$1"; else remove_for_good "$IDENTITIES"; fi; } # LINES
