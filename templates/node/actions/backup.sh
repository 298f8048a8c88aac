# --- install.sh --backup ---------------------------------------------------------------------------------------------
# Owns the steps of `rancher-gen restore`.

backup_action() { # ACTION OPERANDS
    local told
    if ! live; then die "--backup is for the running host, without --root"; fi
    right_host
    if [ "${1-}" = stop ]; then stop_clients "${@:2}" && return; fi
    if [ "${1-}" = resume ]; then resume_backups "${@:2}" && return; fi
    [[ ${2-/} != */* && -e $HERE/backups/$2/backup.conf ]] || die "--backup needs an action, and a service of $NODE with backups"
    case $1/$# in
    list/2) load_secrets && list_backups "$2" ;;
    search/2) load_secrets && search_backups "$2" ;;
    stage/3) stage_backup "$2" "$3" ;;
    copy/3) start_copy_of_backup "$2" "$3" ;;
    aside/2) report_aside "$2" ;;
    spans/2) load_secrets && list_spans "$2" ;;
    locales/2) load_secrets && check_locales "$2" ;;
    room/2) load_secrets && check_room_of_member "$2" ;;
    halt/2) control_member stop "$2" ;;
    renew/2) load_secrets && forget_aside "$2" && renew_member "$2" ;;
    receive/2) call_backup "the file for $2" receive "$2" || die "$told" ;;
    freeze/2) load_secrets && make_last_dump "$2" ;;
    begin/2) begin_restore "$2" ;;
    end/2) end_restore "$2" ;;
    replace/3 | load/3 | exchange/3)
        if [ -n "$DRY" ]; then return; fi
        load_secrets
        pause_jobs
        # The weekly check uses the same folders.
        is_staged "$2" "$3" || die "the scratch copy of $2 is gone, and its data was not changed"
        case $1 in
        load) load_backup "$2" ;;
        exchange) exchange_member "$2" ;;
        *) replace_data "$2" ;;
        esac
        ;;
    *) usage ;;
    esac
}

backup_option() { # WORDS
    local words=()
    read -ra words <<<"$1"
    backup_action ${words[@]+"${words[@]}"}
}
