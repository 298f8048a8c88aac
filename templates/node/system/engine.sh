# --- the engine ------------------------------------------------------------------------------------------------------
# Owns the questions whether Docker can be asked, and about its settings.

# Fails if Docker is missing or down, which an installation can repair.
engine_answers() {
    has_engine || return 1
    if [ "$DOCKER_STATE" = answers ]; then return 0; fi
    try_docker ps -q
    case $? in
    0) return 0 ;;
    2) docker_is_down || docker_cannot_tell ;;
    esac
    return 1
}

# Like `engine_answers`. A report also goes on if Docker runs and fails, and it never starts Docker through its socket.
can_ask_docker() {
    if ! is_report; then
        engine_answers
        return
    fi
    has_engine && [ "$DOCKER_STATE" != silent ] && ! docker_is_stopped && { [ "$DOCKER_STATE" = answers ] || try_docker ps -q; }
}

# Prints nothing if this version of Docker cannot print single fields.
docker_setting() { print_from_docker info -f "{{.$1}}"; } # FIELD
