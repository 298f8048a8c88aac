# --- the tunnel to the other nodes -----------------------------------------------------------------------------------
# Owns the one way to ask `ip`, `wg` and mesh.sh about it. In a reason, the output of other programs follows the first colon.

# Sets ANSWER to the output, or fails and sets it to the reason. It returns 2 if the program hangs, and 1 for its failure.
try_network() { # ip|wg ARGUMENTS
    local seconds=10 code=0
    ANSWER=$(output_or_error timeout "$seconds" "$@") || code=$?
    if [ "$code" = 0 ]; then return 0; fi
    if [ "$code" = 124 ]; then ANSWER="no answer within $seconds s"; fi
    ANSWER="\`$*\` has failed, so the state of the mesh is unknown: ${ANSWER:-exit code $code}"
    if [ "$code" = 124 ]; then return 2; else return 1; fi
}

ask_network() { try_network "$@" || cannot_tell "$ANSWER"; } # ip|wg ARGUMENTS

# Returns 0 for yes and 1 for no, and sets ANSWER to the output. If mesh.sh cannot tell, it returns 2 and sets the reason.
try_mesh() { # COMMAND that runs mesh.sh
    local code=0
    ANSWER=$(output_or_error "$@") || code=$?
    if [ "$code" -le 1 ]; then return "$code"; fi
    if [[ $ANSWER == *'mesh.sh: '* ]]; then
        ANSWER=${ANSWER##*mesh.sh: }
    else
        ANSWER="mesh.sh has ended with the exit code $code${ANSWER:+: $ANSWER}"
    fi
    return 2
}

# Prints the standard error only after a failure, so that a warning cannot pass for an answer.
output_or_error() { # COMMAND...
    local error code=0
    { error=$("$@" 2>&1 >&3) || code=$?; } 3>&1
    if [ "$code" != 0 ]; then printf '%s\n' "$error"; fi
    return "$code"
}

last_error_of_mesh() { # UNIT
    local unit=$1
    journalctl --quiet --output cat --unit "$unit" --lines 20 | sed -n 's/^mesh.sh: //p' | tail -n 1
}
