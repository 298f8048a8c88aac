# --- secrets ---------------------------------------------------------------------------------------------------------
# Owns secrets.env, its values from before an unfinished deployment, and the digests of its former values.

# The files of host processes with their secrets, in memory until this script ends.
FILLED_FILES=''

# The node's file with the values of --secrets. Other lines stay, because the earlier version can need them.
MERGED_SECRETS=''
# By the name of a secret that --secrets changes: the node's value.
declare -A REPLACED_VALUES=()

load_secrets() {
    local at name own=0
    local -A is_given=() earlier=()
    if [ -z "${SECRETS[*]-}" ] && [ ! -s "$NEW_SECRETS" ] && [ ! -e "$HERE/installer/certificates.list" ]; then return; fi
    if [ -e "$SECRETS_FILE" ]; then read_secrets "$SECRETS_FILE" && own=${#ENTRY_NAMES[@]}; fi
    for name in "${!SECRET_VALUES[@]}"; do earlier[$name]=${SECRET_VALUES[$name]}; done
    for name in $RESTORED_SECRETS; do
        if [ -e "$EARLIER_SECRETS/$name" ]; then read_secrets "$EARLIER_SECRETS/$name"; fi
    done
    if [ -n "$NEW_SECRETS" ]; then read_secrets "$NEW_SECRETS"; fi
    for name in "${!earlier[@]}"; do
        if [ "${earlier[$name]}" != "${SECRET_VALUES[$name]}" ]; then REPLACED_VALUES[$name]=${earlier[$name]} && report_text changed-secrets "$name"; fi
    done
    [ -z "$SECRET_PROBLEMS" ] || die "these secrets cannot be read, and nothing was changed:"$'\n'"${SECRET_PROBLEMS%$'\n'}"
    for ((at = own; at < ${#ENTRY_NAMES[@]}; at++)); do is_given[-${ENTRY_NAMES[at]}]=new; done
    for ((at = 0; at < ${#ENTRY_NAMES[@]}; at++)); do
        name=${ENTRY_NAMES[at]}
        if [ -n "$name" ] && [ "${is_given[-$name]-}" = new ]; then
            MERGED_SECRETS+=${SECRET_LINES[$name]}$'\n' is_given[-$name]=merged
        elif [ "$at" -lt "$own" ] && { [ -z "$name" ] || [ -z "${is_given[-$name]-}" ]; }; then
            MERGED_SECRETS+=${ENTRY_LINES[at]}$'\n'
        fi
    done
}

# The file also changes if systemd and shells would read one of its lines differently.
secrets_change() {
    [ -n "$MERGED_SECRETS" ] && [ "$(printf %s "$MERGED_SECRETS")" != "$(cat "$SECRETS_FILE" 2>/dev/null)" ]
}

install_secrets() {
    if ! secrets_change; then return; fi
    say "  put $SECRETS_FILE"
    report_text put "$SECRETS_FILE"
    record_earlier_secrets
    # After a rollback, the value that has failed is still the one that the user wants.
    if [ -z "$RESTORED_SECRETS" ]; then record_former_secrets; fi
    write_private "$SECRETS_FILE" "${MERGED_SECRETS%$'\n'}"
}

replace_secrets() { if [ -n "$1" ]; then write_private "$SECRETS_FILE" "$1"; else change rm -f "$SECRETS_FILE"; fi; } # LINES

# A file for each secret that a deployment has begun to change, with its line from before. The end of a deployment removes them.
EARLIER_SECRETS=$STATE/earlier-secrets

record_earlier_secrets() {
    local name FILLED
    # With that option, a person has changed a password in its database, so a rollback could not change it back.
    if [ -z "$HOLDER" ] || accepts database-password; then return; fi
    for name in "${!REPLACED_VALUES[@]}"; do
        if [ -e "$EARLIER_SECRETS/$name" ]; then continue; fi
        FILLED=$name= && encode quoted "${REPLACED_VALUES[$name]}"
        write_private "$EARLIER_SECRETS/$name" "$FILLED"
    done
}

unfinished_secrets() {
    local path
    for path in "$EARLIER_SECRETS"/*; do
        if [[ -e $path && $path != *.new ]]; then echo "${path##*/}"; fi
    done
}

forget_earlier_secrets() { if [ -e "$EARLIER_SECRETS" ]; then change rm -rf "$EARLIER_SECRETS" && change sync "$STATE"; fi; }

# NAME SALT DIGEST for each replaced value, newest first.
FORMER_SECRETS=$STATE/former-secrets
FORMER_VALUES=5

is_former_value() { # NAME
    local name salt sum
    [ -e "$FORMER_SECRETS" ] || return
    while read -r name salt sum; do
        if [ "$name" = "$1" ] && [ "$sum" = "$(digest_of "$salt" "$1" "${SECRET_VALUES[$1]}")" ]; then return 0; fi
    done <"$FORMER_SECRETS"
    return 1
}

record_former_secrets() {
    local name salt lines=''
    for name in "${!REPLACED_VALUES[@]}"; do
        read -r salt </proc/sys/kernel/random/uuid
        lines+="$name $salt $(digest_of "$salt" "$name" "${REPLACED_VALUES[$name]}")"$'\n'
    done
    if [ -z "$lines" ]; then return; fi
    write_private "$FORMER_SECRETS" "$(printf %s "$lines" | cat - "$FORMER_SECRETS" 2>/dev/null | awk -v most="$FORMER_VALUES" '++count[$1] <= most')"
}

# Removes the secret files of stacks that use none any more. They are copies of values in secrets.env.
remove_secret_files() {
    local folder mounts
    if ! live || [ -n "$HELD" ] || [ ! -d "$STATE/secrets" ]; then return; fi
    mounts=$(defined_in mount "$ETC"/compose*.yaml)
    for folder in "$STATE"/secrets/*/folders "$STATE"/secrets/*; do
        [ -e "$folder" ] || continue
        [[ $mounts == *"$folder/"* ]] || grep -qsF "$folder/" "$ETC"/prepare.*.sh || change rm -rf "$folder"
    done
    change rmdir --ignore-fail-on-non-empty "$STATE/secrets"
}

provide_filled_files() { [ -n "$FILLED_FILES" ] || FILLED_FILES=$(mktemp -d /run/rancher-gen-files.XXXXXX) || exit 1; }

# The files with secrets that the unit of compose.yaml has written.
SECRETS_OF_CONTAINERS=$STATE/secrets/person

find_encoded_secrets() { ENCODED_SECRETS=$SECRETS_OF_CONTAINERS/encoded.env; }

has_secret_file() { [ -f "$SECRETS_OF_CONTAINERS/$1" ] && [ "$(digest "$SECRETS_OF_CONTAINERS/$1")" = "$(digest "$2")" ]; } # NAME, a FILE with its contents
