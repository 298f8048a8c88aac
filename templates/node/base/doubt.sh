# --- questions without an answer -------------------------------------------------------------------------------------
# Owns the rule that a failed question counts neither as yes nor as no.
#
# Most questions run in a subshell, whose exit its caller can miss. So the reason goes into a pipe that all subshells share.
# While the pipe has a line, the program changes nothing, and cannot end with success.

exec {DOUBTS}<> <(:)

has_doubts() { read -rt 0 -u "$DOUBTS"; }

# Ends this shell. The pipe gets only the first reason, so it never fills up.
cannot_tell() { # REASON
    local reason=${1//$'\n'/ }
    has_doubts || printf '%s\n' "${reason:0:600}" >&"$DOUBTS"
    exit 1
}

stop_in_doubt() { if has_doubts; then exit 1; fi; }

# For the end of a program. It prints the reason and sets DOUBT, and fails if there is none.
explain_doubt() { # PROGRAM
    has_doubts && IFS= read -ru "$DOUBTS" DOUBT && echo "$1: $DOUBT" >&2
}
