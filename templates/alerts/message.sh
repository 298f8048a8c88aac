# --- the message ------------------------------------------------------------------------------------------------------
# Owns its words. All changes of a round share one message.

# Discord accepts 2,000 characters.
LONGEST_TEXT=1400

# The text for people, its last line, and the JSON objects for programs.
MESSAGE='' NEXT='' OBJECTS='' LEFT_OUT=0

# Generated from node/problems.txt.
PROMISES='machine firewall gap tunnel memory docker data copy mount version timer restart'

# The text of such a problem has its consequence, and ends with the command that repairs it.
is_promise() { [[ " $PROMISES " == *" $1 "* ]]; } # KIND

# Sets COMMAND and EFFECT. Without advice from the node, the command only looks.
find_advice() { # NODE KIND NAME
    local service=${SERVICE_OF[-$3]-} file="FILE${ENVIRONMENT:+ --environment $ENVIRONMENT}"
    COMMAND=${COMMAND_FOR["$1 $2 $3"]-} EFFECT=${EFFECT_FOR["$1 $2 $3"]-looks}
    if [ -n "$COMMAND" ]; then return; fi
    case $2/$service in
    service/?* | job/?*) COMMAND="rancher-gen logs $file $service --node $1" ;;
    *) COMMAND="rancher-gen status $file" ;;
    esac
}

# People paste this line without reading the others, so it never discards anything.
next_command() { # NODE KIND NAME
    find_advice "$@"
    if [ "$EFFECT" = discards ]; then find_advice - - -; fi
    NEXT=$COMMAND
    if [[ $NEXT != 'rancher-gen '* ]]; then NEXT="on $1: $NEXT"; fi
}

# The meanings are rendered for one failure at a time.
count_failures() {
    local key
    FAILURES=0
    for key in "${!SEEN[@]}"; do
        case ${key#* } in 'node '* | 'service '*) if is_observed "$key"; then FAILURES=$((FAILURES + 1)); fi ;; esac
    done
}

describe_problem() { # KEY NODE KIND NAME: sets LINE
    local meaning='' delay=''
    case $3 in
    node) meaning=${NODE_MEANS[$2]-} ;;
    service) meaning=${SERVICE_MEANS[${SERVICE_OF[-$4]-/}]-} ;;
    esac
    if [ -n "$meaning" ] && [ "$FAILURES" -gt 1 ]; then meaning+=' The other failures can stop more.'; fi
    case $3 in
    # The cause can also be a cut link, or the reporter's own network.
    node) if [ -n "${RECORDS_OF[$2]-}" ]; then meaning+=" If requests to $2 fail for you too, remove ${RECORDS_OF[$2]}."; fi ;;
    watcher) meaning="Problems of $2 go unnoticed." ;;
    backup) meaning='Newer data would be lost with its disk.' ;;
    job) case $4 in check-backup-*) meaning='The newest backup may not restore.' ;; esac ;;
    disk) meaning='Services cannot write there once it is full.' ;;
    certificate | domain) meaning='Clients refuse a certificate that is not valid.' ;;
    esac
    if [ "${WAITED[$1]}" -gt 1 ]; then delay=" (Delayed since ${SINCE[$1]} UTC.)"; fi
    # Nothing follows a command, so that it can be copied.
    if is_promise "$3"; then LINE="PROBLEM$delay: ${TEXT[$1]}"; else LINE="PROBLEM: ${TEXT[$1]}.${meaning:+ $meaning}$delay"; fi
}

describe_end() { # KEY NODE KIND: sets LINE
    local text=${TEXT[$1]}
    if is_promise "$3"; then text=${text%%. *}; fi
    case ${ADDRESS_OF[$2]:+present}/$3 in
    /*) LINE="RESOLVED: $2 has left the topology." ;;
    */node) LINE="RESOLVED: $2 answers again.${RECORDS_OF[$2]:+ Once it is healthy, restore ${RECORDS_OF[$2]}.}" ;;
    *) LINE="RESOLVED. The problem was: $text." ;;
    esac
}

# Nodes come first, because they explain the most.
add_lines() { # problem|resolved KEYS
    local key node kind name LINE
    while IFS= read -r key; do
        read -r node kind name <<<"$key"
        if [ "$1" = problem ]; then describe_problem "$key" "$node" "$kind" "$name"; else describe_end "$key" "$node" "$kind"; fi
        if [ "$1/$NEXT" = problem/ ]; then next_command "$node" "$kind" "$name"; fi
        if ((${#MESSAGE} + ${#LINE} < LONGEST_TEXT)) || [ -z "$MESSAGE" ]; then
            MESSAGE+=${LINE:0:LONGEST_TEXT}$'\n'
        else
            LEFT_OUT=$((LEFT_OUT + 1))
        fi
        OBJECTS+=",{\"state\":\"$1\",\"node\":\"$node\",\"kind\":\"$kind\",\"name\":\"$name\",\"text\":\"$LINE\""
        if [ "$1" = problem ]; then
            find_advice "$node" "$kind" "$name"
            OBJECTS+=",\"command\":\"$COMMAND\",\"effect\":\"$EFFECT\""
        fi
        OBJECTS+='}'
    done < <(grep ' node -$' <<<"$2" | sort -V && grep -v -e ' node -$' -e '^$' <<<"$2" | sort -V)
}

frame_message() {
    if [ -z "$NEXT" ]; then next_command - - -; fi
    MESSAGE="$CLUSTER${ENVIRONMENT:+ ($ENVIRONMENT)}, reported by $NODE"$'\n'"${MESSAGE}Next: $NEXT"
}

compose_message() {
    count_failures
    add_lines problem "$OPENING"
    add_lines resolved "$CLOSING"
    if [ "$LEFT_OUT" != 0 ]; then MESSAGE+="And $LEFT_OUT more."$'\n' NEXT=''; fi
    frame_message
}

compose_test() {
    MESSAGE=$'TEST: alerts arrive here.\n'
    frame_message
}
