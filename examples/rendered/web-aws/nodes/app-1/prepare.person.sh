#!/bin/bash
# Provides the private images, named volumes and secrets of compose.yaml. Rendered by rancher-gen.
# rancher-gen-person.service runs this script before `up`, with the variables of secrets.env.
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

# A running container keeps the file that it started with. So it stops before the file changes, and `up` starts it again.
secret_file() { # TEXT FILE MODE OWNER CONTAINER SECONDS
    if [ -f "$2" ] && [ "$(sha256sum <"$2")" = "$(printf %s "$1" | sha256sum)" ]; then return; fi
    printf %s "$1" >"$2.new"
    chown "$4" "$2.new"
    chmod "$3" "$2.new"
    local errors
    if errors=$(docker inspect --type=container "$5" 2>&1 >/dev/null); then
        echo "a file with a secret has changed: stopping $5"
        docker stop -t "$6" "$5" >/dev/null
    elif [[ ! ${errors,,} =~ no\ such\ (object|container) ]]; then
        die "Docker cannot tell whether $5 runs, so its file with a secret stays as it is: $errors"
    fi
    # Docker creates a folder in place of a missing file.
    if [ -d "$2" ]; then rmdir "$2"; fi
    mv -f "$2.new" "$2"
}

# The folder keeps the node's other users out. A container mounts only its own files.
install -d -m 700 /var/lib/rancher-gen/secrets/person
secret_file "${SECRET_VALUES[DB_PASSWORD]}" /var/lib/rancher-gen/secrets/person/shlink.DB_PASSWORD.0644.0-0 0644 0:0 shlink 10
find /var/lib/rancher-gen/secrets/person -maxdepth 1 -type f \
    ! -path /var/lib/rancher-gen/secrets/person/shlink.DB_PASSWORD.0644.0-0 -delete
