# --- the repository -------------------------------------------------------------------------------------------------
# A snapshot counts as a backup only with the tag backup=TIME:DATA:BYTES:KIB:KIND, which it gets when it is complete.
# It then also gets made-by=CLUSTER:TERM:NUMBER:NODE:MACHINE. A backup without that tag has the cluster `-` and the term 0.

LOCK_MINUTES=60

# Prints the command of ssh for `sftp:LOGIN:PATH` or `sftp://LOGIN[:PORT]/PATH`.
sftp_command() { # KEY-FILE
    local login=${REPOSITORY#sftp:} port=22
    if [[ $login == //* ]]; then
        login=${login#//} login=${login%%/*}
        if [[ $login == *:* ]]; then port=${login#*:}; fi
    fi
    echo "ssh -i $1 -p $port -o BatchMode=yes -o IdentitiesOnly=yes -o StrictHostKeyChecking=accept-new -o LogLevel=ERROR" \
        "-o ConnectTimeout=20 -o ServerAliveInterval=30 ${login%%:*} -s sftp"
}

run_restic() ( # WORDS
    set -- --repo "$REPOSITORY" --cache-dir "$WORK/cache" "$@"
    local password=BACKUP_PASSWORD$SECRET_SUFFIX ssh_key=BACKUP_SSH_KEY$SECRET_SUFFIX
    local key_id=BACKUP_ACCESS_KEY_ID$SECRET_SUFFIX access_key=BACKUP_SECRET_ACCESS_KEY$SECRET_SUFFIX
    [ -n "${!password-}" ] || installed_secrets
    export RESTIC_PASSWORD=${!password-}
    # The keys of an application must not replace the role of the node.
    unset "${!AWS_@}"
    if [ -n "$REGION" ]; then export AWS_DEFAULT_REGION=$REGION; fi
    if [ -n "${!key_id-}" ]; then export AWS_ACCESS_KEY_ID=${!key_id} AWS_SECRET_ACCESS_KEY=${!access_key-}; fi
    if [[ $REPOSITORY == sftp:* ]]; then
        key=$(mktemp /run/rancher-gen-backup-key.XXXXXX) || exit
        trap 'rm -f "$key"' EXIT
        printf '%s\n' "${!ssh_key-}" >"$key"
        set -- -o "sftp.command=$(sftp_command "$key")" "$@"
    fi
    restic "$@"
)

# restic prints a line for each attempt, and with --json its errors are JSON too.
plain_messages() {
    sed -E '/^\{"message_type"/ { s/.*"message":"(([^"\\]|\\.)*)".*/\1/; s/\\n/\n/g; s/\\(["\\])/\1/g; s/\\u003c/</g; s/\\u003e/>/g; }' |
        awk '{ reason = $0; sub(/^.* returned error, retrying after [^ ]* /, "", reason); gsub(/[0-9a-f][0-9a-f][0-9a-f][0-9a-f]+/, "", reason) }
            reason == $0 || !seen[reason]++'
}

with_restic() { { run_restic "$@" 2>&1 >&3 3>&- | plain_messages >&2; } 3>&1; } # WORDS

# Only `read_repository` runs afterwards, so that storage gets not even a lock.
use_other_storage() {
    local FOLDER_OF_REPOSITORIES=''
    # shellcheck source=/dev/null
    . "$OTHER_STORAGE" || exit 1
    REPOSITORY=$FOLDER_OF_REPOSITORIES/$SERVICE
}

# Waits while another run of restic holds a lock that is in the way. Only restic 0.16 has an option for that.
when_unlocked() { # COMMAND...
    local told code waits='' until=$((SECONDS + LOCK_MINUTES * 60))
    while true; do
        told=$("$@" 2>&1 >/dev/null)
        code=$?
        if [[ $code == 0 || $told != *'already locked'* ]]; then break; fi
        if [ "$SECONDS" -ge "$until" ]; then
            told="another run of restic has locked $REPOSITORY for $LOCK_MINUTES minutes. Wait for its end: $(grep -m1 'already locked' <<<"$told")"
            break
        fi
        [ -n "$waits" ] || echo "  waiting for another run of restic, which has locked $REPOSITORY"
        waits=yes
        sleep 5
        # That run can have been killed meanwhile.
        with_restic --quiet unlock >/dev/null 2>&1
    done
    [ -z "$told" ] || echo "$told" >&2
    return "$code"
}

# A cache would hide damage.
read_repository() { with_restic --no-lock --no-cache --quiet "$@"; } # WORDS

snapshots() { read_repository snapshots --json | sed 's/{"time"/\n/g'; }

# Reads snapshots, and prints the backups among them, with all columns of `list` but the last.
finished() {
    awk 'function after(start) { return match($0, "\"" start "[^\"]+") ? substr($0, RSTART + 1 + length(start), RLENGTH - 1 - length(start)) : "" }
        split(after("backup="), facts, ":") == 5 {
            if (split(after("made-by="), maker, ":") != 5) split("-:0:0:-:-", maker, ":")
            print facts[1], after("short_id\":\""), facts[2], facts[3], facts[4], facts[5], maker[1], maker[2], maker[3], maker[4], maker[5]
        }'
}

list_backups() { snapshots | finished | in_order; }

# The time of the `last` backup, the `oldest` one or the last `proven` one. It is void for another repository.
record() { echo "$2 $REPOSITORY" >"$WORK/$1.new" && mv -f "$WORK/$1.new" "$WORK/$1"; } # NAME TIME

recorded_time() { # NAME
    local time repository
    read -r time repository 2>/dev/null <"$WORK/$1" && [ "$repository" = "$REPOSITORY" ] && echo "$time"
}

knows_backups() { recorded_time last >/dev/null; }

record_times() { # LIST
    local own
    own=$(own_backups <<<"$1")
    [ -z "$own" ] || { record last "${own%% *}" && record oldest "$(cut -d' ' -f1 <<<"$own" | sort -n | sed -n 1p)"; }
}

# restic 0.14 has one exit code for a wrong password and for no repository. `init` refuses a repository that exists.
open_repository() {
    local told
    if told=$(read_repository cat config 2>&1 >/dev/null); then
        # This removes only the locks of runs that have ended.
        with_restic --quiet unlock
        return
    fi
    note_missing_repository "$told"
    ! knows_backups || die "the backups in $REPOSITORY cannot be read: $told"$'\n'"Check the server, its login and BACKUP_PASSWORD$SECRET_SUFFIX. If the cluster or its environment has a new name, rename its folder in the storage. Only if you have deleted the backups on purpose, remove $WORK/last to start anew"
    [[ $REPOSITORY != /* || -d ${REPOSITORY%/*/*} ]] || die "${REPOSITORY%/*/*} is no folder. Create it, or mount its disk"
    with_restic --quiet init >/dev/null || die "$REPOSITORY can neither be read nor created: $told"
}
