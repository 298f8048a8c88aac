# --- the key of the members of a database ----------------------------------------------------------------------------
# Owns its file, a private key as PEM. postgres/certificate.sh signs the certificates of etcd and Patroni with it.

MEMBER_KEY=$STATE/member-key

report_member_key() { if [ -s "$MEMBER_KEY" ]; then report_string member-key-digest "$(digest "$MEMBER_KEY")"; fi; }

export_member_key() {
    local key
    if [ ! -s "$MEMBER_KEY" ]; then
        key=$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256) || die 'openssl cannot create the key of the members'
        write_private "$MEMBER_KEY" "$key"
    fi
    read_file "$MEMBER_KEY"
    report_string member-key "$FILE_TEXT"
}

import_member_key() { # with the key on standard input
    local key
    key=$(openssl pkey) || die 'the key of the members has not arrived completely'
    write_private "$MEMBER_KEY" "$key"
}
