#!/bin/bash
# Provides the private images, named volumes and secrets of compose.job@migrate.yaml. Rendered by rancher-gen.
# rancher-gen-job@migrate.service runs this script before `up`, with the variables of secrets.env.
# With --pull, it only pulls missing images.
set -euo pipefail
umask 077

die() {
    echo "${0##*/}: $*" >&2
    exit 1
}

need() { # SECRET
    [ -n "${!1-}" ] || die "the secret $1 has no value: write it into /etc/rancher-gen/secrets.env"
}

if [ "${1-}" = --pull ]; then exit; fi

need DB_PASSWORD
# shellcheck disable=SC2153,SC2154 # the unit sets these variables
declare -A SECRET_VALUES=(
    [DB_PASSWORD]=$DB_PASSWORD
)

# Owns the insertion of secrets into texts.
# Shares: FILLED

# Appends a text to FILLED. `quoted` is for an environment file, and no encoding leaves the text as it is.
encode() { # url|json|shell|quoted|'' TEXT
    local LC_ALL=C sign quote=''
    case $1 in '') FILLED+=$2 && return ;; shell) quote=\' ;; quoted) quote=\" ;; esac
    FILLED+=$quote
    while IFS= read -r -d '' -n 1 sign; do
        case $1/$sign in
        url/[A-Za-z0-9._~-]) ;;
        url/*) printf -v sign %d "'$sign" && printf -v sign %%%02X "$((sign & 255))" ;;
        json/[\"\\] | quoted/[\"\\\$\`]) sign=\\$sign ;;
        json/[[:cntrl:]]) printf -v sign '\\u%04x' "'$sign" ;;
        shell/\') sign="'\\''" ;;
        esac
        FILLED+=$sign
    done < <(printf %s "$2")
    FILLED+=$quote
}

# Sets FILLED to the template on standard input, with the values of SECRET_VALUES. A reference without a name is literal text.
# shellcheck disable=SC2016 # that text starts with a dollar sign
insert_secrets() {
    local LC_ALL=C part more=yes reference='^[{][{] secret (([A-Za-z0-9_]+) (([a-z]+) )?)?[}][}](.*)$'
    IFS= read -r -d '$' FILLED || more=''
    while [ -n "$more" ]; do
        IFS= read -r -d '$' part || more=''
        if [[ ! $part =~ $reference ]]; then
            FILLED+=\$$part
        elif [ -z "${BASH_REMATCH[1]}" ]; then
            FILLED+='${{ secret '${BASH_REMATCH[5]}
        else
            part=${BASH_REMATCH[5]}
            encode "${BASH_REMATCH[4]}" "${SECRET_VALUES[${BASH_REMATCH[2]}]-}"
            FILLED+=$part
        fi
    done
}

print_variable() { # NAME: prints a line of an environment file for the template on standard input
    local value
    insert_secrets
    value=$FILLED FILLED=''
    encode quoted "$value"
    printf '%s=%s\n' "$1" "$FILLED"
}

# The folder keeps the node's other users out. A container mounts only its own files.
install -d -m 700 /var/lib/rancher-gen/secrets/job@migrate
# shellcheck disable=SC2016 # these are templates
{
    printf %s '${{ secret DB_PASSWORD url }}' | print_variable RANCHER_GEN_URL_DB_PASSWORD
} >/var/lib/rancher-gen/secrets/job@migrate/encoded.env.new
mv -f /var/lib/rancher-gen/secrets/job@migrate/encoded.env.new /var/lib/rancher-gen/secrets/job@migrate/encoded.env
find /var/lib/rancher-gen/secrets/job@migrate -maxdepth 1 -type f ! -path /var/lib/rancher-gen/secrets/job@migrate/encoded.env -delete
