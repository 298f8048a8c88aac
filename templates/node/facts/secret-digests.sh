# --- digests of secrets ----------------------------------------------------------------------------------------------
# Owns the salted digests with which a deployment compares values: between nodes, and with the former values of this node.

# The salt is new for each deployment, so a digest in a log says nothing about the value.
report_secret_digests() { # NAMES
    local name sum
    if [ ! -e "$HERE/salt" ]; then return; fi
    find_distinct "$@"
    for name in $DISTINCT; do
        if [ -z "${SECRET_VALUES[$name]-}" ]; then continue; fi
        sum=$(digest_of "$(<"$HERE/salt")" "$name" "${SECRET_VALUES[$name]}")
        report_row secret-digests "$name" "${sum:0:8}"
    done
}

report_installed_secrets() {
    if [ ! -e "$HERE/salt" ] || [ ! -e "$SECRETS_FILE" ]; then return; fi
    read_secrets "$SECRETS_FILE"
    # shellcheck disable=SC2046 # names of secrets
    report_secret_digests $(sed -n 's/^\([A-Za-z0-9_]*\)=.*/\1/p' "$ETC/secrets.env.example" 2>/dev/null)
}

# Prints the secrets of which the installed databases and backups have a copy. A service that moves away takes that copy along.
stored_secrets() {
    grep -Eohs '[{][{] secret [A-Za-z0-9_]+|^BACKUP_PASSWORD[A-Za-z0-9_]*' "$ETC"/passwords/*/*.template "$ETC/secrets.env.example" | sed 's/.* //'
}

report_new_secrets() {
    local name
    # shellcheck disable=SC2046 # names of secrets
    report_secret_digests ${SECRETS[@]+"${SECRETS[@]#* }"} $(stored_secrets)
    for name in $(unfinished_secrets); do report_text unfinished-secrets "$name"; done
    for name in "${!REPLACED_VALUES[@]}"; do
        if is_former_value "$name"; then report_text reverted-secrets "$name"; fi
    done
}
