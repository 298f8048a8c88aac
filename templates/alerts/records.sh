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
