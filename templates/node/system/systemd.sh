# --- systemd ---------------------------------------------------------------------------------------------------------
# Owns the one way to ask it. A question that it does not answer ends the run.

# Sets ANSWER, and fails if systemd does not answer.
try_systemd() { # ARGUMENTS
    local code=0
    { ANSWER=$(TZ=UTC systemctl "$@"); } 2>/dev/null || code=$?
    if [ "$code" = 0 ] || [ "$1" != show ]; then return "$code"; fi
    # Some versions before 233, also that of CentOS 7, fail for a property that they lack. Each unit has an id, so that shows an answer.
    ANSWER=$(TZ=UTC systemctl show -p Id "${@:2}" 2>/dev/null)
    [[ $'\n'$ANSWER == *$'\nId='* ]] || return 1
    if [[ " $* " != *' Id '* ]]; then ANSWER=$(sed /^Id=/d <<<"$ANSWER"); fi
}

systemd_cannot_tell() { cannot_tell "systemd does not answer \`systemctl $*\`, so nothing more was changed. Run this again when it does"; } # ARGUMENTS

ask_systemd() { try_systemd "$@" || systemd_cannot_tell "$@"; } # ARGUMENTS

property() { # UNIT NAME
    ask_systemd show -p "$2" "$1"
    if [ -n "$ANSWER" ]; then printf '%s\n' "${ANSWER#*=}"; fi
}

# The exit code is 3 for a unit that is not active, and 4 for an unknown one. Source: systemctl(1), "Exit status".
unit_is_active() { # UNIT
    systemctl -q is-active "$1" 2>/dev/null
    case $? in
    0) return 0 ;;
    3 | 4) return 1 ;;
    *) systemd_cannot_tell is-active "$1" ;;
    esac
}

# Sets ANSWER to a word such as `active` or `failed` for each unit, a line each.
read_unit_states() { # UNITS
    try_systemd is-active "$@"
    case $? in 0 | 3 | 4) ;; *) systemd_cannot_tell is-active "$@" ;; esac
}

unit_has_state() { read_unit_states "$1" && [[ $ANSWER =~ ^($2)$ ]]; } # UNIT STATE|STATE...
