# --- a new password -----------------------------------------------------------------------------------------------------
# A repository has a key for each password that opens it. All of them lead to the same data, so no backup is rewritten.

with_password() { # PASSWORD COMMAND...
    local "BACKUP_PASSWORD$SECRET_SUFFIX=$1"
    "${@:2}"
}

# Fails for a wrong password, and ends the run if the storage fails. Sets KEY to the key of the password.
opens_with() { # PASSWORD
    local told
    if ! told=$(with_password "$1" read_repository key list 2>&1); then
        [[ $told == *'wrong password'* ]] || die "$told"
        return 1
    fi
    KEY=$(awk '/^\*/ { print substr($1, 2) }' <<<"$told")
}

# Sets WORKING to the first of these passwords that opens the repository.
find_working_password() { # PASSWORDS
    for WORKING; do
        if opens_with "$WORKING"; then return 0; fi
    done
    return 1
}

has_no_repository() {
    local told
    ! knows_backups && ! told=$(read_repository cat config 2>&1) && lacks_repository "$told"
}

# Succeeds if another cluster has made a backup that is not overdue yet.
is_shared() {
    local cluster
    read -r cluster _ < <(present_term)
    list_backups | awk -v cluster="$cluster" -v since="$(($(date +%s) - OVERDUE))" '$7 != "-" && $7 "" != cluster "" && $1 > since { found = 1 } END { exit !found }'
}

add_key() { printf '%s\n' "$1" | with_password "$WORKING" with_restic --quiet key add; } # PASSWORD

remove_keys() { # PASSWORD
    while opens_with "$1"; do when_unlocked with_restic --quiet key remove "$KEY" || die "the former password cannot be removed from $REPOSITORY"; done
}

# Standard input has the other passwords that the repository can have, in Base64.
password() { # check|add|retire
    local name=BACKUP_PASSWORD$SECRET_SUFFIX line other others=()
    while read -r line; do
        IFS= read -rd '' other < <(base64 -d <<<"$line")
        if [ "$other" != "${!name}" ]; then others+=("$other"); fi
    done
    if has_no_repository; then return; fi
    if ! find_working_password "${!name}" ${others[@]+"${others[@]}"}; then
        [ "$1" = check ] || die "no known password opens $REPOSITORY"
        echo 'opens with none'
        return
    fi
    if [ "$1" = check ]; then
        if [ "$WORKING" != "${!name}" ]; then echo 'opens with another'; fi
        if with_password "$WORKING" is_shared; then echo 'is shared'; fi
        return
    fi
    if [ "$WORKING" != "${!name}" ]; then
        { when_unlocked add_key "${!name}" && opens_with "${!name}"; } || die "the new password cannot be added to $REPOSITORY"
    fi
    if [ "$1" = add ]; then return; fi
    # A backup that is running still has the former password.
    { install -d -m 700 "$WORK" && exec 6>"$WORK/lock"; } || die "$WORK cannot be written"
    lock 6 "a backup or check of $SERVICE"
    for other in ${others[@]+"${others[@]}"}; do remove_keys "$other"; done
}
