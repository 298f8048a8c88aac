#!/bin/bash
# The steps of an update on a node. Rendered by rancher-gen; it is in each node's bundle, and update.py runs it there.
#
#   node.sh first-boot                   install a new node
#   node.sh check [OPTIONS]              fetch the secrets, and print the node's state and what would change
#   node.sh install [OPTIONS]            run install.sh with the fetched secrets
#   node.sh send FOLDER URL              stop the containers that use a folder, and upload it
#   node.sh receive FOLDER URL           download a folder
#   node.sh moved SERVICE FOLDER         record that the data here is out of date
#   node.sh resume                       start the containers that `send` stopped
#   node.sh finish                       remove the notes of the update, and try the connections to other nodes
#
# The names in capitals that are not set here come from node.conf.
# shellcheck disable=SC2153
set -euo pipefail
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=/dev/null
. "$HERE/node.conf"
STATE=/var/lib/rancher-gen
FOLDER=${HERE%/*}/nodes/$NODE
NEW_SECRETS=/run/rancher-gen-update.env
STOPPED=$STATE/stopped-for-move

die() {
    printf '%s\n' "$@" >&2
    exit 1
}

installer() { "$FOLDER/install.sh" --secrets "$NEW_SECRETS" "$@"; }

parameter() { aws ssm get-parameter --with-decryption --name "$SECRETS_PATH/$1" --query Parameter.Value --output text; }

secret() { parameter "$1"; }

fetch_secrets() {
    local name value lines='' problems=''
    for name in $SECRETS; do
        if ! value=$(secret "$name" 2>"$HERE/error"); then
            if grep -q ParameterNotFound "$HERE/error"; then
                problems+="the secret $name is missing. Create it from a file with its value:"$'\n'
                problems+="  aws ssm put-parameter --region $AWS_DEFAULT_REGION --type SecureString --tier Intelligent-Tiering --name $SECRETS_PATH/$name --value file://FILE"$'\n'
            else
                problems+="the parameter $SECRETS_PATH/$name cannot be read: $(tail -n1 "$HERE/error")"$'\n'
            fi
            continue
        fi
        # The shell has removed the last line break, which a key needs.
        value=${value//$'\r'/}
        if [[ $value == *$'\n'* ]]; then value+=$'\n'; fi
        # systemd and shells read double quotes in the same way.
        case $value in
        *[!A-Za-z0-9._:/+=@%,-]*) lines+="$name=\"$(printf %s "$value" | sed 's/[\\"`$]/\\&/g' && echo '"')"$'\n' ;;
        *) lines+="$name=$value"$'\n' ;;
        esac
    done
    [ -z "$problems" ] || die "${problems%$'\n'}"
    (umask 077 && printf %s "$lines" >"$NEW_SECRETS")
}

# Prints the services of this node whose data may be on another node. It is safe to start a service if the record has its
# folder on this node, or if the node only adds an instance to those of the record.
services_with_other_data() {
    aws s3 cp --only-show-errors "s3://$BUCKET/nodes/data" - | awk -F'\t' -v here="$ADDRESS" '
        new { is[$0]; if ($1 == here) own[$0] = $2; next }
        { delete own[$0]; recorded[$2]; if (!($0 in is)) leaves[$2] }
        END { for (line in own) if (!(own[line] in recorded) || own[line] in leaves) print own[line] }' new=1 "$HERE/data" new=0 -
}

first_boot() {
    local waiting
    NEW_SECRETS=/run/rancher-gen-first-boot.env
    waiting=$(services_with_other_data | sort -u | xargs)
    if [ -e "$STATE/folder/healthy" ]; then
        echo "$NODE is installed already"
    elif [ -n "$waiting" ]; then
        echo "$NODE waits for update.py, because another node may have the data of: $waiting"
    else
        fetch_secrets
        # This installs Docker, which has to check daemon.json in the next step.
        installer --pull
        installer --no-way-back
        # The members of a new quorum may still wait for each other. This waits until they are healthy.
        if [ ! -e "$STATE/folder/healthy" ]; then installer --restart; fi
        if [ -e "$FOLDER/docker/daemon.json" ]; then systemctl restart docker; fi
    fi
    rm -rf "$NEW_SECRETS" "$STATE/first-boot.sh" "$STATE/first-boot"
}

check() {
    fetch_secrets
    # A node that rancher-gen 0.1 installed has units and no record.
    if [ -e "$STATE/folder/healthy" ] || { [ ! -e "$STATE/node" ] && [ -e /etc/systemd/system/rancher-gen-managed.target ]; }; then
        echo 'was healthy'
    fi
    installer --health || true
    installer --data
    installer --dry-run "$@" | awk '!/rancher-gen\/files\// || ++files <= 100'
}

# Prints the folder of a bind mount or of a named volume. Docker mounts other kinds of volumes only while they are in use.
path_of() { # FOLDER|VOLUME
    local volume
    if [[ $1 == /* ]]; then echo "$1" && return; fi
    volume=$(docker volume inspect "$1") || return
    [[ $volume == *'"Driver": "local"'* && $volume != *'"device":'* ]] || die "the volume $1 is not a plain folder: copy its data yourself"
    docker volume inspect -f '{{.Mountpoint}}' "$1"
}

# Docker 1.10 has no filter for volumes.
users_of() { # FOLDER
    local settings unit
    for settings in /etc/rancher-gen/processes/*/settings; do
        grep -qsxF "data"$'\t'"$1" "$settings" || continue
        unit=$(sed -n 's/^unit.//p' "$settings")
        case $(systemctl is-active "$unit") in inactive | failed) ;; *) echo "$unit" ;; esac
    done
    command -v docker >/dev/null || return 0
    # shellcheck disable=SC2016 # Docker expands it
    docker ps -q | xargs -r docker inspect -f '{{$id := .Id}}{{range .Mounts}}{{$id}} {{.Source}}{{println}}{{end}}' |
        folder=$1 awk 'substr($0, index($0, " ") + 1) == ENVIRON["folder"] { print $1 }'
}

control() { # start|stop, with units and containers on standard input
    local name
    while read -r name; do
        case $name in *.service) systemctl "$1" "$name" ;; *) docker "$1" "$name" ;; esac || return
    done
}

send() { # FOLDER URL
    users_of "$1" | tee -a "$STOPPED" | control stop >/dev/null
    # Without a size, the CLI uploads 50 GB at most.
    tar -C "$1" -cf - . |
        aws s3 cp --only-show-errors --expected-size "$((2 * $(du -sb "$1/" | cut -f1)))" - "$2"
}

receive() { # FOLDER URL
    local owners=--numeric-owner
    # The user of a package has another number on each node. The user of an image has the same.
    if grep -qsxF "data"$'\t'"$1" "$FOLDER"/processes/*/settings; then owners=--same-owner; fi
    [ -z "$(users_of "$1")" ] || die "a service on $NODE uses $1 already"
    if [ -d "$1" ] && [ -n "$(find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found)" ]; then
        if mountpoint -q "$1"; then die "$1 has other data: move it away"; fi
        mv -v "$1" "$1.before-$(date +%Y-%m-%d-%H%M%S)"
    fi
    mkdir -p "$1"
    aws s3 cp --only-show-errors "$2" - | tar -C "$1" "$owners" -xpf -
}

moved() { # SERVICE FOLDER
    local record path
    path=$(path_of "$2")
    [ -z "$(users_of "$path")" ] || die "$1 started again while its data was copied"
    for record in "$STATE/data" "$STATE/left"; do
        [ -e "$record" ] || continue
        line=$1$'\t'$2 awk '$0 != ENVIRON["line"]' "$record" >"$record.new"
        mv "$record.new" "$record"
    done
    rm -f "$STOPPED"
}

step=$1
shift
case $step in
first-boot) first_boot ;;
check) check "$@" ;;
# Systems Manager returns the first 24,000 characters, and the end matters most.
install) installer "$@" 2>&1 | cut -c1-500 | tail -c 20000 ;;
send | receive)
    if [ "$step" = receive ] && [[ $1 != /* ]]; then docker volume create --name "$1" >/dev/null; fi
    path=$(path_of "$1")
    "$step" "$path" "$2"
    ;;
moved) moved "$@" ;;
resume) if [ -e "$STOPPED" ]; then control start <"$STOPPED" && rm "$STOPPED"; fi ;;
finish)
    rm -f "$NEW_SECRETS"
    # Exit code 1 means differences. Some members do not listen on all of their ports, so these are no failure.
    if [ -e "$FOLDER/probe.sh" ] && ! differences=$("$FOLDER/probe.sh" 2>&1); then echo "$differences"; fi
    ;;
*) die "unknown step: $step" ;;
esac
