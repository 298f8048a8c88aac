# --- stand-ins: containers of the new version that start beside the regular ones -------------------------------------
# Owns their start, their health and their removal.

# Its compose file has variables for the image and for the host's side of its ports. Without a port, Docker chooses one.
# shellcheck disable=SC2086
create_stand_in() { # CONTAINER
    local image host=127.0.0.1:
    find_stand_in_folder "$1"
    find_image_name "$1" || return
    image=$IMAGE_NAME
    if find_pinned_tag "$1"; then image=$PINNED_TAG; fi
    if find_stand_in_ports "$1"; then host=$NEW_PORT; fi
    RANCHER_GEN_STAND_IN_IMAGE=$image RANCHER_GEN_STAND_IN_HOST=$host \
        run_with_secrets create_twin "$STAND_IN_FOLDER" -d $COMPOSE -p "$(project_of "stand-in_$1")"
}

# It fails if nothing has started. No client reaches the new container yet.
launch_stand_in() { # CONTAINER temporary|staying
    local told
    refuse_old_data "$1"
    refuse_lost_data "$1"
    if has_anonymous_volume "$1"; then die "a stand-in would lack the anonymous volume of $1"; fi
    if has_stand_in "$1"; then
        if is_needed_stand_in "$1"; then say "  note: $1 is not healthy, so its earlier stand-in stays" && return 1; fi
        end_stand_in "$1"
    fi
    progress start-stand-in "$1"
    say "  start a stand-in for $1"
    if [ -n "$DRY" ]; then return 1; fi
    create_folders
    give_volumes "$1"
    add_assets stand-in "$1"
    find_stand_in_folder "$1"
    change copy_stand_in_files "$1" || { end_stand_in "$1" && cannot_write "$STAND_IN_FOLDER"; }
    reserve_other_port "$1"
    if [ "$2" = temporary ] || ! start_successor "$1"; then
        change_quietly create_stand_in "$1" || give_up_stand_in "$1" "cannot start: $(tail -n3 <<<"$told" | without_secrets)"
    fi
    look_at "$STAND_IN$1"
    if has_anonymous_volume "$STAND_IN$1"; then
        give_up_stand_in "$1" "has an anonymous volume, which would go with the stand-in. Name it in \`volumes\`, or write \`update: stop-first\`"
    fi
}

# Sets FACT. A stand-in has no restart policy, so Docker knows nothing new while its process runs.
stand_in_runs() { # CONTAINER
    facts_of "$STAND_IN$1" || return
    if process_runs "${FACT[pid]}"; then return 0; fi
    look_at "$STAND_IN$1" || docker_cannot_tell
    facts_of "$STAND_IN$1" && [ "${FACT[running]}" = true ]
}

# It has the checks of this folder.
stand_in_is_well() { # CONTAINER SECONDS that it has to have run
    stand_in_runs "$1"
    find_stand_in_folder "$1"
    ETC=$HERE/installer HOLDER='' STEADY=$2 RANCHER_GEN_SECRETS=$STAND_IN_FOLDER/secrets.env looked_well "$STAND_IN$1" && [ "${FACT[running]}" = true ]
}

# Returns early if it ends.
observe_stand_in() { # CONTAINER SECONDS that it has to have run
    local until=$((SECONDS + $2))
    stand_in_runs "$1" || return 0
    while process_runs "${FACT[pid]}" && ! is_older "${FACT[started]}" "$2" && [ "$SECONDS" -le "$until" ]; do pause 0.05; done
}

poll_stand_in() { # CONTAINER SECONDS that it has to have run
    local until=$((SECONDS + PATIENCE))
    observe_stand_in "$@"
    until stand_in_is_well "$@"; do
        if [ "${FACT[running]}" != true ] || [ "$SECONDS" -ge "$until" ]; then return 1; fi
        # A probe takes CPU time from the application that starts.
        if is_older "${FACT[started]}" 2; then pause 0.3; else pause 0.1; fi
    done
}

await_stand_in() { # CONTAINER SECONDS that it has to have run
    WHY=''
    waiting_for "the new $1 to become healthy" '' poll_stand_in "$@" || give_up_stand_in "$1" "is not healthy: $WHY"
}

# The last check before the regular container stops. A version that got its clients at once is observed here.
confirm_stand_in() { # CONTAINER
    WHY=''
    observe_stand_in "$1" "$STEADY"
    unless_busy stand_in_is_well "$1" 0 || give_up_stand_in "$1" "has failed with its first clients: $WHY"
}

# Succeeds if only the stand-in can serve the clients.
is_needed_stand_in() { # CONTAINER
    { stand_in_has "$1" serves || switch_rules "$1/" >/dev/null; } && stand_in_runs "$1" && ! is_well "$1"
}

give_up_stand_in() { # CONTAINER REASON
    local lines
    if lines=$(container_log "$STAND_IN$1") && [ -n "$lines" ]; then
        echo "install.sh: the last lines of the new $1:" >&2
        printf %s "$lines" | without_secrets | sed 's/^/    /' >&2
    fi
    explain_blocked_connections "$1" >&2
    end_stand_in "$1"
    die "the new version of $1 $2. The old container was not changed, and has all clients"
}

end_stand_in() { # CONTAINER
    local seconds told
    progress remove-stand-in "$1"
    say "  remove the stand-in of $1"
    if [ -n "$DRY" ]; then return; fi
    lead_clients_back "$1"
    if docker_has container "$STAND_IN$1"; then
        seconds=$(stand_in_setting "$1" stop)
        waiting_for "the stand-in of $1 to stop" '' change_quietly docker stop -t "${seconds:-10}" "$STAND_IN$1"
        change_quietly docker rm -f "$STAND_IN$1" || die "the stand-in of $1 cannot be removed: $told"
    fi
    if find_stand_in_ports "$1"; then remove_draft "$1"; fi
    release_ports "$1"
    forget_stand_in "$1"
}

# Comes after the regular containers have passed their health checks.
end_stand_ins() {
    local name
    find_stand_ins
    for name in $WITH_STAND_INS; do is_held "$name" || end_stand_in "$name"; done
}
