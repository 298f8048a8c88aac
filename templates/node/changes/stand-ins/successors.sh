# --- stand-ins that stay ---------------------------------------------------------------------------------------------
# Owns their creation, and the moment in which one becomes the regular container.
#
# Compose keeps a container whose labels have its project, its service and the hash of its definition. But it never creates
# a second one with these labels, and Docker cannot change them. So Compose creates a draft that never starts, and the
# stand-in is a copy of that draft with the right labels.
#
# The copy has the hash of the real definition, whose port is a variable. It has no restart policy until it takes over,
# so a reboot never starts a version that has failed.

# Only the containers of compose.yaml can start first.
REGULAR_PROJECT=rancher-gen-person

# It fails if the container needs a temporary stand-in after all, and reports the reason. Only the node can know these reasons.
start_successor() { # CONTAINER
    local told reason='' message='' image hashes start=(docker start "$STAND_IN$1")
    find_stand_in_ports "$1" || return 1
    find_stand_in_folder "$1"
    has_same_files "$1" || reason='files-change'
    if [ -n "$reason" ] || ! create_draft "$1" || ! copy_draft "$1"; then
        remove_draft "$1"
        report_row downgrades "$1" "$reason" "$message"
        return 1
    fi
    if [ -e "$HERE/installer/assets.list" ]; then start=(bash "$HERE/installer/assets.sh" start "$1"); fi
    change_quietly "${start[@]}" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)" # never empty
}

# The next functions are the steps of `start_successor`, and work on its variables. A `reason` is an id from the manual's table.

create_draft() { # CONTAINER: sets `image` and `hashes`, or `reason`
    local pipe tagged
    create_new_networks
    find_image_name "$1"
    image=$IMAGE_NAME tagged=$IMAGE_NAME
    if find_pinned_tag "$1"; then tagged=$PINNED_TAG; fi
    mark_stand_in "$1" draft.yaml "services:
  $DRAFT:
    extends: {file: \"$HERE/compose.yaml\", service: \"$1\"}
    container_name: \"$DRAFT.$1\"
    image: \"$tagged\"
    depends_on: !reset []"
    # The two calls take equally long, so they run at the same time.
    exec {pipe}< <(change compose_with_draft "$1" config --hash '*' 2>/dev/null)
    change_quietly compose_with_draft "$1" up --no-start --no-deps "$DRAFT" ||
        reason='no-copy' message=$(tail -n1 <<<"$told" | without_secrets)
    IFS= read -rd '' -u "$pipe" hashes
    exec {pipe}<&-
    [ -z "$reason" ]
}

# Compose needs all networks of its file, and with `container-firewall` each new service brings one. If one cannot be
# created yet, the draft fails.
create_new_networks() {
    local unit=$HERE/systemd/$NETWORK told options
    if [ ! -e "$HERE/iptables/traffic.list" ] || cmp -s "$unit" "$UNITS/$NETWORK"; then return; fi
    change_quietly bash "$HERE/installer/guard.sh" networks
    while read -ra options; do
        change_quietly bash "$HERE/installer/containers.sh" create-network "${options[@]}" # never empty
    done < <(sed -n 's/^ExecStart=.* create-network //p' "$unit")
}

# The successor mounts the installed files, so these have to be those of its version.
has_same_files() { # CONTAINER
    local copy
    if [[ "${PUT[*]-} ${DROP[*]-}" == *"$ETC/files/$1/"* ]]; then return 1; fi
    if [ ! -e "$STAND_IN_FOLDER/prepare.sh" ]; then return 0; fi
    change_quietly run_with_secrets bash "$STAND_IN_FOLDER/prepare.sh" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)"
    for copy in "$STAND_IN_FOLDER/secrets/$STAND_IN"*; do
        [ ! -e "$copy" ] || has_secret_file "${copy##*/"$STAND_IN"}" "$copy" || return 1
    done
}

# shellcheck disable=SC2016,SC2086 # the inner bash expands the text in single quotes
compose_with_draft() { # CONTAINER ARGUMENTS
    find_encoded_secrets
    run_with_secrets bash -ac 'for file in "$0" "$1"; do [ ! -e "$file" ] || . "$file"; done; export "$2"; exec "${@:3}"' \
        "$ENCODED_SECRETS" "$STAND_IN_FOLDER/secrets/encoded.env" "$PORT_VARIABLE$FIRST_PORT=$NEW_PORT" \
        $COMPOSE -p "$DRAFT-$NEW_PORT" --project-directory "$ETC" -f "$HERE/compose.yaml" -f "$STAND_IN_FOLDER/draft.yaml" "${@:2}"
}

copy_draft() { # CONTAINER: sets `reason` if it fails
    local name value draft_hash='' regular_hash='' code=0
    while read -r name value; do
        if [ "$name" = "$DRAFT" ]; then draft_hash=$value; elif [ "$name" = "$1" ]; then regular_hash=$value; fi
    done <<<"$hashes"
    read_blueprint "$DRAFT.$1"
    if [[ -z $regular_hash || ${BLUEPRINT[hash]} != "$draft_hash" ]]; then
        reason='old-compose'
    elif [[ ${BLUEPRINT[body]} != *"\"HostPort\":\"$NEW_PORT\""* ]]; then
        reason='fixed-port'
    elif [[ ! ${BLUEPRINT[log_driver]} =~ ^(json-file|local|none)$ ]]; then
        reason='log-driver' message="Docker's default is ${BLUEPRINT[log_driver]}"
    fi
    [ -z "$reason" ] || return 1

    edit_blueprint com.docker.compose.project "$REGULAR_PROJECT"
    edit_blueprint com.docker.compose.project.config_files "$ETC/compose.yaml"
    edit_blueprint com.docker.compose.service "$1"
    edit_blueprint com.docker.compose.config-hash "$regular_hash"
    mark_stand_in "$1" stays "${BLUEPRINT[policy]}"
    save_stand_in_marks "$1"
    # A container keeps the name by which its image was found. The tag goes back at once, because a reboot would follow it.
    if find_image "$image" && [ "$IMAGE_ID" != "${BLUEPRINT[image_id]}" ]; then
        local BORROWED_TAG=("$IMAGE_ID" "$image")
        add_tag "${BLUEPRINT[image_id]}" "$image"
    fi
    change_quietly create_from_blueprint "$STAND_IN$1" "$image" || code=1
    return_tag
    if [ "$code" = 0 ]; then return; fi
    reason='no-copy' message=$(tail -n1 <<<"$told" | without_secrets)
    change_quietly docker rm -fv "$STAND_IN$1" || stop_if_unreached "$told"
    unmark_stand_in "$1" stays
    return 1
}

remove_draft() { # CONTAINER
    local told
    change_quietly docker rm -fv "$DRAFT.$1" || stop_if_unreached "$told"
}

# job.sh relies on this order after a reboot: the stand-in counts as soon as it has a restart policy.
adopt_successor() { # CONTAINER
    local told policy
    progress replace "$1"
    say "  replace $1 with its stand-in"
    stand_in_has "$1" stays && policy=$FILE_TEXT
    find_stand_in_ports "$1"
    stand_in_runs "$1" || give_up_stand_in "$1" "has ended with exit code ${FACT[code]}"
    if facts_of "$1"; then
        waiting_for "the old $1 to stop" '' change_quietly docker stop "$1" || die "the old $1 cannot be stopped: $told"
    fi
    find_stand_in_setting "$1" port
    record_site_port "${SETTING%% *}" "$NEW_PORT"
    change_quietly docker update "--restart=$policy" "$STAND_IN$1" || die "the new $1 cannot get its restart policy: $told"
    # After an interruption, either can be gone already.
    change_quietly docker rm "$1" "$DRAFT.$1" || only_lacks "$told" || die "the old $1 cannot be removed: $told"
    change_quietly docker rename "$STAND_IN$1" "$1" || die "the new $1 cannot get its name: $told"
    follow_sites
    FACTS[$1]=${FACTS[$STAND_IN$1]} FACTS[$STAND_IN$1]=''
    release_ports "$1"
    forget_stand_in "$1"
}
