# --- data that the predecessor of this machine had -------------------------------------------------------------------
# Owns the list of these folders, and holds their services back while they are empty. Nobody watches a first boot, so it cannot refuse.
# Shares: EXPECTED HELD_BACK

# A folder or volume on each line, until a service claims it.
EXPECTED=$STATE/expected-data
# NAME<tab>SERVICE for each container, process or job that waits for the data of a service.
HELD_BACK=$STATE/held-back

record_expected() { # FOLDER|VOLUME
    is_claimed "$1" || grep -qsxF -- "$1" "$EXPECTED" || append_lines "$EXPECTED" "$1"
}

# Prints the lines of HELD_BACK for this run.
waits_for_data() {
    local service folder path
    if ! live || [ ! -e "$EXPECTED" ] || [ ! -e "$HERE/needs.list" ]; then return; fi
    while IFS=$TAB read -r service folder; do
        if is_left "$service" || ! grep -qxF -- "$folder" "$EXPECTED"; then continue; fi
        if path=$(locate_data "$folder") && ! is_empty "$path"; then continue; fi
        awk -F"$TAB" -v service="$service" '$2 == service' "$HERE/needs.list"
    done <"$HERE/data" | sort -u
}

why_held_back() { # SERVICE
    local remedy='Restore the data and deploy'
    if [ -e "$HERE/backups/$1" ] || [ -e "$ETC/backups/$1" ]; then remedy="Run \`rancher-gen restore FILE $1\`"; fi
    echo "it is held back, because this machine lacks the data of $1. $remedy, or start without it: rancher-gen deploy --leave $1"
}

# Prints a service whose missing data keeps a job or one of its servers from starting.
data_missing_for() { # JOB
    waits_for_data | awk -F"$TAB" -v names=" $1 $(job_field "$1" 4) " 'index(names, " " $1 " ") { print $2 }' | grep -m1 .
}

is_held_back() { [ -e "$HELD_BACK" ] && has_line "$(cut -f1 "$HELD_BACK")" "$1"; } # NAME

# Comes before the claims. A folder stays expected as long as any service that has it is held back.
record_held_back() {
    local lines name service
    if [ ! -e "$EXPECTED" ] || [ -n "$DRY" ]; then return; fi
    lines=$(waits_for_data)
    if [ -z "$lines" ]; then change rm -f "$HELD_BACK" "$EXPECTED" && return; fi
    put_setting "$HELD_BACK" "$lines"
    put_setting "$EXPECTED" "$(awk -F"$TAB" 'NR == FNR { held[$2]; next } $1 in held { print $2 }' "$HELD_BACK" "$HERE/data" | grep -xFf "$EXPECTED")"
    while IFS=$TAB read -r name service; do say "  note: $name does not start: $(why_held_back "$service")"; done <<<"$lines"
}

# Fails if a service is held back.
report_held_back() {
    local name service
    if [ ! -e "$HELD_BACK" ]; then return 0; fi
    while IFS=$TAB read -r name service; do
        say "not healthy: $name: $(why_held_back "$service")"
        report_row health "$name" "$(why_held_back "$service")"
        service_problem "$name" "$(why_held_back "$service")"
    done < <(sort -u -k1,1 "$HELD_BACK")
    return 1
}
