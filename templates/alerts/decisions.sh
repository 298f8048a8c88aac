# --- decisions --------------------------------------------------------------------------------------------------------
# Owns the choice of the problems that this reporter announces or ends. All times are counted in rounds.
#
# Every reporter follows every problem. The first one that works announces it, and owns it until its end. The others see that
# in its note. If they do not, they announce the problem a little later, so a reporter that is cut off hides nothing.

# A problem counts when it was seen so often. The sightings need not be in a row.
SIGHTINGS_NEEDED=3
# A problem has ended when it was absent for so long. Each return doubles the time.
CALM_NEEDED=3 MOST_CALM_NEEDED=24
FORGET_AFTER=30
# The wait for each working reporter that comes earlier in the list.
PATIENCE=3
LONGEST_SILENCE=60

# The keys for the next message, one on each line.
OPENING='' CLOSING=''
# The number of working reporters before this one, and the services that are down because a node is.
AHEAD=0 EXPLAINED=''
# By key: the first other reporter that owns it.
declare -A CLAIMED_BY=()

comes_before() { [[ " ${REPORTERS// /  } " == *" $1 "*" $2 "* ]]; } # REPORTER REPORTER

has_ended() { [[ " $ENDED $ENDED_ELSEWHERE " == *" $1 "* ]]; } # ID

# The delay of an archive has lasted a minute when a node reports it, and no deployment excuses it.
is_urgent() { [[ $1 == *' archive '* ]]; } # KEY

is_confirmed() { [ "${SIGHTINGS[$1]-0}" -ge "$SIGHTINGS_NEEDED" ]; } # KEY

survey() {
    local name
    for name in $REPORTERS; do
        if [ "$name" = "$NODE" ]; then break; fi
        case ${CONDITION[$name]} in checked | unchecked) AHEAD=$((AHEAD + 1)) ;; esac
    done
    for name in "${!CONDITION[@]}"; do
        case ${CONDITION[$name]} in silent | starting) EXPLAINED+=" ${NODE_STOPS[$name]-} " ;; esac
    done
    if [ -n "$LOCKED" ]; then SILENCE=$((SILENCE + 1)); else SILENCE=0; fi
}

# Succeeds if this round tells whether a problem is present.
is_observed() { # KEY
    local node=${1%% *} rest=${1#* }
    if [[ $OWN_CONDITION == starting || -n ${UNDECIDED[$1]-} ]]; then return 1; fi
    if ((SILENCE > 0 && SILENCE <= LONGEST_SILENCE)) && ! is_urgent "$1"; then return 1; fi
    # Only a leader reports the archive, so the problem of a former one has not ended while the next one has it.
    if is_urgent "$1" && [[ -z ${SEEN[$1]-} && " ${!SEEN[*]} " == *" $rest "* ]]; then return 1; fi
    case ${rest%% *}/${CONDITION[$node]-removed} in
    node/* | */removed) ;;
    */silent) return 1 ;;
    watcher/*) ;;
    # The message about the silent node covers the tunnels to it.
    tunnel/checked) [ "${CONDITION[${rest#* }]-}" != silent ] ;;
    # The message about the node has named this service.
    service/checked) [[ $EXPLAINED != *" ${SERVICE_OF[-${rest#* }]-/} "* ]] ;;
    *) [ "${CONDITION[$node]}" = checked ] ;;
    esac
}

observe() { # KEY
    is_observed "$1" || return 0
    if [ -z "${SEEN[$1]-}" ]; then CALM[$1]=$((${CALM[$1]} + 1)) && return; fi
    if is_urgent "$1" && ! is_confirmed "$1"; then SIGHTINGS[$1]=$((SIGHTINGS_NEEDED - 1)); fi
    SIGHTINGS[$1]=$((${SIGHTINGS[$1]} + 1)) CALM[$1]=0 TEXT[$1]=${SEEN[$1]}
    if [ "${SIGHTINGS[$1]}" = "$SIGHTINGS_NEEDED" ]; then SINCE[$1]=$(date -u '+%F %R'); fi
}

close() { # KEY
    local twice=$((2 * ${NEEDED[$1]}))
    ENDED="${ID[$1]} ${ENDED:0:8000}"
    SIGHTINGS[$1]=0 CALM[$1]=0 WAITED[$1]=0 OWNER[$1]=- ID[$1]=- NEEDED[$1]=$((twice < MOST_CALM_NEEDED ? twice : MOST_CALM_NEEDED))
}

# Of two owners, the later one in the list gives way.
follow_others() {
    local key name id text
    for key in "${!TEXT[@]}"; do
        if [ "${OWNER[$key]}" != - ] && has_ended "${ID[$key]}"; then close "$key"; fi
    done
    while IFS=$TAB read -r name key id text _; do
        if [ -z "$text" ] || has_ended "$id" || comes_before "${CLAIMED_BY[$key]-/}" "$name"; then continue; fi
        CLAIMED_BY[$key]=$name
        track "$key" "$text"
        if [ "${OWNER[$key]}" != "$NODE" ] || comes_before "$name" "$NODE"; then OWNER[$key]=$name ID[$key]=$id; fi
    done <<<"$CLAIMS"
}

decide_unannounced() { # KEY
    # This reporter was cut off itself, and another one has said so.
    if [[ $1 == *' node -' && -z ${SEEN[$1]-} && -n ${CLAIMED_BY["$NODE node -"]-} ]]; then SIGHTINGS[$1]=0 WAITED[$1]=0; fi
    if is_confirmed "$1"; then
        if [ "${WAITED[$1]}" -ge "$((AHEAD * PATIENCE))" ]; then OPENING+=$1$'\n'; fi
        WAITED[$1]=$((${WAITED[$1]} + 1))
    elif [ "${CALM[$1]}" -ge "$FORGET_AFTER" ]; then
        forget "$1"
    fi
}

decide_announced() { # KEY
    local overdue=$((${CALM[$1]} - ${NEEDED[$1]}))
    if [ -z "${CLAIMED_BY[$1]-}" ] && [ "$AHEAD" = 0 ]; then OWNER[$1]=$NODE; fi
    if [ "${OWNER[$1]}" = "$NODE" ]; then
        if ((overdue >= 0)); then CLOSING+=$1$'\n'; fi
    elif [ -z "${CLAIMED_BY[$1]-}" ] && ((overdue >= AHEAD * PATIENCE)); then
        CLOSING+=$1$'\n'
    fi
}

decide() {
    local key
    survey
    follow_others
    for key in "${!SEEN[@]}"; do track "$key" "${SEEN[$key]}"; done
    for key in "${!TEXT[@]}"; do
        observe "$key"
        if [ "${OWNER[$key]}" = - ]; then decide_unannounced "$key"; else decide_announced "$key"; fi
    done
}

# A problem that has passed meanwhile also stays open for some rounds, so that the other reporters see its owner.
record_delivery() {
    local key
    while IFS= read -r key; do OWNER[$key]=$NODE ID[$key]=$RANDOM$RANDOM$RANDOM CALM[$key]=0; done < <(printf %s "$OPENING")
    while IFS= read -r key; do close "$key"; done < <(printf %s "$CLOSING")
}

# One node beats for all, so the working watchers do not hide a broken one.
may_beat() { [[ $AHEAD == 0 && ${CONDITION[*]} != *stale* && ${CONDITION[*]} != *unchecked* ]]; }
