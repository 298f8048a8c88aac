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
