#!/bin/bash
# Makes, checks and unpacks the backups of a service with restic. Rendered by rancher-gen.
#
#   backup.sh save SERVICE           make a backup, and remove the expired ones
#   backup.sh check SERVICE          restore the newest backup into a scratch copy, compare it, and remove the copy
#   backup.sh list SERVICE           print each backup, this cluster's newest first: time, id, data, bytes, KiB on disk, kind,
#                                    cluster, term, number, node, machine, and `own` or `other`
#   backup.sh restic SERVICE WORDS   run restic on the service's repository
#   backup.sh forget SERVICE         accept that backups are gone from the storage
#   backup.sh read-copy SERVICE      start the database's client in the copy of `restore --beside`; further words go to the client
#   backup.sh remove-copy SERVICE    remove that copy
#
# For install.sh:
#   backup.sh start-copy SERVICE ID  like `check`, and keep the copy and its server
#   backup.sh locales SERVICE        print the locales of the installed PostgreSQL
#   backup.sh password SERVICE WORK  `check` a new password, `add` it, or `retire` the others
#   backup.sh receive SERVICE        keep the dump on standard input, as the choice `file`
#   backup.sh freeze SERVICE         dump the stopped service with its installed image, as the choice `upgrade`
#   backup.sh stage SERVICE CHOICE   like `check`, and keep the copy. CHOICE is ID, ID@ENVIRONMENT, at:ARCHIVE:TIME, `file`, `undo` or `upgrade`
#   backup.sh load SERVICE           load the staged dump into the running server; exits 3 on a standby
#
# install.sh can set ACCEPTS_DIFFERENCES, LENIENT, PINNED_IMAGE, and OTHER_STORAGE: a file with the settings of another environment.
# shellcheck disable=SC2153
set -uo pipefail

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1
# From backups/SERVICE/backup.conf, which names at least one folder.
REPOSITORY='' REGION='' KEEP_DAYS='' OVERDUE='' METHOD='' CONTAINER='' IMAGE='' UNIT='' RUN_AS='' GRACE='' COMPOSE='' FOLDERS=() OTHER_MOUNTS=() OTHER_WRITERS=() EXCLUDED=()
SECRET_SUFFIX='' FORMAT='' HAS_ARCHIVE=''
declare -A SCRIPTS=()

die() {
    echo "backup.sh: $*" >&2
    exit 1
}

. node/base/doubt.sh
. node/base/lines.sh

. node/system/systemd.sh

. node/system/docker.sh

. node/system/volumes.sh

. node/system/restic.sh
. node/system/twin.sh
. node/state/machine.sh

. backup/repository.sh

. backup/owner.sh

. backup/password.sh

. backup/expiry.sh

. backup/vanished.sh

. backup/room.sh

. backup/server.sh

. backup/database.sh

. backup/save.sh

. backup/accounts.sh

. backup/scratch.sh

. backup/choices.sh

. backup/beside.sh

# A job gets only its own secrets, but a scratch container needs those of the service. install.sh passes all of them.
# shellcheck source=/dev/null
installed_secrets() { [ "$HERE" != /etc/rancher-gen ] || { set -a && . "$HERE/secrets.env" && set +a; }; }

lock() { # DESCRIPTOR SUBJECT
    flock -n "$1" || { echo "  waiting for $2" && flock "$1"; }
}

# A copy that stops other services runs alone. It would end their dumps, and start them during their own copies.
lock_writers() {
    local mode=-s
    if [ -n "${OTHER_WRITERS[*]-}" ]; then mode=-x; fi
    exec 7>"$WORK/../writers.lock" || die "$WORK cannot be written"
    flock "$mode" -n 7 || { echo '  waiting for the backup of another service' && flock "$mode" 7; }
}

# Prints the holder of the node's lock, which also has the uptime of its end.
running_deployment() {
    local holder expiry
    { IFS= read -r holder && read -r expiry; } 2>/dev/null </run/rancher-gen-deployment &&
        [ "$expiry" -gt "$(cut -d. -f1 /proc/uptime)" ] && echo "$holder"
}

clean_up() {
    local code=$?
    trap '' HUP INT PIPE TERM
    end_guarded
    # In a subshell, a question without an answer cannot keep the service stopped.
    [ "$code" = 0 ] || (end_scripts)
    resume_service
    rm -rf "$WORK/new"
    [ -e "$WORK/staged" ] || (remove_scratch)
    if explain_doubt backup.sh 2>&4; then exit 1; fi
}

main() { # ACTION SERVICE OPERANDS
    export LC_ALL=C HOME=/root
    PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    SERVICE=${2-} WORK=/var/lib/rancher-gen/backups/${2-}
    # The data has the format of the installed image.
    if [[ ${1-} == freeze || ${1-} == locales ]]; then HERE=/etc/rancher-gen; fi
    # shellcheck source=/dev/null
    if [[ ! ${1-} =~ ^(save|check|list|restic|forget|locales|password|receive|freeze|stage|load|(start|read|remove)-copy)$ ]] || ! . "$HERE/backups/$SERVICE/backup.conf"; then
        sed -n 's/^#   //p' "$0" >&2
        exit 2
    fi
    if [ -n "${OTHER_STORAGE-}" ]; then use_other_storage; fi
    case $1 in
    list) list_backups ;;
    restic) run_restic "${@:3}" && if [[ " ${*:3} " == *' forget '* ]]; then forget_known; fi ;;
    forget) forget_known && if [ -n "$HAS_ARCHIVE" ]; then on_member forget-vanished; fi ;;
    locales) locales ;;
    *-copy) cd / && use_names_of_copy && "${1/-/_}" "${@:3}" ;;
    password) password "${3-check}" ;;
    *)
        { install -d -m 700 "$WORK" && exec 6>"$WORK/lock" && cd /; } || die "$WORK cannot be written"
        lock 6 "another backup or check of $SERVICE"
        if [[ $1 == save || $1 == check ]]; then lock_writers; fi
        # The run can end inside a command whose errors are redirected.
        exec 4>&2
        trap clean_up EXIT
        trap 'exit 1' HUP INT PIPE TERM
        "$1" "${@:3}"
        ;;
    esac
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
