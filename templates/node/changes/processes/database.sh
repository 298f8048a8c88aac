# --- changes of the member of a database with `placement` ------------------------------------------------------------
# Owns the order in which its program and its units work. Its data is set aside, and never deleted.

# Passes the notes of the program on. /run can forbid the start of a file, so `sh` reads it.
call_member() { # SERVICE SUBJECT, WORDS for the program
    local told note
    find_member_program "$1"
    waiting_for "$2" '' change_quietly run_with_secrets sh "$MEMBER_PROGRAM" "${@:3}" </dev/null || die "$(printf %s "$told" | without_secrets)"
    while IFS= read -rd '' note; do say "  note: $note"; done < <(notes_in <<<"$told")
}

control_member() { # start|stop SERVICE
    local unit
    unit=$(process_setting "$HERE" "$2" unit)
    run systemctl "$1" "$unit"
}

# One level less would look like the data of a member.
new_place_aside() { # SERVICE
    local data
    data=$(process_setting "$HERE" "$1" database)
    echo "${data%/*}/set-aside/$(date +%Y-%m-%d-%H%M%S)"
}

check_room_of_member() { call_member "$1" "the disk of $1" check-room; } # SERVICE

renew_member() { # SERVICE
    check_room_of_member "$1"
    control_member stop "$1"
    call_member "$1" "the data of $1" set-aside "$(new_place_aside "$1")"
    control_member start "$1"
    call_member "$1" "$1 to copy the data of its leader" await-copy
}

# The member leads with the data that it has.
start_as_leader() { # SERVICE
    call_member "$1" "$1" choose
    control_member start "$1"
    call_member "$1" "$1 to take the lead" await-lead
}

# The record of the folder comes first, so that an interruption cannot lose its place.
exchange_member() { # SERVICE
    local aside data
    aside=$(new_place_aside "$1") data=$(process_setting "$HERE" "$1" database)
    call_member "$1" "the archive of $1" close-archive
    control_member stop "$1"
    forget_staged "$1"
    record_aside "$1" "$data" "$aside"
    call_member "$1" "the exchange of $data" exchange "$aside"
    start_as_leader "$1"
    say "  note: \`restore --undo\` brings back the data that $1 had before"
    report changed true
}

# The old etcd has no majority, and Patroni can write all its keys again. With the variables first, a boot founds the same cluster.
found_from_member() { # SERVICE STORE, with the variables of the store on standard input
    record_applied "$2" join.env "$(cat)"
    control_member stop "$1"
    set_member_data_aside "$2"
    control_member start "$2"
    record_applied "$2" join.env ''
    start_as_leader "$1"
}

start_copy_of_member() { # SERVICE at:ARCHIVE:TIME
    local archive time
    IFS=: read -r _ archive time <<<"$2"
    call_member "$1" "the copy of $1" start-copy "$archive" "$time"
}

# Prints locales in the one form that the C library compares.
normalised_locales() { sed 's/\.[Uu][Tt][Ff]-\?8$/.utf8/' | sort -u; }

# A member without a locale refuses all connections to a database that has it.
check_locales() { # SERVICE
    local told wanted used locale
    find_member_program "$1"
    change_quietly sh "$MEMBER_PROGRAM" create-locales </dev/null || die "$told"
    if [ -n "$DRY" ]; then return; fi
    wanted=$({ backup_setting "$HERE" "$1" LOCALE && echo en_US.UTF-8; } | normalised_locales)
    for locale in $wanted; do
        has_line "$(locale -a | normalised_locales)" "$locale" || die "$NODE lacks the locale $locale, and no client was stopped. Check \`locale\` of $1"
    done
    [ -e "$ETC/backups/$1/backup.conf" ] || return 0
    used=$(run_with_secrets bash "$HERE/backup.sh" locales "$1" 2>&1 </dev/null) || die "$1 does not tell its locales, and no client was stopped: $used"
    for locale in $(normalised_locales <<<"$used"); do
        if [[ $locale =~ ^(C|POSIX|C\.utf8)$ ]] || has_line "$wanted" "$locale"; then continue; fi
        die "$1 has a database with the locale $locale, which its new members would lack. No client was stopped. Add to $1: \`locale: ${locale%%.*}.UTF-8\`"
    done
}
