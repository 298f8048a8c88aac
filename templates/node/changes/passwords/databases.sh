# --- the passwords that a container reads only at its first start ----------------------------------------------------
# Owns their change in the running server, with the scripts of its product. An ACCOUNT is CONTAINER/VARIABLE.

# The seconds in which a replica has to learn a new password from its primary.
PASSWORD_PATIENCE=30

database_accounts() {
    local path
    for path in "$HERE"/passwords/*/*.template; do
        if [ -e "$path" ]; then path=${path#"$HERE"/passwords/} && echo "${path%.template}"; fi
    done
}

server_runs() { ! docker_is_stopped && engine_answers && container_runs "$1"; } # CONTAINER

has_password_scripts() { [ -e "$HERE/passwords/${1%/*}/login" ]; } # ACCOUNT

wanted_password() { insert_secrets <"$HERE/passwords/$1.template" && printf %s "$FILLED"; } # ACCOUNT

# shellcheck disable=SC2016 # the shell of the container expands it
password_of_container() { # ACCOUNT
    run_in_container 30 "${1%/*}" sh -c 'printenv "$0" || cat "$(printenv "$0_FILE")"' "${1#*/}" 2>/dev/null </dev/null
}

gets_other_password() { # ACCOUNT
    local name present template=passwords/$1.template
    for name in "${!REPLACED_VALUES[@]}"; do
        if grep -qF "{{ secret $name " "$HERE/$template"; then return 0; fi
    done
    # Only the container tells of an edited secrets.env, or of a password that the topology file had.
    if has_password_scripts "$1" && server_runs "${1%/*}" && present=$(password_of_container "$1"); then
        [ "$present" != "$(wanted_password "$1")" ]
    else
        [ -e "$ETC/$template" ] && ! cmp -s "$HERE/$template" "$ETC/$template"
    fi
}

# A server without data takes the new password at its start.
keeps_password() { # CONTAINER
    local service folder
    while IFS=$TAB read -r service folder; do
        if [ "$service" != "$(service_of "$1")" ]; then continue; fi
        if server_runs "$1"; then return 0; fi
        if [ "$folder" != "$ANONYMOUS" ] && has_contents "$folder"; then return 0; fi
    done < <(used_data)
    return 1
}

# A restore records only the wanted value. That is no change for the clients, and must not stop its repetition.
is_changing_password() { # ACCOUNT
    has_known_passwords "containers/$1" && [ "$(known_passwords "containers/$1" "$(wanted_password "$1")" | wc -l)" -gt 1 ]
}

password_is_due() { # ACCOUNT
    is_changing_password "$1" || { has_used_data && gets_other_password "$1" && keeps_password "${1%/*}"; }
}

run_password_script() { # login|change ACCOUNT PASSWORD [NEW-PASSWORD]
    local container=${2%/*} address=127.0.0.1
    # A server can trust its loopback address. That allows a change without the present password, and proves no login.
    if [ "$1" = login ]; then address=$(address_of_container "$container"); fi
    PASSWORD=$3 NEW_PASSWORD=${4-} run_in_container 60 -e PASSWORD -e NEW_PASSWORD -e "VARIABLE=${2#*/}" -e "ADDRESS=${address:-${ADDRESSES%% *}}" \
        "$container" sh -ec "$(<"$HERE/passwords/$container/$1")" </dev/null
}

# Sets `told` of the caller to the reason of a failure.
logs_in() { told=$(run_password_script login "$1" "$2" 2>&1); } # ACCOUNT PASSWORD

# Sets `told` of the caller to the reason of a failure.
can_change_password() { # ACCOUNT
    local line
    told='it does not run. Deploy without the new value first'
    server_runs "${1%/*}" || return
    for line in $(known_passwords "containers/$1" "$(wanted_password "$1")" "$(password_of_container "$1")"); do
        if logs_in "$1" "$(base64 -d <<<"$line")"; then return 0; fi
    done
    told="neither its present value nor the new one logs in: $(printf %s "$told" | without_secrets)"
    return 1
}

# The server would go on with its password, and refuse the clients.
check_database_passwords() {
    local account container told
    for account in $(database_accounts); do
        password_is_due "$account" || continue
        container=${account%/*}
        if ! has_password_scripts "$account"; then
            told="its product has no \`passwords\` scripts. Change it in $container yourself first"
        elif ! can_change_password "$account"; then
            # A rollback has to start the server first, so its installation makes the change.
            if has_known_passwords "containers/$account"; then continue; fi
        elif is_survey || has_known_passwords "containers/$account" || logs_in "$account" "$(wanted_password "$account")"; then
            report_text database-passwords "$(service_of "$container")"
            continue
        else
            told="only \`rancher-gen deploy\` changes it there"
        fi
        password_problem database-password "$container reads ${account#*/} only at its first start, and $told"
    done
}

# A server that asks for no password lets the new one log in before it has it, so the change comes first.
# Sets `told` of the caller to the reason of a failure.
set_database_password() { # ACCOUNT SECONDS
    local line wanted password reason='' until=$((SECONDS + $2))
    wanted=$(wanted_password "$1")
    while true; do
        for line in $(known_passwords "containers/$1"); do
            password=$(base64 -d <<<"$line")
            if change_quietly run_password_script change "$1" "$password" "$wanted"; then break; fi
            reason=$told
        done
        if logs_in "$1" "$wanted"; then return 0; fi
        [ "$SECONDS" -lt "$until" ] || break
        sleep 2
    done
    told="${1%/*} does not take the new value of ${1#*/}: $(printf %s "${reason:-$told}" | without_secrets)"
    return 1
}

change_database_passwords() {
    local account told
    for account in $(database_accounts); do
        if ! has_password_scripts "$account" || ! password_is_due "$account" || ! can_change_password "$account"; then continue; fi
        record_earlier_secrets
        record_passwords "containers/$account" "$(password_of_container "$account")" "$(wanted_password "$account")"
        set_database_password "$account" "$PASSWORD_PATIENCE" || die "$told"
        report changed true
    done
}

# Restored files have the passwords of their time, so the installation has to change them.
expect_former_passwords() { # SERVICE
    local account
    for account in $(database_accounts); do
        if [ "$(service_of "${account%/*}")" != "$1" ] || ! has_password_scripts "$account"; then continue; fi
        record_passwords "containers/$account" "$(wanted_password "$account")"
    done
}

# Proves the logins of the installed containers. Sets `told` of the caller to the reason of a failure.
finish_database_passwords() {
    local account
    for account in $(database_accounts); do
        if ! has_known_passwords "containers/$account" || is_held "${account%/*}"; then continue; fi
        record_passwords "containers/$account" "$(wanted_password "$account")"
        waiting_for "the login to ${account%/*}" '' set_database_password "$account" "$PATIENCE" || return
    done
}
