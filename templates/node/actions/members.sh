# --- install.sh --members --------------------------------------------------------------------------------------------
# Owns the requests of `rancher-gen deploy` that change the members of a host process.

members_option() { # WORDS
    local action name member address
    if ! live || [ -n "$DRY" ]; then die "--members is for the running host, without --root and --dry-run"; fi
    read -r action name member address <<<"$1"
    if [[ $name == */* || ($action != *-key && -z $name) ]]; then usage; fi
    case $action in
    add | promote | remove) change_member "$name" "$action" "$member" "${address:?}" ;;
    stop) stop_member "$name" ;;
    reset) set_member_data_aside "$name" ;;
    join) record_applied "$name" join.env "$(cat)" ;;
    export-key) export_member_key ;;
    import-key) import_member_key ;;
    *) usage ;;
    esac
}
