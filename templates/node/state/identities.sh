# --- the identities of data ------------------------------------------------------------------------------------------
# Owns their record, and its comparison with the folders that are in its place.

# IDENTITY<tab>FOLDER for each claimed folder that a service has started on.
IDENTITIES=/var/lib/rancher-gen/identities
# A line for each of these folders that has had no file since the last installation, and so has nothing to lose.
WITHOUT_FILES=/var/lib/rancher-gen/without-files
# TIME<tab>FOLDER for each copy that the guard has taken for the data.
ACCEPTED_COPIES=/run/rancher-gen-accepted-copies

has_accepted_copies() { [ -s "$ACCEPTED_COPIES" ]; }

accepted_copies() { print_file "$ACCEPTED_COPIES"; }

was_without_files() { file_has_line "$WITHOUT_FILES" "$1"; } # FOLDER|VOLUME

folders_without_files() { print_file "$WITHOUT_FILES"; }

write_folders_without_files() { put_list "$WITHOUT_FILES" "$1"; } # LINES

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
#   copied      it has a copy of the recorded folder, or that folder had nothing to copy
#   replaced    it has another folder with other files, such as a database that has started anew
state_of_data() { # FOLDER|VOLUME PATH
    local recorded present
    recorded=$(recorded_identity "$1")
    if [ -n "$recorded" ]; then present=$(identity_of "$2"); else present=''; fi
    # An identity can have whole seconds. No migration can add the fraction, because the disk need not be mounted.
    if [[ $present == "$recorded" || ${present%.*} == "${recorded%.000000000}" ]]; then
        echo recorded
    elif missing_mount_of "$2" >/dev/null; then
        echo unmounted
    elif was_without_files "$1"; then
        echo copied
    elif is_empty "$2"; then
        echo empty
    # An inode can change with each mount, and an editor replaces a single file whenever it saves.
    elif [[ $recorded == *.* && $present == *.* && -d $2 ]]; then
        if has_copied_files "$2" "$recorded"; then echo copied; else echo replaced; fi
    else
        echo recorded
    fi
}

# shellcheck disable=SC2016 # awk expands it
forget_identity() { folder=$1 filter_lines "$IDENTITIES" awk -F"$TAB" '$2 != ENVIRON["folder"]'; } # FOLDER|VOLUME

has_identities() { [ -e "$IDENTITIES" ]; }

identified_folders() { has_identities && cut -f2 "$IDENTITIES"; }

write_identities() { put_list "$IDENTITIES" "$1"; } # LINES

# For guard.sh, which has no `change`: the folder at a path has files now, and is the data. The first record has to be right before the second changes.
# shellcheck disable=SC2016 # awk expands it
accept_files() { # FOLDER|VOLUME PATH
    local identity
    identity=$(identity_of "$2") || return
    was_without_files "$1" || printf '%(%s)T\t%s\n' -1 "$1" >>"$ACCEPTED_COPIES"
    folder=$1 rewrite_record "$IDENTITIES" awk -F"$TAB" -v OFS="$TAB" -v identity="$identity" '$2 == ENVIRON["folder"] { $1 = identity } 1'
    # A removal needs no room on the disk, and protects more folders than necessary.
    if was_without_files "$1"; then folder=$1 rewrite_record "$WITHOUT_FILES" awk '$0 != ENVIRON["folder"]' || rm -f "$WITHOUT_FILES"; fi
}

rewrite_record() { "${@:2}" "$1" >"$1.new" && sync "$1.new" && mv -f "$1.new" "$1" && sync "${1%/*}"; } # FILE COMMAND...
