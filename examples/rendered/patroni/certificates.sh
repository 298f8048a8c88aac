#!/bin/bash
# Creates and renews the TLS certificates of patroni. Rendered by rancher-gen. It needs OpenSSL 1.1.1 or later.
#
#   certificates.sh FOLDER
#
# FOLDER holds the certificate authority and all keys. Back it up, and keep it out of version control.
# A certificate is valid for a year. It is replaced if it lacks a name, or expires within 90 days.
set -euo pipefail
umask 077
DAYS=365
MARGIN=$((90 * 86400))

die() {
    echo "certificates.sh: $*" >&2
    exit 1
}

quietly() { # COMMAND
    local output
    output=$("$@" 2>&1) || die "this failed: $*: $output"
}

# OpenSSL 3 reads all authorities of the system first, which takes five times as long as the rest.
x509() { SSL_CERT_FILE=/dev/null openssl x509 "$@"; }

# Prints the names that a certificate does not cover.
missing_names() { # CERTIFICATE DNS:NAME,IP:ADDRESS,…
    local name option
    tr , '\n' <<<"$2" | while read -r name; do
        case $name in IP:*) option=-checkip ;; *) option=-checkhost ;; esac
        name=${name#*:}
        [[ $(x509 -noout "$option" "${name/\*/any}" <<<"$1") == *'does match'* ]] || echo "$name"
    done
}

is_usable() { # SECRET NAMES
    openssl verify -CAfile ca.crt -untrusted "$1.crt" "$1.crt" &&
        x509 -in "$1.crt" -noout -checkend "$MARGIN" &&
        [ "$(x509 -in "$1.crt" -noout -pubkey)" = "$(openssl pkey -in "$1.key" -pubout)" ] &&
        [ -z "$(missing_names "$(cat "$1.crt")" "$2")" ]
} >/dev/null 2>&1

# Creates new.key and new.crt.
sign() { # SUBJECT EXTENSIONS OPTIONS…
    printf '%s\n' "$2" subjectKeyIdentifier=hash >new.ext
    quietly openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout new.key -subj "/O=rancher-gen/$1" -out new.csr
    quietly openssl x509 -req -in new.csr -sha256 -extfile new.ext -set_serial "0x$(openssl rand -hex 16)" -out new.crt "${@:3}"
    rm new.csr new.ext
}

authority() { # NAME
    if [ ! -e ca.crt ]; then
        if compgen -G 'TLS_*.crt' >/dev/null || [ -e ca.key ]; then
            die "$PWD/ca.crt is missing. Restore it: running members would not trust a new authority"
        fi
        sign "OU=authority/CN=$1" $'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign' -signkey new.key -days 7300
        mv new.key ca.key
        mv new.crt ca.crt
        echo "created the certificate authority $PWD/ca.crt"
    fi
    x509 -in ca.crt -noout -checkend "$MARGIN" >/dev/null || echo "warning: $PWD/ca.crt expires within 90 days" >&2
}

certificate() { # SECRET SERVICE NAMES
    local file value=''
    if ! is_usable "$1" "$3"; then
        [ -e ca.key ] || die "there is no ca.key to sign with. Put $1.crt and $1.key into $PWD, valid for over 90 days and for $3"
        sign "CN=$2" "subjectAltName=$3"$'\nkeyUsage=critical,digitalSignature\nextendedKeyUsage=serverAuth,clientAuth\nauthorityKeyIdentifier=keyid' \
            -CA ca.crt -CAkey ca.key -days "$DAYS"
        mv new.key "$1.key"
        mv new.crt "$1.crt"
        echo "created $1 for $3"
    fi
    for file in ca.crt "$1.crt" "$1.key"; do value+=:$(openssl base64 -A <"$file"); done
    printf %s "${value#:}" >"$1"
    echo "  $1: '${value#:}'" >>new.yaml
}

if [ "$#" != 1 ] || [[ $1 == -* ]]; then
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2
    exit 2
fi
command -v openssl >/dev/null || die "openssl is missing: install it first"
if [ ! -d "$1" ]; then mkdir -p "$1" && echo '*' >"$1/.gitignore"; fi
cd "$1"
authority patroni
echo 'certificates:' >new.yaml
certificate TLS_ETCD_ON_DB_1 etcd IP:10.60.1.11,IP:127.0.0.1,DNS:db-1,DNS:etcd,DNS:localhost
certificate TLS_ETCD_ON_DB_2 etcd IP:10.60.1.12,IP:127.0.0.1,DNS:db-2,DNS:etcd,DNS:localhost
certificate TLS_ETCD_ON_DB_3 etcd IP:10.60.1.13,IP:127.0.0.1,DNS:db-3,DNS:etcd,DNS:localhost
certificate TLS_PATRONI_ON_DB_1 patroni IP:10.60.1.100,IP:10.60.1.11,IP:127.0.0.1,DNS:db-1,DNS:localhost,DNS:patroni
certificate TLS_PATRONI_ON_DB_2 patroni IP:10.60.1.100,IP:10.60.1.12,IP:127.0.0.1,DNS:db-2,DNS:localhost,DNS:patroni
certificate TLS_PATRONI_ON_DB_3 patroni IP:10.60.1.100,IP:10.60.1.13,IP:127.0.0.1,DNS:db-3,DNS:localhost,DNS:patroni
certificate TLS_PROMETHEUS_ON_MONITOR prometheus IP:10.60.1.31,IP:127.0.0.1,DNS:localhost,DNS:monitor,DNS:prometheus
mv new.yaml certificates.yaml
echo "All certificates are valid. Deploy with: --secrets $PWD/certificates.yaml (for the playbook: -e @$PWD/certificates.yaml)"
