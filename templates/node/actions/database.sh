# --- install.sh --database -------------------------------------------------------------------------------------------
# Owns the requests for the member of a database with `placement`, apart from those of a restore.

database_option() { # WORDS
    local action name operand
    if ! live || [ -n "$DRY" ]; then die "--database is for the running host, without --root and --dry-run"; fi
    read -r action name operand <<<"$1"
    [[ $name != */* && -n $(process_setting "$HERE" "$name" database) ]] || die "--database needs an action, and a database with data on $NODE"
    load_secrets
    case $action in
    lead) call_member "$name" "$name to take the lead" take-lead ${operand:+"$operand"} ;;
    renew) renew_member "$name" ;;
    found) found_from_member "$name" "${operand:?}" ;;
    copy) start_copy_of_member "$name" "${operand:?}" ;;
    *) usage ;;
    esac
}
