# --- waiting ------------------------------------------------------------------------------------------------------
# Owns the lines that say what this script waits for, and how to end the wait. `rancher-gen deploy` prints them too.

announce_wait() { # SUBJECT [REMEDY]
    say "  waiting for $1. ${2:-Ctrl-C ends the wait, and the same command finishes the rest}"
}

# Runs a command in this shell, and announces the wait after SILENCE seconds. A line on descriptor 9 marks its end.
waiting_for() { # SUBJECT REMEDY|'' COMMAND...
    local outcome=0
    {
        "${@:3}" || outcome=$?
        echo >&9
    } 9> >(exec 4>&- 5>&- 8>&- && read -rt "${SILENCE:-3}" || [ "$?" -le 128 ] || { announce_wait "$1" "$2" && read -r; })
    return "$outcome"
}

# Like `sleep`, without a process for each call. Nobody writes to the pipe.
pause() { # SECONDS
    if [ -z "${SILENT_PIPE-}" ]; then exec {SILENT_PIPE}<> <(:); fi
    read -rt "$1" -u "$SILENT_PIPE" || true
}
