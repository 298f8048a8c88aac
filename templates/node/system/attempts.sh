# --- changes that may fail -------------------------------------------------------------------------------------------
# Owns the difference between "there was nothing to do" and a command that has not reached Docker.

attempt() { # COMMAND...: it is printed, and its failure means that there was nothing to do
    local told
    try_to_run "$@" || stop_if_unreached "$told"
}

is_unreached() { [[ ${1,,} =~ (cannot|failed\ to|trying\ to)\ connect\ to\ the\ docker|error\ during\ connect ]]; } # ERROR

stop_if_unreached() { if is_unreached "$1"; then DOCKER_ERROR=$1 docker_cannot_tell; fi; } # ERROR
