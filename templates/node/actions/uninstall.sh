# --- uninstalling ---------------------------------------------------------------------------------------------------
# Owns the removal of units, containers, networks and files. Data stays, and so do the firewall and the automatic updates.

# Takes the node's name from what is installed, and refuses another node's folder.
installed_here() {
    local installed
    if [ -n "$ENVIRONMENT" ]; then right_environment; fi
    if installed=$(recorded_node); then
        if [ "$installed" != "$NODE" ] && [ -z "$ANY_HOST" ]; then
            die "this host is $installed, and this folder is of $NODE. To uninstall $installed: $KEPT_INSTALLER --uninstall"
        fi
        NODE=$installed
    else
        right_host
    fi
}

# A forgotten machine still has data, so it must not become more open. The old containers of a hand-back need their ports.
stays_as_protection() { # TARGET
    # Scripts pass --force without knowing about this.
    if [ "$ACTION" != uninstall ] || FORCE='' accepts firewall-removal; then return 1; fi
    case $1 in
    "$ETC"/iptables/* | "$UNITS"/rancher-gen-firewall[.@]* | "$UNITS"/docker.service.d/*-firewall.conf) ;;
    "$APT_SETTINGS" | /etc/needrestart/conf.d/rancher-gen.conf) ;;
    *) return 1 ;;
    esac
}

uninstall_all() {
    local target kept=() protections=() folders=()
    if ! has_list; then
        # A first deployment can have stopped after the exchange of the keys.
        leave_mesh
        say "$NODE: nothing is installed here"
        return
    fi
    if live; then installed_here; fi
    ! has_empty_list || die "the list of installed files in $STATE is empty, so nothing tells which files to remove. Run install.sh --accept edited-files, and then --uninstall"
    # Docker would start the containers later, without the firewall.
    if live && has_engine && command -v docker >/dev/null && ! engine_answers; then
        die "Docker is down, so its containers cannot be removed, and nothing was changed. Run \`systemctl start docker\`, or remove Docker's package"
    fi
    mapfile -t folders < <(listed_folders)
    progress stop-services
    say "$NODE: units"
    if live; then remove_copies_of_backups; fi
    retire_processes all
    # Targets first: they stop what they started.
    for target in $(listed | units | grep '\.target$') $(listed | units | grep -v '\.target$'); do
        stays_as_protection "$UNITS/$target" || retire "$target"
    done
    if live && has_engine; then
        end_stand_ins
        forget_site_ports
        remove_one_offs
        remove_started
        remove_network
    fi
    leave_mesh
    if live && [ -e "$FIREWALL" ] && ! stays_as_protection "$FIREWALL"; then run bash "$FIREWALL" stop; fi
    progress remove-files
    say "$NODE: files"
    while IFS= read -r target; do
        if [ "$target" = "$DAEMON" ] && [ -e "$ROOT$target" ] && ! ours "$target"; then continue; fi
        if [ -e "$ROOT$target" ] && stays_as_protection "$target"; then
            protections+=("$(list_line_of "$target")")
        elif [ ! -e "$ROOT$target" ] || ours "$target" || ! refuses edited-files; then
            take_away "$target"
        else
            say "  keep $target: it was edited"
            kept+=("$(list_line_of "$target")")
        fi
    done < <(listed)
    if [ -n "$DRY" ]; then return; fi
    read_installed
    remove_fences
    if live; then
        run systemctl daemon-reload
        reset_failed_units 'rancher-gen-*'
        remove_account_key
        forget_alerts
        drop_builds ''
    fi
    forget_records
    remove_secret_files
    remove_certificates ''
    if [ -n "${kept[*]-}" ]; then
        write_list "${kept[@]}" ${protections[@]+"${protections[@]}"} ${folders[@]+"${folders[@]}"} # never empty
        forget_originals
        take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
        die "some files were edited and are still there; --accept edited-files removes them"
    fi
    # The list lets a later installation replace these files.
    if [ -n "${protections[*]-}" ]; then write_list "${protections[@]}" ${folders[@]+"${folders[@]}"}; else forget_list; fi # never empty
    forget_originals
    if live; then forget_updates; fi
    # A hand-back that fails is run again from this folder.
    if live && [ "$ACTION" = uninstall ]; then
        forget_folder
        forget_take_over
    fi
    take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
    say "$NODE: done. Data stays, and so do files that we did not install, such as $SECRETS_FILE"
    if [ -n "${protections[*]-}" ]; then
        say "  the firewall and the automatic updates stay too. To remove them, run install.sh of a rendered folder with: --uninstall --accept firewall-removal"
    fi
}

# A machine that has left a running cluster must not keep the cluster's secrets. Its data or its backups can need the other ones.
erase_secrets() { # NAMES that the remaining nodes have, with commas
    local name kept='' contents=''
    if is_installed; then die "this node is still installed, so it needs its secrets"; fi
    if [ -e "$SECRETS_FILE" ]; then read_secrets "$SECRETS_FILE"; fi
    [ -z "$SECRET_PROBLEMS" ] || die "these secrets cannot be read, so none was erased:"$'\n'"${SECRET_PROBLEMS%$'\n'}"
    for name in "${!SECRET_LINES[@]}"; do
        # The remaining members trust the certificate of a former one.
        if [[ ,$1, == *,"$name",* || $name == TLS_*_ON_* ]]; then continue; fi
        kept+=" $name" contents+=${SECRET_LINES[$name]}$'\n'
    done
    replace_secrets "${contents%$'\n'}"
    remove_site_keys
    if [ -n "$kept" ]; then say "  note: $SECRETS_FILE keeps the secrets that may exist nowhere else:$kept"; fi
}
