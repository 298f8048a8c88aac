# --- stand-ins -------------------------------------------------------------------------------------------------------
# Owns their folders.

# A folder for each container that has a stand-in, from before its start until after its removal. Its `settings` have these keys:
#
#   drain, stop      the seconds for open requests, and for the end of the container
#   port             a host port, the container's port, and perhaps an address
#   second           the second host port of a site
#   remote-checks    the `interval` of its health check, if a proxy on another node forwards to it
#
# A stand-in at the other port of its site also has a file for each of these marks.
#
#   ports            the host port of the regular container, and its own
#   holder           the deployment that has started it
#   stays            it can become the regular container, with the restart policy in this file
#   serves           it can get clients. The file has the id of its process, and every kind of stand-in gets it
#   alone            the port of the regular container was closed
STAND_INS=$STATE/stand-ins

find_stand_ins() { # sets WITH_STAND_INS to the names of these containers
    local folder
    WITH_STAND_INS=''
    for folder in "$STAND_INS"/*; do
        if [ -d "$folder" ]; then WITH_STAND_INS+=" ${folder##*/}"; fi
    done
}

find_stand_in_setting() { # CONTAINER KEY: sets SETTING to its values, and fails if it has none
    local key value
    SETTING=''
    [ -e "$STAND_INS/$1/settings" ] || return 1
    while read -r key value; do
        if [ "$key" = "$2" ]; then SETTING+=${SETTING:+$'\n'}$value; fi
    done <"$STAND_INS/$1/settings"
    [ -n "$SETTING" ]
}

stand_in_setting() { find_stand_in_setting "$@" && echo "$SETTING"; } # CONTAINER KEY

# Only a stand-in that can stay matters after a power loss.
save_stand_in_marks() { change sync "$STAND_INS/$1"/{settings,ports,stays,} "$STAND_INS" "$STATE" || cannot_write "$STAND_INS/$1/stays"; } # CONTAINER

mark_stand_in() { change create_file 077 "$STAND_INS/$1/$2" "${3-}" || cannot_write "$STAND_INS/$1/$2"; } # CONTAINER MARK [TEXT]

unmark_stand_in() { remove_file "$STAND_INS/$1/$2"; } # CONTAINER MARK

stand_in_has() { [ -e "$STAND_INS/$1/$2" ] && read_file "$STAND_INS/$1/$2"; } # CONTAINER MARK: sets FILE_TEXT

find_stand_in_ports() { stand_in_has "$1" ports && read -r OLD_PORT NEW_PORT <<<"$FILE_TEXT" && [ -n "$NEW_PORT" ]; } # CONTAINER

is_own_stand_in() { stand_in_has "$1" holder && [ "$FILE_TEXT" = "$HOLDER" ]; } # CONTAINER

find_stand_in_folder() { STAND_IN_FOLDER=$STAND_INS/$1; } # CONTAINER

has_stand_in() { [ -e "$STAND_INS/$1" ]; } # CONTAINER

forget_stand_in() { # CONTAINER
    change rm -rf "${STAND_INS:?}/$1"
    change rmdir --ignore-fail-on-non-empty "$STAND_INS"
}

copy_stand_in_files() { # CONTAINER
    local folder=$STAND_INS/$1 mode owner path
    mkdir -p "$STAND_INS" && mkdir -m 700 "$folder" && cp "$HERE/installer/stand-ins/$1"/* "$folder" || return
    printf %s "$MERGED_SECRETS" >"$folder/secrets.env" || return
    while IFS=$TAB read -r mode owner path; do
        install -D -m "$mode" "$HERE/$path" "$folder$ETC/$path" && chown "$(numeric_owner "$owner")" "$folder$ETC/$path" || return
    done < <(grep -sF "${TAB}files/$1/" "$HERE/installer/files.list")
}
