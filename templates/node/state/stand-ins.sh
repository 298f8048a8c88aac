# --- stand-ins -------------------------------------------------------------------------------------------------------
# Owns their folders.

# A folder for each container that has a stand-in, from before its start until after its removal.
STAND_INS=$STATE/stand-ins

find_stand_ins() { # sets WITH_STAND_INS to the names of these containers
    local folder
    WITH_STAND_INS=''
    for folder in "$STAND_INS"/*; do
        if [ -d "$folder" ]; then WITH_STAND_INS+=" ${folder##*/}"; fi
    done
}

stand_in_setting() { sed -n "s/^$2 //p" "$STAND_INS/$1/settings" 2>/dev/null; } # CONTAINER KEY

folder_of_stand_in() { echo "$STAND_INS/$1"; } # CONTAINER

has_stand_in() { [ -e "$STAND_INS/$1" ]; } # CONTAINER

forget_stand_in() { # CONTAINER
    change rm -rf "${STAND_INS:?}/$1"
    change rmdir --ignore-fail-on-non-empty "$STAND_INS"
}

copy_stand_in_files() { # CONTAINER
    local folder=$STAND_INS/$1 mode owner path image build
    mkdir -p "$STAND_INS" && mkdir -m 700 "$folder" && cp "$HERE/stand-ins/$1"/* "$folder" || return
    printf %s "$MERGED_SECRETS" >"$folder/secrets.env" || return
    while IFS=$TAB read -r mode owner path; do
        install -D -m "$mode" "$HERE/$path" "$folder$ETC/$path" && chown "$(numeric_owner "$owner")" "$folder$ETC/$path" || return
    done < <(grep -sF "${TAB}files/$1/" "$HERE/files.list")
    # The tag stays with the running build, because a reboot would follow it.
    read -r _ _ image build _ < <(pinned_containers | awk -v name="$1" '$2 == name') || return 0
    replace_image "$folder/compose.yaml" "$(repository_of "$image"):rancher-gen-$build"
}
