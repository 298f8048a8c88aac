# --- install.sh --passwords ------------------------------------------------------------------------------------------
# Owns the steps of a deployment that bring new secrets to the databases and to the storage. Each can be repeated.

passwords_action() { # WORK
    if ! live || [ -n "$DRY" ]; then die "--passwords is for the running host, without --root and --dry-run"; fi
    right_host
    load_secrets
    case $1 in
    change) change_database_passwords ;;
    add) add_backup_passwords ;;
    retire) retire_backup_passwords ;;
    *) usage ;;
    esac
}
