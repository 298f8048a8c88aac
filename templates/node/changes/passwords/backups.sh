# --- the password and the login of the backups -----------------------------------------------------------------------
# Owns the check of new values, and the two halves of a change of the password. In between, both values open the storage.
# A STORE is `backups` for the repository of restic, or `archive`.

# Prints the services that have backups here, before and after this installation.
services_with_storage() {
    local path
    for path in "$HERE"/backups/*/backup.conf; do
        path=${path#"$HERE"/}
        if [ -e "$ETC/$path" ]; then path=${path%/*} && echo "${path#*/}"; fi
    done
}

stores_of() { # SERVICE
    echo backups
    if [[ -n $(backup_setting "$ETC" "$1" HAS_ARCHIVE) && -n $(backup_setting "$HERE" "$1" HAS_ARCHIVE) ]]; then echo archive; fi
}

# Prints those of the secrets that get a new value, with the suffix of the service.
replaced_secrets_of() { # SERVICE SECRETS
    local name suffix
    if [ -z "${REPLACED_VALUES[*]-}" ]; then return; fi
    suffix=$(backup_setting "$HERE" "$1" SECRET_SUFFIX)
    for name in "${@:2}"; do
        if [ -n "${REPLACED_VALUES[$name$suffix]-}" ]; then echo "$name$suffix"; fi
    done
}

# Both programs take the wanted password from their variables, and read the others.
call_store() { # check|add|retire SERVICE STORE [the REPLACED password]
    local seconds=0 command=(bash "$HERE/backup.sh" password "$2")
    if [ "$1" = check ]; then seconds=$SEARCH_SECONDS; fi
    if [ "$3" = archive ]; then find_member_program "$2" && command=(sh "$MEMBER_PROGRAM" password); fi
    known_passwords "backups/$2" "${4-}" | run_with_secrets timeout "$seconds" "${command[@]}" "$1" # never empty
}

# The node can have the only copy of the values that the storage knows.
check_backup_secrets() {
    local service password logins store
    for service in $(services_with_storage); do
        password=$(replaced_secrets_of "$service" BACKUP_PASSWORD)
        logins=$(replaced_secrets_of "$service" BACKUP_SSH_KEY BACKUP_ACCESS_KEY_ID BACKUP_SECRET_ACCESS_KEY)
        if [ -n "$password" ] || has_former_password "$service"; then report_text former-backup-passwords "$service"; fi
        if [ -z "$password$logins" ]; then continue; fi
        if [ -n "$password" ]; then report_text backup-passwords "$service" && check_same_storage "$service" "$password"; fi
        for store in $(stores_of "$service"); do check_store "$service" "$store" "$password" "${logins//$'\n'/ and }"; done
    done
}

# After a rollback, the installed password is the first one again. The user may have kept only the other one, so that stays.
has_former_password() { # SERVICE
    local name
    has_known_passwords "backups/$1" || return
    name=BACKUP_PASSWORD$(backup_setting "$HERE" "$1" SECRET_SUFFIX)
    ! is_first_password "backups/$1" "${SECRET_VALUES[$name]-}"
}

check_same_storage() { # SERVICE, and the name of the new PASSWORD
    local former
    former=$(backup_setting "$ETC" "$1" REPOSITORY)
    if [ "$former" = "$(backup_setting "$HERE" "$1" REPOSITORY)" ]; then return; fi
    password_problem backup-password "the backups in $former would keep the present $2, which this node then forgets. Change it before the storage"
}

check_store() { # SERVICE STORE, and the names of the PASSWORD and of the LOGIN if they are new
    local told subject="the $2 of $1"
    if ! told=$(call_store check "$1" "$2" "${3:+${REPLACED_VALUES[$3]}}" 2>&1); then
        told=$(printf %s "${told:-the storage has not answered within $SEARCH_SECONDS s}" | without_secrets | grep -v '^Is there a repository' | head -n 3)
        if [ -n "$4" ]; then password_problem backup-login "$subject cannot be read with the new $4: $told"; fi
        if [ -n "$3" ]; then password_problem backup-password "$subject cannot be read, and so cannot get the new $3: $told"; fi
    elif [ -z "$3" ]; then
        return
    elif has_line "$told" 'opens with none'; then
        password_problem backup-password "neither the present $3 nor the new one opens $subject. Deploy the value that does first"
    elif has_line "$told" 'opens with another' && ! is_survey; then
        password_problem backup-password "the new $3 does not open $subject. Only \`rancher-gen deploy\` changes it there"
    elif has_line "$told" 'opens with another' && [[ ${SECRET_VALUES[$3]} == *[$'\r\n']* ]]; then
        password_problem backup-password "the new $3 has a line break, so restic cannot add it to $subject"
    fi
    if [ -n "$3" ] && is_survey && { has_line "$told" 'is shared' || { [ "$2" = backups ] && is_other_machine; }; }; then
        password_problem shared-backups "another cluster, such as a clone or its original, can be using $subject with the present $3. Give one of them another \`to\` under \`backups\` first"
    fi
}

# Fails if the user has accepted an error, and a later deployment can still make the change.
change_stores() { # add|retire SERVICE
    local store told code=0
    for store in $(stores_of "$2"); do
        if waiting_for "the $store of $2, and any backup that is running" '' change_quietly call_store "$1" "$2" "$store"; then continue; fi
        told="the password of the $store of $2 cannot be changed: $(printf %s "$told" | without_secrets)"
        if refuses backup-password; then die "$told"; fi
        say "  note: $told"
        if [[ $told != *'no known password opens'* ]]; then code=1; fi
    done
    report changed true
    return "$code"
}

add_backup_passwords() {
    local service password
    for service in $(services_with_storage); do
        password=$(replaced_secrets_of "$service" BACKUP_PASSWORD)
        if [ -z "$password" ]; then continue; fi
        record_earlier_secrets
        record_passwords "backups/$service" "${REPLACED_VALUES[$password]}" "${SECRET_VALUES[$password]}"
        change_stores add "$service"
    done
    return 0
}

retire_backup_passwords() {
    local service
    for service in $(services_with_storage); do
        has_former_password "$service" || continue
        if change_stores retire "$service"; then forget_passwords "backups/$service"; fi
    done
}
