#!/bin/bash
# The watcher of the alerts. Rendered by rancher-gen, the same on every node; node.conf says which.
#
#   watch.sh round    check this node, and write its note; a reporter also reads all notes, and sends the messages that are due
#   watch.sh test     on a reporter: send a test message and a heartbeat, and try to read all notes
#
# A timer starts a round each minute.
set -u

HERE=${BASH_SOURCE[0]%/*}
# It is in memory, so a full disk does not stop the watcher.
MEMORY=/run/rancher-gen-alerts
STATE=/var/lib/rancher-gen/alerts
SECRETS_FILE=/etc/rancher-gen/secrets.env
TAB=$'\t'

# From node.conf.
NODE='' ENVIRONMENT='' CLUSTER='' WEBHOOK='' HEARTBEAT='' PORT='' REPORTERS=''
declare -A ADDRESS_OF=() NODE_MEANS=() NODE_STOPS=() RECORDS_OF=() SERVICE_OF=() SERVICE_MEANS=()

. secrets/insert.sh

. secrets/mask.sh

. secrets/read.sh

. alerts/notes.sh

. alerts/decisions.sh

. alerts/records.sh

. alerts/message.sh

. alerts/delivery.sh

put() { printf %s "$2" >"$1.new" && mv -f "$1.new" "$1"; } # FILE TEXT

# The lines for `rancher-gen status`.
FINDINGS=''
finding() { FINDINGS+="$1$TAB$2$TAB$3"$'\n'; } # KIND NAME TEXT

report_round() {
    local key
    read_secrets "$SECRETS_FILE"
    load_records
    read_notes
    decide
    if [ -n "$OPENING$CLOSING" ]; then
        compose_message
        if send_message; then record_delivery; else finding alerts webhook "an alert is not delivered yet, because the webhook $FAILURE"; fi
    fi
    store_records || exit 1
    for key in "${!SEEN[@]}"; do
        if [[ $key == *' node -' ]] && is_confirmed "$key"; then finding neighbour "${key%% *}" "it cannot reach ${key%% *} on port $PORT"; fi
    done
}

# Its note then has the problem `machine`.
can_be_a_copy() { [[ $'\n'$OWN_LINES == *$'\n'"problem${TAB}machine$TAB"* ]]; }

# A copy would report that it cannot reach its original's cluster, and end that cluster's alerts. So it only says once what it is.
announce_copy() {
    local key="$NODE machine -"
    if [[ -z $WEBHOOK || $OWN_CONDITION == starting || -e $MEMORY/announced-copy ]]; then return; fi
    read_secrets "$SECRETS_FILE"
    read_note "$NODE" < <(seconds_up && echo "$UPTIME" && own_note)
    track "$key" "${SEEN[$key]}"
    add_lines problem "$key"
    frame_message
    if send_message; then put "$MEMORY/announced-copy" yes; fi
}

# The note and the heartbeat come last, so a round that breaks gives neither.
round() {
    { mkdir -p "$MEMORY" && exec 9>"$MEMORY/lock" && flock 9; } || exit 1
    export TMPDIR=$MEMORY
    check_this_node 9>&-
    # An original can lose its address more than once.
    if [ -e "$MEMORY/announced-copy" ] && ! can_be_a_copy; then rm -f "$MEMORY/announced-copy"; fi
    if can_be_a_copy; then
        announce_copy
        # It would hide a failure of the original.
        HEARTBEAT=''
    elif [ -n "$WEBHOOK" ]; then
        report_round
    else
        drop_records
    fi
    put "$MEMORY/note" "$(own_note)"$'\n' || exit 1
    if [[ -n $HEARTBEAT && -z $FAILURE ]] && may_beat && ! request "$HEARTBEAT"; then finding alerts heartbeat "the heartbeat $FAILURE"; fi
    put "$MEMORY/findings" "$FINDINGS"
}

tell_acceptance() {
    echo 'the webhook has accepted a test message'
    if [ "$STATUS" = 202 ]; then
        echo 'not verified: it has only queued the message, as Teams does even if its workflow fails. Look for it in the chat'
    else
        echo 'not verified: that the message appears in the right chat, and notifies somebody. Look for it there'
    fi
}

send_test() {
    local name code=0
    OWN_LINES=$(own_problems)
    if can_be_a_copy; then echo "this machine can be a copy of $NODE, so it sends nothing until a deployment names it" && return 1; fi
    read_secrets "$SECRETS_FILE"
    compose_test
    if send_message; then tell_acceptance; else code=1 && echo "the webhook $FAILURE"; fi
    if [ -n "$HEARTBEAT" ]; then
        if request "$HEARTBEAT"; then
            echo 'the heartbeat was accepted'
            echo 'not verified: that its receiver raises an alarm when the heartbeat stops'
        else
            code=1 && echo "the heartbeat $FAILURE"
        fi
    fi
    read_notes
    for name in "${!ADDRESS_OF[@]}"; do
        if [ "${CONDITION[$name]}" = silent ]; then code=1 && echo "it cannot reach $name on port $PORT"; fi
    done
    return "$code"
}

main() { # ACTION
    export LC_ALL=C
    # shellcheck source=/dev/null
    . "$HERE/node.conf" || exit 1
    case ${1-}/$WEBHOOK in
    round/*) round ;;
    test/?*) send_test ;;
    *) sed -n 's/^#   //p' "$HERE/watch.sh" >&2 && exit 2 ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
