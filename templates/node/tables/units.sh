# --- rendered units --------------------------------------------------------------------------------------------------
# Owns the questions about the text of the units in this folder, and of the installed units.

units() { # TARGETS on standard input: the names of the units among them
    sed -n "s|^$UNITS/\([^/]*\)\$|\1|p"
}

find_setting() { # NAME UNIT: sets SETTING to its values, each with a line break
    local line
    SETTING=''
    while IFS= read -r line; do
        if [[ $line == "$1="* ]]; then SETTING+=${line#*=}$'\n'; fi
    done <"$HERE/systemd/$2"
}

can_be_enabled() { # UNIT
    file_has_line "$ROOT$UNITS/$1" '[Install]' || file_has_line "$HERE/systemd/$1" '[Install]'
}

# What this folder runs in the chosen mode, a name on each line. Each stack has a unit, a compose file and a project of its name.
STARTED_STACKS='' STARTED_CONTAINERS=''
# The same with the jobs: their images, secrets and files have to be here.
NEEDED_STACKS='' NEEDED_CONTAINERS=''

read_stacks() {
    local job stack row
    STARTED_STACKS='' STARTED_CONTAINERS='' NEEDED_CONTAINERS=''
    find_units_of_stacks "$HERE/systemd/rancher-gen-$MODE.target"
    for stack in $STACK_UNITS; do stack=${stack#rancher-gen-} STARTED_STACKS+=${stack%.service}$'\n'; done
    NEEDED_STACKS=$STARTED_STACKS
    for job in $FOLDER_JOBS; do NEEDED_STACKS+=job@$job$'\n'; done
    for stack in $NEEDED_STACKS; do
        for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
            if [ "${row%% *}" != "$stack" ]; then continue; fi
            row=${row#* }
            NEEDED_CONTAINERS+=${row%% *}$'\n'
            if [[ $stack != job@* ]]; then STARTED_CONTAINERS+=${row%% *}$'\n'; fi
        done
    done
}

find_units_of_stacks() { # FILE of a mode's target: sets STACK_UNITS
    local line unit
    STACK_UNITS=''
    if [ ! -e "$1" ]; then return; fi
    while IFS= read -r line; do
        [[ $line == Wants=* ]] || continue
        for unit in ${line#Wants=}; do
            if [ "$unit" != rancher-gen-firewall.service ]; then STACK_UNITS+=" $unit"; fi
        done
    done <"$1"
}

find_compose_file() { # UNIT: sets COMPOSE_FILE, and fails if the unit has none
    local line
    COMPOSE_FILE=''
    [ -e "$UNITS/$1" ] || return 1
    while IFS= read -r line; do
        if [[ $line =~ ^ExecStop.*\ -f\ ([^ ]*)\  ]]; then COMPOSE_FILE=${BASH_REMATCH[1]} && return; fi
    done <"$UNITS/$1"
    return 1
}

compose_file_of() { if find_compose_file "$1"; then echo "$COMPOSE_FILE"; fi; } # UNIT

# Such a unit cannot reload its containers: they stop together and start together.
supervises() { # UNIT
    read_file "$UNITS/$1"
    [[ $FILE_TEXT != *$'\nExecReload='* ]]
}

waiting_unit_of() { echo "rancher-gen-waiting@${1#rancher-gen-}"; } # UNIT of a stack

waiting_containers() { sed -n 's/^    \[.*\]=//p' "$HERE/start.$1.sh" | tr -d "'"; } # STACK
