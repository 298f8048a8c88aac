# --- the result for programs, which --result prints as the last line ----------------------------------------------
# Owns the output for people and for programs, and the end of a run that fails.

declare -A RESULT=() RESULT_LISTS=()

# These set JSON, because a subshell for each value would take most of the time of a report.
to_json() { # TEXT
    JSON=${1//\\/\\\\}
    JSON=${JSON//\"/\\\"} JSON=${JSON//$'\n'/\\n} JSON=${JSON//$'\t'/\\t}
    JSON=\"${JSON//[[:cntrl:]]/}\"
}

to_json_list() { # TEXTS
    local text list=''
    for text; do to_json "$text" && list+=,$JSON; done
    JSON="[${list#,}]"
}

json() { to_json "$1" && printf %s "$JSON"; } # TEXT

json_list() { to_json_list "$@" && printf %s "$JSON"; } # TEXTS

report() { RESULT[$1]=$2; } # KEY JSON

report_string() { to_json "$2" && report "$1" "$JSON"; } # KEY TEXT

report_item() { RESULT_LISTS[$1]+=${RESULT_LISTS[$1]:+,}$2; } # KEY JSON

report_text() { # KEY TEXT: appends to a list
    if [ -n "$WITH_RESULT" ]; then to_json "$2" && report_item "$1" "$JSON"; fi
}

report_row() { # KEY TEXTS: appends them to a list, as a list
    if [ -n "$WITH_RESULT" ]; then to_json_list "${@:2}" && report_item "$1" "$JSON"; fi
}

print_result() {
    local key line=''
    for key in "${!RESULT[@]}"; do line+=",\"$key\":${RESULT[$key]}"; done
    for key in "${!RESULT_LISTS[@]}"; do line+=",\"$key\":[${RESULT_LISTS[$key]}]"; done
    printf 'result {%s}\n' "${line#,}"
}

say() {
    stop_in_doubt
    echo "$*"
    case $* in
    '  note: '*) report_text notes "${1#'  note: '}" ;;
    '  still to do: '*) report_text to-do "${1#'  still to do: '}" ;;
    esac
}

# Tells `rancher-gen deploy` what the node does from now on. Its `deploy/activity.rs` has the words for each id.
progress() { # ID [NAME]
    if [ -n "$WITH_PROGRESS" ]; then echo "progress $*"; fi
}

die() {
    # The message could be a conclusion from a missing answer.
    stop_in_doubt
    echo "install.sh: $*" >&2
    advise_on_accepting
    report_string error "$*"
    exit 1
}
