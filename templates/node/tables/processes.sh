# --- the settings of host processes ----------------------------------------------------------------------------------
# Owns the reading of processes/NAME/settings, whose lines are KEY<tab>VALUE.

find_process_setting() { # FOLDER PROCESS KEY: sets PROCESS_SETTING to the values, a line each
    local line separator=''
    PROCESS_SETTING=''
    [ -e "$1/processes/$2/settings" ] || return
    while IFS= read -r line; do
        if [[ $line == "$3$TAB"* ]]; then PROCESS_SETTING+=$separator${line#*"$TAB"} separator=$'\n'; fi
    done <"$1/processes/$2/settings"
}

process_setting() { # FOLDER PROCESS KEY
    find_process_setting "$@" || return
    if [ -n "$PROCESS_SETTING" ]; then printf '%s\n' "$PROCESS_SETTING"; fi
}

is_process() { [ -e "$ETC/processes/$1/settings" ]; }

# The names of the installed host processes, a line each.
INSTALLED_PROCESSES=''

read_installed_processes() {
    local path
    INSTALLED_PROCESSES=''
    for path in "$ROOT$ETC"/processes/*/settings; do
        if [ -e "$path" ]; then path=${path%/*} INSTALLED_PROCESSES+=${path##*/}$'\n'; fi
    done
}

process_targets() {
    local name path
    for name in $PROCESSES; do
        find_process_setting "$HERE" "$name" file
        while IFS=$TAB read -r _ _ path; do [ -z "$path" ] || printf '%s\n' "$path"; done <<<"$PROCESS_SETTING"
    done
}

# Succeeds if a file contains a secret, before or after this run.
has_secret() { # TARGET
    grep -qsxF "template$TAB$1" "$HERE"/processes/*/settings "$ROOT$ETC"/processes/*/settings
}

# Succeeds if the installation restarts or stops a unit. postgresql.service, for example, runs its servers as postgresql@NAME.service.
is_unit_of_process() { # UNIT
    cat "$HERE"/processes/*/settings "$ETC"/processes/*/settings 2>/dev/null | grep -qxF -e "unit$TAB$1" -e "unit$TAB${1%%@*}.service"
}

# A process gets only its own secrets, under the names of its variables.
find_secrets_of() { # PROCESS: sets PROCESS_SECRETS to a line for each
    local variable secret
    PROCESS_SECRETS=''
    find_process_setting "$HERE" "$1" secret
    while read -r variable secret; do
        if [ -n "$variable" ]; then PROCESS_SECRETS+=${PROCESS_SECRETS:+$'\n'}$variable=${SECRET_LINES[$secret]#*=}; fi
    done <<<"$PROCESS_SETTING"
}

secrets_of() { # PROCESS
    find_secrets_of "$1"
    if [ -n "$PROCESS_SECRETS" ]; then printf '%s\n' "$PROCESS_SECRETS"; fi
}

variables_with_secrets() { # PROCESS
    local variable
    for variable in $(process_setting "$HERE" "$1" variable); do print_variable "$variable" <"$HERE/processes/$1/variables/$variable"; done
}

values_for() { # PROCESS starts-with|reloads-with: the secrets within texts whose change has this effect
    local secret
    find_process_setting "$HERE" "$1" "$2"
    for secret in $PROCESS_SETTING; do printf '%q\n' "${SECRET_VALUES[$secret]}"; done
}

# Prints the sites that the installed proxy has in maintenance.
sites_in_maintenance() { if is_process haproxy; then process_setting "$ETC" haproxy maintenance; fi; }
