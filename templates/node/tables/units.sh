# --- rendered units --------------------------------------------------------------------------------------------------
# Owns the questions about the text of units, those of this folder and the installed ones.

units() { # TARGETS on standard input: the names of the units among them
    sed -n "s|^$UNITS/\([^/]*\)\$|\1|p"
}

setting() { # NAME UNIT: the values of a setting
    sed -n "s/^$1=//p" "$HERE/systemd/$2"
}

can_be_enabled() { # UNIT
    file_has_line "$ROOT$UNITS/$1" '[Install]' || file_has_line "$HERE/systemd/$1" '[Install]'
}

# The stacks that run in the chosen mode. Each has a unit, a compose file and a project of its name.
started_stacks() {
    local line unit
    if [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ]; then return; fi
    while IFS= read -r line; do
        [[ $line == Wants=* ]] || continue
        for unit in ${line#Wants=}; do
            unit=${unit#rancher-gen-}
            if [ "$unit" != firewall.service ]; then echo "${unit%.service}"; fi
        done
    done <"$HERE/systemd/rancher-gen-$MODE.target"
}

# The containers of the stacks that run.
started_containers() {
    local stack
    for stack in $(started_stacks); do containers_of "$stack"; done
}

# The stacks whose images, secrets and files have to be here.
needed_stacks() {
    started_stacks
    [ ! -e "$HERE/jobs.list" ] || sed "s/^/job@/; s/$TAB.*//" "$HERE/jobs.list"
}

compose_file_of() { # UNIT
    local line
    [ -e "$UNITS/$1" ] || return 0
    while IFS= read -r line; do
        if [[ $line =~ ^ExecStop.*\ -f\ ([^ ]*)\  ]]; then echo "${BASH_REMATCH[1]}" && return; fi
    done <"$UNITS/$1"
}

# Such a unit cannot reload its containers: they stop together and start together.
supervises() { # UNIT
    ! grep -q '^ExecReload=' "$UNITS/$1"
}

waiting_unit_of() { echo "rancher-gen-waiting@${1#rancher-gen-}"; } # UNIT of a stack

waiting_containers() { sed -n 's/^    \[.*\]=//p' "$HERE/start.$1.sh" | tr -d "'"; } # STACK
