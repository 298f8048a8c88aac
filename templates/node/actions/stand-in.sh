# --- install.sh --stand-in and --beside ------------------------------------------------------------------------------
# Owns the order of the steps with which a stand-in gets the clients.

check_starts_first() { # CONTAINER
    if ! live || [[ $1 == */* || ! -e $HERE/installer/stand-ins/$1/settings ]]; then die "--$ACTION needs the running host, and a container with \`update: start-first\`"; fi
}

start_stand_in() { # CONTAINER
    check_starts_first "$1"
    prepare
    open_for_new_containers
    launch_stand_in "$1" temporary || return 0
    await_stand_in "$1" "$STEADY"
    open_stand_in "$1"
    await_remote_proxies "$1"
    close_regular_container "$1"
    wait_for_requests "$1" "$1"
    confirm_stand_in "$1"
    report changed true
    say "$NODE: the stand-in serves until an installation has replaced $1"
}

# The time in which a busy site shows that its new version cannot answer a request.
FIRST_CLIENTS_SECONDS=0.3

# Each step covers all containers before the next one begins, so they boot together.
run_beside() { # STEP,STEP CONTAINER,CONTAINER
    local step name
    if [[ ! ",$1" =~ ^(,(start|observe|serve|confirm|withdraw))+$ || -z $HOLDER$DRY ]]; then usage; fi
    for name in ${2//,/ }; do check_starts_first "$name"; done
    if [[ $1 == *start* ]]; then prepare_stand_ins; fi
    for step in ${1//,/ }; do
        if [ "$step" = confirm ]; then pause "$FIRST_CLIENTS_SECONDS"; fi
        for name in ${2//,/ }; do run_step_beside "$step" "$name"; done
    done
    return 0
}

# The host has passed its checks under this lock, and the installation repeats them before a service changes.
prepare_stand_ins() {
    if [ ! -e "$HERE.checked" ] || [ -d "$HERE/files" ]; then
        prepare
        return
    fi
    choose_mode
    load_secrets
    check_neighbours || docker_cannot_tell
    discard_cut_transfer
    provide_pinned_builds
}

run_step_beside() { # STEP CONTAINER
    local kind=staying
    if [ "$1" = start ]; then
        if [[ "$STARTING_TWICE " == *" $2 "* ]]; then kind=temporary; fi
        launch_stand_in "$2" "$kind" || return 0
        is_own_stand_in "$2" || give_up_stand_in "$2" 'has no second port on this node yet'
    fi
    if [ -n "$DRY" ] || ! is_own_stand_in "$2"; then return; fi
    case $1 in
    observe) await_stand_in "$2" "$STEADY" ;;
    serve) await_stand_in "$2" 0 && open_stand_in "$2" ;;
    confirm) confirm_stand_in "$2" ;;
    withdraw) stand_in_has "$2" alone || end_stand_in "$2" ;;
    esac
}
