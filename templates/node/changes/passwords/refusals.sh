# --- new values that a database or a storage would not take ----------------------------------------------------------
# Owns their refusal. It lists all problems at once, so that an option accepts none that the user has not seen.

# The playbook inspects too, and has no step that changes a password. Only a deployment sends a salt.
is_survey() { [[ $ACTION == inspect && -e $HERE/salt ]]; }

# A deployment checks this with its survey, and its steps prove the changes.
stored_passwords_can_change() {
    local problems='' ids=''
    if [[ -n $HOLDER && $ACTION != inspect ]]; then return; fi
    check_database_passwords
    check_backup_secrets
    if [ -z "$problems" ]; then return; fi
    # shellcheck disable=SC2086 # several ids
    find_distinct $ids
    die "a new secret cannot be used, and nothing was changed:$problems
To install it in spite of this, add: --accept ${DISTINCT//$'\n'/ --accept }"
}

# Adds to `problems` and `ids` of the caller.
password_problem() { # ID TEXT
    if refuses "$1"; then problems+=$'\n'"  $2" ids+=" $1"; else say "  note: $2"; fi
}
