# --- problems --------------------------------------------------------------------------------------------------------
# Owns the one list of this node's problems, which `rancher-gen status` and the watcher of the alerts both read.

PROBLEM_LINES='' ADVICE_LINES=''

# KIND and NAME identify the problem over time. The text goes into a chat, so it must not quote a log or a program's output.
problem() { # KIND NAME TEXT
    report_row problems "$@"
    PROBLEM_LINES+="problem$TAB$1$TAB$2$TAB$3"$'\n'
}

# An open problem neither ends nor counts again.
undecided() { PROBLEM_LINES+="undecided$TAB$1$TAB$2"$'\n'; } # KIND NAME

# In a reason, the output of other programs follows the first colon.
service_problem() { # NAME REASON
    local reason=${2%%:*}
    problem service "$1" "$1 is not healthy: ${reason%%. *}"
}

# An event is an alert for so many seconds, so that three rounds of the watcher see it. `status` shows it for a day.
ALERT_SECONDS=600 WARNING_SECONDS=86400

# Names the command for a problem. It `looks`, `repairs` or `discards` something, and then PURPOSE has to say what.
# The operator runs a command that begins with `rancher-gen`. Any other one is for root on this node.
advise_on() { # KIND NAME PURPOSE COMMAND EFFECT
    report_row advice "$@"
    ADVICE_LINES+="advice$TAB$1$TAB$2$TAB$5$TAB$4"$'\n'
}

# The text ends with the command, so that it can be copied.
broken_promise() { # KIND NAME "PROBLEM. CONSEQUENCE" PURPOSE COMMAND EFFECT
    problem "$1" "$2" "$3. $4: $5"
    advise_on "$1" "$2" "${@:4}"
}

past_event() { # SECONDS since it happened, and the arguments of `broken_promise`
    if [ "$1" -lt "$ALERT_SECONDS" ]; then
        broken_promise "${@:2}"
    elif [ "$1" -lt "$WARNING_SECONDS" ]; then
        report_row problems "$2" "$3" "$4. $5: $6"
    fi
}

operator_command() { echo "rancher-gen $1 FILE${ENVIRONMENT:+ --environment $ENVIRONMENT}${2:+ $2}"; } # SUBCOMMAND [WORDS]
