# --- TLS certificates ------------------------------------------------------------------------------------------------
# Owns the checks of new ones, and their installation.

certificate_part() { # SECRET 1|2|3: the authority, the certificate or the key
    value_of_secret "$1" | cut -s -d: -f"$2" | base64 -d 2>/dev/null
}

# Prints why a certificate cannot be installed. Without OpenSSL, it checks only the form.
certificate_problem() { # NAME SECRET NAMES
    local text missing
    if [ -z "$(value_of_secret "$2")" ]; then echo "the secret $2 has no value" && return; fi
    if [[ $(certificate_part "$2" 3) != *'PRIVATE KEY'* ]]; then echo "$2 is not a value from certificates.sh" && return; fi
    command -v openssl >/dev/null || return
    text=$(certificate_part "$2" 2)
    missing=$(missing_names "$text" "$3" | paste -sd' ')
    if ! x509 -noout -checkend 0 <<<"$text" >/dev/null; then
        echo "it has expired"
    elif [ -n "$missing" ]; then
        echo "it does not cover $missing"
    fi
}

has_other_authority() { # NAME SECRET
    local text
    { [ -e "$CERTIFICATES/$1/ca.crt" ] && command -v openssl >/dev/null; } || return
    text=$(certificate_part "$2" 2)
    ! openssl verify -CAfile "$CERTIFICATES/$1/ca.crt" -untrusted <(echo "$text") <<<"$text" >/dev/null 2>&1
}

certificates_are_valid() {
    local name secret owner names link problem problems=''
    if [ ! -e "$HERE/installer/certificates.list" ]; then return; fi
    while IFS=$TAB read -r name secret owner names link; do
        if { [ -e "$link" ] || [ -L "$link" ]; } && [[ $(readlink "$link") != "$CERTIFICATES"/* ]]; then
            die "$link exists already, and nothing was changed. Move it away, or give the certificate of $name another \`folder\`"
        fi
        problem=$(certificate_problem "$name" "$secret" "$names")
        if [ -z "$problem" ] && has_other_authority "$name" "$secret"; then
            if refuses other-authority; then
                problem='running members would not trust it: it has another authority, or this clock is behind. --accept other-authority installs it anyway'
            else
                say "  note: the certificate of $name has another authority, so members do not trust each other until all have their new one"
            fi
        fi
        if [ -n "$problem" ]; then
            problems+=$'\n'"  $name: $problem"
        elif [[ $(certificate_part "$secret" 2 | x509 -noout -checkend $((30 * 86400)) 2>/dev/null) == *'will expire'* ]]; then
            say "  note: the certificate of $name expires within 30 days. Renew it with certificates.sh"
        fi
    done < <(certificate_list)
    [ -z "$problems" ] || die "these certificates cannot be used, and nothing was changed:$problems
Run \`certificates.sh FOLDER\` of the rendered tree with this cluster's folder, and pass FOLDER/certificates.yaml: with --secrets to \`rancher-gen deploy\`, or with -e @ to the playbook"
}

stage_certificate() ( # FOLDER SECRET OWNER
    umask 077
    certificate_part "$2" 1 >"$1/ca.crt.new" && certificate_part "$2" 2 >"$1/tls.crt.new" && certificate_part "$2" 3 >"$1/tls.key.new" &&
        chmod 644 "$1"/*.crt.new && chown "$3" "$1"/*.new && sync "$1"/*.new
)

write_certificate() { # NAME SECRET OWNER LINK
    local folder=$CERTIFICATES/$1 owner file
    owner=$(numeric_owner "$3") || die "the certificate of $1 needs the user or group ${3%:0}, which does not exist here"
    change rm -f "$folder/.digest"
    write_file "$folder/.link" "$4"
    change stage_certificate "$folder" "$2" "$owner" || cannot_write "$folder/tls.key"
    for file in "$folder"/*.new; do change mv -f "$file" "${file%.new}"; done
}

# The digest is written last, so that the next run finishes an interrupted one.
install_certificates() {
    local name secret owner names link folder sum
    if [ ! -e "$HERE/installer/certificates.list" ] && [ ! -d "$CERTIFICATES" ]; then return; fi
    if [ -z "$HELD$ONLY_JOB" ]; then remove_certificates "$(certificate_list | cut -f1,5)"; fi
    while IFS=$TAB read -r name secret owner names link; do
        if leaves_alone "$name"; then continue; fi
        folder=$CERTIFICATES/$name
        sum=$({ echo "$owner" && value_of_secret "$secret"; } | sha256sum)
        if [ "$sum" = "$(cat "$folder/.digest" 2>/dev/null)" ] && [ -s "${link:-$folder}/tls.key" ]; then continue; fi
        say "  put $folder"
        report_text put "$folder"
        report_text restarts "$name"
        mark_changed
        # In a dry run, the package with the owner can still be missing.
        if [ -n "$DRY" ]; then continue; fi
        write_certificate "$name" "$secret" "$owner" "$link"
        # The next steps restart the process, or start the container again.
        if [ -n "$link" ]; then
            { change mkdir -p "${link%/*}/" && change ln -sfnT "$folder" "$link"; } || cannot_write "$link"
            record_applied "$name" definition unknown
        elif docker_has container "$name"; then
            progress stop "$name"
            run docker stop "$name"
        fi
        write_file "$folder/.digest" "$sum"
    done < <(certificate_list)
}

# The removed files are copies of values in secrets.env.
remove_certificates() { # LINES with the name and the link of each certificate that stays
    local record folder link
    if ! live; then return; fi
    for record in "$CERTIFICATES"/*/.link; do
        [ -e "$record" ] || continue
        folder=${record%/*} link=$(cat "$record")
        if grep -qxF "${folder##*/}$TAB$link" <<<"$1"; then continue; fi
        if [ "$(readlink "$link")" = "$folder" ]; then change rm "$link"; fi
        change rm -r "$folder"
    done
    change rmdir "$CERTIFICATES" 2>/dev/null || true
}
