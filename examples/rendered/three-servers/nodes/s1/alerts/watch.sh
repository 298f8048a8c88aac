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

# Owns the insertion of secrets into texts.
# Shares: FILLED

# Appends a text to FILLED. `quoted` is for an environment file, and no encoding leaves the text as it is.
encode() { # url|json|shell|quoted|'' TEXT
    local LC_ALL=C sign quote=''
    case $1 in '') FILLED+=$2 && return ;; shell) quote=\' ;; quoted) quote=\" ;; esac
    FILLED+=$quote
    while IFS= read -r -d '' -n 1 sign; do
        case $1/$sign in
        url/[A-Za-z0-9._~-]) ;;
        url/*) printf -v sign %d "'$sign" && printf -v sign %%%02X "$((sign & 255))" ;;
        json/[\"\\] | quoted/[\"\\\$\`]) sign=\\$sign ;;
        json/[[:cntrl:]]) printf -v sign '\\u%04x' "'$sign" ;;
        shell/\') sign="'\\''" ;;
        esac
        FILLED+=$sign
    done < <(printf %s "$2")
    FILLED+=$quote
}

# Sets FILLED to the template on standard input, with the values of SECRET_VALUES. A reference without a name is literal text.
# shellcheck disable=SC2016 # that text starts with a dollar sign
insert_secrets() {
    local LC_ALL=C part more=yes reference='^[{][{] secret (([A-Za-z0-9_]+) (([a-z]+) )?)?[}][}](.*)$'
    IFS= read -r -d '$' FILLED || more=''
    while [ -n "$more" ]; do
        IFS= read -r -d '$' part || more=''
        if [[ ! $part =~ $reference ]]; then
            FILLED+=\$$part
        elif [ -z "${BASH_REMATCH[1]}" ]; then
            FILLED+='${{ secret '${BASH_REMATCH[5]}
        else
            part=${BASH_REMATCH[5]}
            encode "${BASH_REMATCH[4]}" "${SECRET_VALUES[${BASH_REMATCH[2]}]-}"
            FILLED+=$part
        fi
    done
}

# Owns the masking of secrets in the output of other programs. rancher-gen/src/deploy/secrets/mask.rs does the same for builds.

# Appends a command for sed to `commands` of the caller. Programs encode different signs, so each sign can have any of its forms.
add_mask() { # TEXT
    local byte code hex forms pattern=''
    # A very short text would garble the output.
    if [ "${#1}" -lt 4 ]; then return; fi
    while IFS= read -r -d '' -n 1 byte; do
        if [[ $byte == [A-Za-z0-9] ]]; then pattern+=$byte && continue; fi
        printf -v code %d "'$byte"
        printf -v hex '[%x%X][%x%X]' "$((code >> 4 & 15))" "$((code >> 4 & 15))" "$((code & 15))" "$((code & 15))"
        forms="%(25)?$hex|\\\\+(u00|x)$hex"
        case $byte in
        ' ') forms+='|\+' ;;
        $'\t') forms+='|\\t' ;;
        \') forms+="|'\\\\''|&#?[0-9a-z]+;" ;;
        [\"\<\>\&]) forms+='|&#?[0-9a-z]+;' ;;
        +) forms+='|-' ;;
        /) forms+='|_' ;;
        esac
        # JSON can have the code of a whole character in place of its first byte, and nothing for the further ones.
        if ((code & 128)); then
            if ((code & 64)); then forms+='|(\\+u[0-9A-Fa-f]{4}){1,2}'; else forms+='|'; fi
        fi
        if [[ '.[\*^$+?(){}|/' == *"$byte"* ]]; then byte=\\$byte; fi
        pattern+="(\\\\*$byte|$forms)"
    done < <(printf %s "$1")
    # The index puts longer texts first, because one value can contain another.
    commands[(1 << 50) - (${#1} << 24) + ${#commands[@]}]="s/$pattern/***/g"
}

# The Base64 form depends on the number of bytes before the value, such as the user of an HTTP login.
add_base64_masks() { # VALUE
    local before encoded skipped
    for before in '' x xx; do
        encoded=$(printf %s "$before$1" | base64 -w0)
        # The signs at both ends also have bits of the neighbours.
        encoded=${encoded:0:(${#before} + ${#1}) * 8 / 6} skipped=$(((${#before} * 8 + 5) / 6))
        add_mask "${encoded:skipped}"
    done
}

# Copies standard input line by line, with *** for the values: as they are, and encoded for URLs, JSON, HTML, shells or Base64.
mask_values() { # VALUES...
    local LC_ALL=C value line commands=()
    for value; do
        while read -r line || [ -n "$line" ]; do add_mask "$line"; done < <(printf %s "$value")
        if [[ ${#value} -ge 8 && $value != *$'\n'* ]]; then add_base64_masks "$value"; fi
    done
    # Other users could read a script in the arguments.
    LC_ALL=C stdbuf -oL sed -E -f <(printf '%s\n' ${commands[@]+"${commands[@]}"})
}

# Owns the reading of files with secrets, and the values to mask in logs.
# Shares: ENTRY_LINES ENTRY_NAMES SECRET_LINES SECRET_PROBLEMS SECRET_VALUES

# By the name of a secret: its value, and a line that systemd and shells both read as this value.
declare -A SECRET_VALUES=() SECRET_LINES=()
# The entries of the files in their order: the name, or nothing for a comment, and the text.
ENTRY_NAMES=() ENTRY_LINES=()
# All values, also the replaced ones, which a log can still contain.
ALL_VALUES=()
# A line for each unreadable file and each ambiguous entry. It never quotes the entry.
SECRET_PROBLEMS=''

unescape() { # TEXT SIGNS: sets VALUE to the text without the backslashes before these signs, and without continued line ends
    local sign part
    VALUE=$1
    if [[ $1 != *\\* ]]; then return; fi
    {
        IFS= read -r -d "\\" VALUE
        while IFS= read -r -d '' -n 1 sign; do
            # shellcheck disable=SC2053 # SIGNS is a pattern
            if [ "$sign" = $'\n' ]; then sign=''; elif [[ $sign != $2 ]]; then sign=\\$sign; fi
            IFS= read -r -d "\\" part
            VALUE+=$sign$part
        done
    } < <(printf %s "$1")
}

# Reads a value as systemd does. IS_PORTABLE is set if shells and all versions of systemd read the text in the same way.
# shellcheck disable=SC2016 # the patterns match a dollar sign
read_value() { # TEXT: sets VALUE or PROBLEM; fails if a quote is still open
    local after='' double='^"(([^"\]|\\.)*)"(.*)$' single="^'([^']*)'(.*)\$" portable='^"([^"\$`]|\\["\$`])*"$'
    case $1 in
    \"*)
        [[ $1 =~ $double ]] || return 1
        after=${BASH_REMATCH[3]}
        unescape "${BASH_REMATCH[1]}" '["\\$`]'
        if [[ $1 =~ $portable ]]; then IS_PORTABLE=yes; fi
        ;;
    \'*)
        [[ $1 =~ $single ]] || return 1
        VALUE=${BASH_REMATCH[1]} after=${BASH_REMATCH[2]}
        if [[ $1 != *\\* ]]; then IS_PORTABLE=yes; fi
        ;;
    *[[:blank:]]\#*) PROBLEM='it is unclear whether # starts a comment. Put the value in quotes, or the comment on a line of its own' ;;
    *\\ | *\\[[:alnum:]]*) PROBLEM='a backslash would be lost. Put the value in single quotes' ;;
    *)
        unescape "$1" '?'
        if [[ $1 != *[[:blank:]\"\'\$\`\\\;\&\|\<\>\(\)~]* ]]; then IS_PORTABLE=yes; fi
        ;;
    esac
    if [ -n "$after" ]; then PROBLEM='text follows the closing quote. Check the quotes, and put a comment on a line of its own'; fi
}

trimmed() { # TEXT: sets TRIMMED to the text without blanks at its end
    TRIMMED=$1
    while [[ $TRIMMED == *[[:blank:]] ]]; do TRIMMED=${TRIMMED%?}; done
}

read_secrets() { # FILE: a later entry of a name wins
    local LC_ALL=C line number=0 first name text exported VALUE PROBLEM IS_PORTABLE TRIMMED FILLED
    local -A earlier=()
    local entry='^[[:blank:]]*(export[[:blank:]]+)?([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*)$' comment='^[[:blank:]]*([#;](.*))?$'
    if [ ! -r "$1" ]; then
        SECRET_PROBLEMS+="  $1: it is missing, or this user may not read it"$'\n'
        return
    fi
    if command -v iconv >/dev/null && ! iconv -f UTF-8 -t UTF-8 "$1" >/dev/null 2>&1; then
        SECRET_PROBLEMS+="  $1: it cannot be read as UTF-8. Save it with this encoding"$'\n'
        return
    fi
    while IFS= read -r line || [ -n "$line" ]; do
        number=$((number + 1)) line=${line%$'\r'} name='' PROBLEM='' IS_PORTABLE=''
        first=$number line=${line#$'\xef\xbb\xbf'} text=$line
        if [[ $line =~ $comment ]]; then
            if [[ ${BASH_REMATCH[1]} == \;* ]]; then line="#${BASH_REMATCH[2]}"; fi
            if [[ $line == *\\ ]]; then PROBLEM='old versions of systemd continue this comment on the next line. Remove the last backslash'; fi
        elif [[ $line =~ $entry ]]; then
            exported=${BASH_REMATCH[1]} name=${BASH_REMATCH[2]} text=${BASH_REMATCH[3]}
            # Shells read `A= # x` as an empty value and a comment.
            if [[ ${line#*=} == [[:blank:]]* && $text == \#* ]]; then text=" $text"; fi
            until trimmed "$text" && read_value "$TRIMMED"; do
                # Only a line with a quote can end the value.
                while IFS= read -r line || [ -n "$line" ]; do
                    number=$((number + 1)) text+=$'\n'${line%$'\r'}
                    if [[ $line == *"${text:0:1}"* ]]; then continue 2; fi
                done
                PROBLEM='the quote is not closed'
                break
            done
            line=$name=$TRIMMED
            if [ -z "$PROBLEM" ] && [ -n "$exported" ] && [ "${earlier[$name]-$VALUE}" != "$VALUE" ]; then
                PROBLEM='systemd ignores a line with export, and uses the earlier value of this name. Remove one of the two'
            fi
        else
            PROBLEM='expected NAME=VALUE. A value of several lines needs quotes'
        fi
        if [[ $text == *$'\r'* ]]; then PROBLEM='it contains a carriage return. Save the file with LF line endings'; fi
        if [ -n "$PROBLEM" ]; then
            SECRET_PROBLEMS+="  $1:$first: $PROBLEM"$'\n'
            continue
        fi
        if [ -n "$name" ]; then
            if [ -z "$IS_PORTABLE" ]; then FILLED='' && encode quoted "$VALUE" && line=$name=$FILLED; fi
            # shellcheck disable=SC2034 # only install.sh writes the lines
            SECRET_VALUES[$name]=$VALUE SECRET_LINES[$name]=$line earlier[$name]=$VALUE
            ALL_VALUES+=("$VALUE")
        fi
        ENTRY_NAMES+=("$name") ENTRY_LINES+=("$line")
    done <"$1"
}

# Copies standard input without the values of secrets, for the output of other programs.
# If a secret cannot be read, it prints that error instead.
without_secrets() {
    local text part
    text=$(cat)
    if [ -z "$text" ]; then return; fi
    # An action such as a restart has had no other reason to read the secrets.
    if [[ ${#ALL_VALUES[@]} == 0 && -e ${SECRETS_FILE-} ]]; then read_secrets "$SECRETS_FILE"; fi
    if [ -n "$SECRET_PROBLEMS" ]; then
        read -r part < <(printf %s "$SECRET_PROBLEMS")
        echo "not shown, because the secrets to mask cannot be read: $part"
        return
    fi
    printf '%s\n' "$text" | mask_values ${ALL_VALUES[@]+"${ALL_VALUES[@]}"}
}

# --- notes ------------------------------------------------------------------------------------------------------------
# Owns the note that each node offers on its port, and the facts that a reporter takes from all notes.
#
# A note has the lines of `install.sh --problems`. A reporter adds `told KEY ID TEXT` for each open problem that it has announced,
# and `ended IDS`. The last line is `round NODE UPTIME CONDITION`. A key is `NODE KIND NAME`.

# The rounds after a boot in which services can still be starting.
BOOT_ROUNDS=3
CHECK_SECONDS=120
STALE_SECONDS=300
AT_ONCE=64
NOT_ASCII=$'\x80-\xff'

OWN_LINES='' OWN_CONDITION=checked
# By node: `checked`, `starting`, `unchecked` if its checks fail, `stale` if its watcher fails, or `silent`.
declare -A CONDITION=()
# By key: the text of each present problem, and a mark if the node cannot tell now.
declare -A SEEN=() UNDECIDED=()
# By key: the command that the node advises, and whether that `looks`, `repairs` or `discards`.
declare -A COMMAND_FOR=() EFFECT_FOR=()
# The `told` lines of the other reporters with their names, and the ids of their `ended` lines.
CLAIMS='' ENDED_ELSEWHERE=''
LOCKED=''
# By node: the number and the result of the last deployment that has reached it, and the goal if the cluster is rolled back.
declare -A DEPLOYMENT_OF=() RESULT_OF=() ROLLBACK_OF=()

own_problems() { timeout -k 5 "$CHECK_SECONDS" bash "$HERE/install.sh" --problems; }

seconds_up() { IFS=. read -r UPTIME _ </proc/uptime; }

check_this_node() {
    local rounds=0
    if [ -s "$MEMORY/rounds" ]; then rounds=$(<"$MEMORY/rounds"); fi
    if [ "$rounds" -lt "$BOOT_ROUNDS" ]; then OWN_CONDITION=starting && put "$MEMORY/rounds" "$((rounds + 1))"; fi
    OWN_LINES=$(own_problems) || OWN_LINES='' OWN_CONDITION=unchecked
}

own_note() {
    seconds_up
    printf '%s\n' "$OWN_LINES"
    print_claims
    printf 'round\t%s\t%s\t%s\n' "$NODE" "$UPTIME" "$OWN_CONDITION"
}

# The node sends its uptime first, so the age of a note needs no common clock.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
fetch_note() { timeout 5 bash -c 'exec head -c 500000 <"/dev/tcp/$1/$2"' - "${ADDRESS_OF[$1]}" "$PORT" 2>/dev/null; } # NODE

read_notes() {
    local folder name count=0
    folder=$(mktemp -d) || exit 1
    for name in "${!ADDRESS_OF[@]}"; do
        if [ "$name" = "$NODE" ]; then seconds_up && echo "$UPTIME" && own_note; else fetch_note "$name"; fi >"$folder/$name" &
        if ((++count % AT_ONCE == 0)); then wait; fi
    done
    wait
    for name in "${!ADDRESS_OF[@]}"; do read_note "$name" <"$folder/$name"; done
    rm -r "$folder"
    find_skipped_nodes
}

# A node cannot know by itself that a deployment has passed it by.
find_skipped_nodes() {
    local name last=0 goal='' command="rancher-gen deploy FILE${ENVIRONMENT:+ --environment $ENVIRONMENT}"
    for name in "${!DEPLOYMENT_OF[@]}"; do
        if [ "${DEPLOYMENT_OF[$name]}" -gt "$last" ]; then last=${DEPLOYMENT_OF[$name]} goal=${ROLLBACK_OF[$name]-}; fi
    done
    # After a rollback, the operator's file can still have the release that failed.
    if [ -n "$goal" ]; then command="${command/deploy/rollback} --to $goal"; fi
    for name in "${!DEPLOYMENT_OF[@]}"; do
        if [ "${DEPLOYMENT_OF[$name]}" = "$last" ]; then
            # Each node records the start, so only the end shows that it is up to date.
            case ${RESULT_OF[$name]} in failed | unfinished) UNDECIDED["$name version -"]=yes ;; esac
            continue
        fi
        replace_installations "$name" "$command"
        COMMAND_FOR["$name version -"]=$command EFFECT_FOR["$name version -"]=repairs
        SEEN["$name version -"]="$name has missed deployment $last. It can serve an earlier version than the other nodes. To bring it up to date: $command"
    done
}

# A skipped node chooses between `deploy` and `rollback` by a history that is out of date. Only the file has a machine's new address.
replace_installations() { # NODE COMMAND
    local key advised
    for key in "${!COMMAND_FOR[@]}"; do
        advised=${COMMAND_FOR[$key]}
        if [[ $key != "$1 "* || $key == "$1 machine "* || ${EFFECT_FOR[$key]} != repairs ]]; then continue; fi
        if [[ $advised != 'rancher-gen deploy '* && $advised != 'rancher-gen rollback '* ]]; then continue; fi
        if [[ ${SEEN[$key]-} == *"$advised" ]]; then SEEN[$key]=${SEEN[$key]%"$advised"}$2; fi
        COMMAND_FOR[$key]=$2
    done
}

read_note() { # NODE, with its answer on standard input
    local lines line number='(0|[1-9][0-9]{0,11})' condition=stale pattern
    mapfile -t lines
    if [ "${#lines[@]}" = 0 ]; then CONDITION[$1]=silent SEEN["$1 node -"]="$1 does not answer" && return; fi
    pattern="^$number round$TAB(.*)$TAB$number$TAB(checked|starting|unchecked)\$"
    if [[ "${lines[0]%%.*} ${lines[${#lines[@]} - 1]}" =~ $pattern && ${BASH_REMATCH[2]} == "$1" ]] &&
        ((BASH_REMATCH[1] - BASH_REMATCH[3] <= STALE_SECONDS)); then
        condition=${BASH_REMATCH[4]}
        for line in "${lines[@]}"; do # never empty
            # No remaining character has a meaning in JSON, in a chat's block of code, or in a subscript of Bash.
            line=${line//[^A-Za-z0-9$NOT_ASCII$TAB ._,:;%()\/+=@-]/}
            # The name of a unit keeps its `@`. At the start of a word, it could notify a whole channel.
            while [[ $line =~ ^(.*[^A-Za-z0-9])@([^0-9].*)$ ]]; do line=${BASH_REMATCH[1]}${BASH_REMATCH[2]}; done
            read_line "$1" "$line"
        done
    fi
    CONDITION[$1]=$condition
    case $condition in
    stale) SEEN["$1 watcher -"]="$1: its watcher does not run" ;;
    unchecked) SEEN["$1 watcher -"]="$1: its checks fail or hang" ;;
    esac
}

read_line() { # NODE LINE
    local word kind name text number result goal effect command
    case $2 in
    locked) LOCKED=yes ;;
    deployment*)
        IFS=$TAB read -r _ number result goal _ <<<"$2"
        if [[ $number =~ ^[1-9][0-9]{0,11}$ ]]; then DEPLOYMENT_OF[$1]=$number RESULT_OF[$1]=$result; fi
        if [[ $goal =~ ^[1-9][0-9]{0,11}$ ]]; then ROLLBACK_OF[$1]=$goal; fi
        ;;
    problem* | undecided*)
        IFS=$TAB read -r word kind name text _ <<<"$2"
        if [ "$word" = undecided ]; then UNDECIDED["$1 $kind $name"]=yes; else : "${SEEN["$1 $kind $name"]:=$1: ${text:0:600}}"; fi
        ;;
    advice*)
        IFS=$TAB read -r _ kind name effect command _ <<<"$2"
        : "${COMMAND_FOR["$1 $kind $name"]:=${command:0:600}}" "${EFFECT_FOR["$1 $kind $name"]:=$effect}"
        ;;
    told"$TAB"*) if is_other_reporter "$1"; then CLAIMS+=$1${2#told}$'\n'; fi ;;
    ended"$TAB"*) if is_other_reporter "$1"; then ENDED_ELSEWHERE+=" ${2#*"$TAB"}"; fi ;;
    esac
}

is_other_reporter() { [[ $1 != "$NODE" && " $REPORTERS " == *" $1 "* ]]; } # NODE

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

# --- records ----------------------------------------------------------------------------------------------------------
# Owns a reporter's memory between its rounds.

# By key: the rounds with the problem, the rounds since the last of them, those that its end needs, and those that it has waited.
declare -A SIGHTINGS=() CALM=() NEEDED=() WAITED=()
# By key: the reporter that owns it and the id of its announcement, or `-`; the time of its confirmation; its last text.
declare -A OWNER=() ID=() SINCE=() TEXT=()
# The ids of the last announcements that have ended, and the rounds of the present deployment.
ENDED='' SILENCE=0

set_record() { # KEY, and its eight values
    SIGHTINGS[$1]=$2 CALM[$1]=$3 NEEDED[$1]=$4 WAITED[$1]=$5 OWNER[$1]=$6 ID[$1]=$7 SINCE[$1]=$8 TEXT[$1]=$9
}

track() { [ -n "${TEXT[$1]-}" ] || set_record "$1" 0 0 "$CALM_NEEDED" 0 - - - "$2"; } # KEY TEXT

forget() { unset "TEXT[$1]"; } # KEY

# It skips the lines that a power loss has damaged.
load_records() {
    local file=$MEMORY/records fields
    if [ ! -e "$file" ]; then file=$STATE/records; fi
    if [ ! -e "$file" ]; then return; fi
    while IFS=$TAB read -ra fields; do
        case ${#fields[@]}/${fields[0]-} in
        2/silence) SILENCE=${fields[1]} ;;
        2/ended) ENDED=${fields[1]} ;;
        9/*) set_record "${fields[@]}" ;; # never empty
        esac
    done <"$file"
}

# The copy on the disk is for the next boot, and can fail.
store_records() {
    local key line text="silence$TAB$SILENCE"$'\n'"ended$TAB$ENDED"$'\n'
    for key in "${!TEXT[@]}"; do
        printf -v line '%s\t' "$key" "${SIGHTINGS[$key]}" "${CALM[$key]}" "${NEEDED[$key]}" "${WAITED[$key]}" "${OWNER[$key]}" "${ID[$key]}" "${SINCE[$key]}"
        text+=$line${TEXT[$key]}$'\n'
    done
    if [[ ! -e $STATE/records || $(<"$STATE/records")$'\n' != "$text" ]]; then
        mkdir -p "$STATE" && put "$STATE/records" "$text"
    fi 2>/dev/null
    put "$MEMORY/records" "$text"
}

# A former reporter must not end old problems when it gets the role again.
drop_records() { [ ! -e "$STATE/records" ] || rm -f "$STATE/records" "$MEMORY/records"; }

print_claims() {
    local key
    for key in "${!TEXT[@]}"; do
        if [ "${OWNER[$key]}" = "$NODE" ]; then printf 'told\t%s\t%s\t%s\n' "$key" "${ID[$key]}" "${TEXT[$key]}"; fi
    done
    printf 'ended\t%s\n' "$ENDED"
}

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

# --- delivery ---------------------------------------------------------------------------------------------------------
# Owns the requests to the webhook and the heartbeat.

# The reason why the last request has failed. It has no part of the URL or of the answer.
FAILURE=''
# The HTTP status of the last request.
STATUS=''

# The URL is on no command line. A redirect counts as a failure, because it often leads to a login page.
request() { # SECRET [OPTIONS of curl]
    local FILLED=''
    encode json "${SECRET_VALUES[$1]-}"
    STATUS=$(curl -q --silent --globoff --proto =http,https --max-time 10 --output /dev/null --write-out '%{http_code}' \
        --config <(printf 'url = "%s"\n' "$FILLED") "${@:2}" 2>/dev/null)
    case $?/$STATUS in
    */2??) return 0 ;;
    0/*) FAILURE="answers with status $STATUS. Check the secret $1" ;;
    [123]/*) FAILURE="has no valid URL. Check the secret $1" ;;
    6/*) FAILURE="has a host name that does not resolve. Check the secret $1" ;;
    35/* | 51/* | 60/* | 77/*) FAILURE='has no TLS certificate that this node trusts' ;;
    127/*) FAILURE='needs curl. Install it on this node' ;;
    *) FAILURE="does not answer. Check the secret $1, and \`traffic-to\` of \`alerts\`" ;;
    esac
    return 1
}

# The workflows of Teams post only cards. A TextRun, unlike a TextBlock, has no Markdown. Source: adaptivecards.io, schema 1.2.
teams_card() {
    local line blocks=''
    while IFS= read -r line; do
        blocks+=",{\"type\":\"RichTextBlock\",\"inlines\":[{\"type\":\"TextRun\",\"text\":\"$line\"}]}"
    done <<<"$MESSAGE"
    printf '{"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","contentUrl":null,'
    printf '"content":{"type":"AdaptiveCard","version":"1.2","msteams":{"width":"Full"},"body":[%s]}}]}' "${blocks#,}"
}

# In a block of code, chats find no emphasis in a name. Mattermost has no fixed host, and reads `text` of the general form.
payload() { # URL
    local text="\"\`\`\`\\n${MESSAGE//$'\n'/\\n}\\n\`\`\`\"" discord='^https://([a-z]+\.)?discord(app)?\.com/'
    local teams='^https://[^/?#]*\.(logic\.azure\.(com|us)|api\.powerplatform\.com|webhook\.office\.com)(:443)?/'
    # Google Chat refuses any other field.
    if [[ $1 == https://hooks.slack.com/* || $1 == https://chat.googleapis.com/* || $1 =~ $discord && ${1%%\?*} == */slack ]]; then
        printf '{"text":%s}' "$text"
    elif [[ $1 =~ $teams ]]; then
        teams_card
    elif [[ $1 =~ $discord ]]; then
        printf '{"content":%s,"allowed_mentions":{"parse":[]}}' "$text"
    else
        printf '{"text":%s,"cluster":"%s","environment":"%s","reporter":"%s","command":"%s","alerts":[%s]}' \
            "$text" "$CLUSTER" "$ENVIRONMENT" "$NODE" "$NEXT" "${OBJECTS#,}"
    fi
}

# A cut can have split a character, and a receiver refuses JSON that is not UTF-8.
whole_characters() { if command -v iconv >/dev/null; then iconv -c -f UTF-8 -t UTF-8; else tr -d "$NOT_ASCII"; fi; }

send_message() {
    request "$WEBHOOK" --header 'Content-Type: application/json' --header Expect: --data-binary @- \
        < <(payload "${SECRET_VALUES[$WEBHOOK]-}" | whole_characters)
}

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
