# --- the member and the voter of a database with `placement` ---------------------------------------------------------
# Owns the problems that the program of the member reports, and the crashes of the voter.

# The leader before this one, and the fault of its disk if it has given up the lead for that.
PREDECESSOR='' FAULT_OF_PREDECESSOR=''

check_database() {
    local name
    for name in $INSTALLED_PROCESSES; do
        if is_installed_database "$name"; then
            check_data_member "$name"
        elif find_process_setting "$ETC" "$name" votes-for && [ -n "$PROCESS_SETTING" ]; then
            check_voter "$name"
        fi
    done
}

check_data_member() { # PROCESS
    local lines key kind text command effect
    if ! lines=$(print_member_report); then
        for kind in member archive vanished-archive; do undecided "$kind" "$1"; done
        return
    fi
    while IFS=$TAB read -r key kind text command effect; do
        case $key in
        state) report database "$kind" ;;
        predecessor) PREDECESSOR=$kind FAULT_OF_PREDECESSOR=$text ;;
        problem) problem "$kind" "$1" "$text" ;;
        advice) advise_on "$kind" "$1" "$text" "$command" "$effect" ;;
        operator-advice) advise_on "$kind" "$1" "$text" "$(operator_command "${command%% *}" "$(cut -s -d' ' -f2- <<<"$command")")" "$effect" ;;
        esac
    done <<<"$lines"
}

# The leader of etcd knows how much a voter has stored. With less, as after a reset to a snapshot, the voter panics at each start.
check_voter() { # PROCESS
    find_process_setting "$ETC" "$1" unit
    if [[ $PROBLEM_LINES != *"problem${TAB}service$TAB$1$TAB"* ]] || ! has_just_panicked "$PROCESS_SETTING"; then return; fi
    report has-crashing-voter true
    problem member "$1" "$1 keeps crashing on its data, as after a reset to a snapshot"
    advise_on member "$1" 'To set that data aside, and let it join again' "$(operator_command deploy)" repairs
}
