# --- the scripts of a product for its members ------------------------------------------------------------------------
# Owns the way in which they run beside a host process.

# The process controls its variables, so they take effect only after the change to its user. They are on no command line.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
run_beside_process() { # UNIT SECONDS SCRIPT MEMBER ADDRESS
    local pid owner
    pid=$(property "$1" MainPID)
    owner=$(stat -c %u:%g "/proc/${pid:-0}" 2>/dev/null) || { echo "$1 does not run" >&2 && return 1; }
    timeout -k 1 "$2" chroot "--userspec=$owner" / env -i "PATH=$PATH" bash -c 'while IFS= read -rd "" variable; do export "$variable"; done 2>/dev/null
        ARGUMENTS=$(tr "\0" "\n" <"/proc/$0/cmdline") MEMBER=$2 ADDRESS=$3 exec sh -ec "$1"' "$pid" "${@:3}" <"/proc/$pid/environ"
}

# Prints the data folder that a PostgreSQL of this machine has written last.
newest_postgresql_folder() {
    local path newest=''
    for path in /var/lib/postgresql/*/*/global/pg_control; do
        if [ "$path" -nt "$newest" ]; then newest=$path; fi
    done
    [ -n "$newest" ] && echo "${newest%/global/pg_control}"
}

# A full disk ends etcd too, but a new membership would not help there.
has_just_panicked() { # UNIT
    local lines
    lines=$(journalctl -q -u "$1" --since=-20s -o cat 2>/dev/null)
    [[ $'\n'$lines == *$'\npanic: '* && $lines != *'no space left'* ]]
}
