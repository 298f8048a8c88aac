# --- units --------------------------------------------------------------------------------------------------------
# Owns the modes and stacks of this folder, the links that enable units, and the loading of the firewall.
# Shares: FIREWALL_IS_LOADED

units() { # TARGETS on standard input: the names of the units among them
    sed -n "s|^$UNITS/\([^/]*\)\$|\1|p"
}

setting() { # NAME UNIT: the values of a setting
    sed -n "s/^$1=//p" "$HERE/systemd/$2"
}

here() { # the names of the units of this folder that are installed
    local target of_processes=''
    if [ -n "$PROCESSES" ]; then of_processes=$(process_targets); fi
    for target in "${NEW[@]##*  }"; do # never empty
        if [[ ${target%/*} == "$UNITS" ]] && ! has_line "$of_processes" "$target"; then echo "${target##*/}"; fi
    done
}

can_be_enabled() { # UNIT
    file_has_line "$ROOT$UNITS/$1" '[Install]' || file_has_line "$HERE/systemd/$1" '[Install]'
}

choose_mode() {
    if [ -z "$MODE" ]; then
        MODE=$(installed_mode)
        case " $MODES " in *" $MODE "*) ;; *) MODE=${MODES%% *} ;; esac
    fi
    case " $MODES " in
    *" $MODE "*) ;;
    *) die "$NODE has no mode $MODE; it has: $MODES" ;;
    esac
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

has_line() { [[ $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # TEXT LINE

# For a short file, this is much faster than the start of grep.
file_has_line() { # FILE LINE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    has_line "$text" "$2"
}

# systemd goes on listing a failed unit after its file is gone.
reset_failed_units() { change systemctl -q reset-failed "$@" 2>/dev/null || true; } # UNITS

# Stops a unit and its containers, and disables it.
retire() { # UNIT
    local project
    # The engine would stop with its firewall or its disk.
    if live && [ "$1" != rancher-gen-firewall.service ] && [ "$1" != rancher-gen-disk.service ]; then
        attempt systemctl stop "$1"
        reset_failed_units "$1"
        project=$(sed -n 's/^ExecStop.* -p \([^ ]*\) .* stop$/\1/p' "$UNITS/$1" 2>/dev/null)
        if [ -n "$project" ]; then remove_containers "$project"; fi
    fi
    if can_be_enabled "$1"; then attempt "${SYSTEMCTL[@]}" disable "$1"; fi
}

# Enables or disables a unit, and mentions it if that changes something. `read_links` has to follow.
HAS_NEW_LINKS=''
set_enabled() { # enable|disable UNIT
    local told
    if [ -z "$DRY" ]; then
        told=$(change "${SYSTEMCTL[@]}" "$1" "$2" --no-reload 2>&1) || die "this failed: systemctl $1 $2: $told"
        if [ -z "$told" ]; then return; fi
        HAS_NEW_LINKS=yes
    fi
    say "  systemctl $1 $2"
}

# systemd reads all its units again, so this happens once for all links.
read_links() {
    if live && [ -n "$HAS_NEW_LINKS" ]; then change systemctl daemon-reload || die "this failed: systemctl daemon-reload"; fi
    HAS_NEW_LINKS=''
}

enable_units() {
    local unit action state
    for unit in $(here); do
        if ! can_be_enabled "$unit"; then continue; fi
        case $unit in
        "rancher-gen-$MODE.target") action=enable ;;
        *.target) action=disable ;;
        *) action=enable ;;
        esac
        # A deployment touches only the links that change.
        if ! reloads_units; then
            if unit_is_enabled "$unit"; then state=enable; else state=disable; fi
            if [ "$state" = "$action" ]; then continue; fi
        fi
        set_enabled "$action" "$unit"
    done
    read_links
}

# A deployment saves this time if no unit changes.
reloads_units() { [ -z "$HOLDER" ] || [ -n "$INTERRUPTED" ] || [[ "${PUT[*]-} ${DROP[*]-}" == *"$UNITS"/* ]]; }

# --- the firewall -------------------------------------------------------------------------------------------------

FIREWALL_IS_LOADED='firewall loaded'

waits_for_confirmation() { live && [ -e "$STATE/firewall/unconfirmed" ]; }

# Succeeds if rules have to be loaded: they are new, or an interrupted run did not come so far.
firewall_changes() {
    if [ -z "$WAY_BACK" ] && waits_for_confirmation; then return 0; fi
    if ! live || [ ! -e "$HERE/iptables/firewall.sh" ]; then return 1; fi
    if [ -n "$NEW_RULES" ] || ! bash "$FIREWALL" status >/dev/null 2>&1; then return 0; fi
    [ -n "$INTERRUPTED" ] && ! grep -qsxF "$FIREWALL_IS_LOADED" "$UNFINISHED"
}

load_firewall() {
    local words=() told
    if [ -n "$WAY_BACK" ]; then words=(--way-back "$WAY_BACK"); fi
    say "  firewall.sh load ${words[*]-}"
    # Its message about the confirmation would leave out the containers.
    told=$(change bash "$FIREWALL" load ${words[@]+"${words[@]}"} 2>&1) || die "the firewall could not be loaded: $told"
    write_file "$UNFINISHED" "$FIREWALL_IS_LOADED"
}

remind() { # [SECONDS]: until the old rules come back
    store_options
    report next '"confirm"'
    report changed true
    say "$NODE: the firewall is loaded, and nothing else has changed yet. Confirm from a new connection${1:+ within $1 s}: $HERE/install.sh --confirm"
}
