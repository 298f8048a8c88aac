# --- room on the disks ------------------------------------------------------------------------------------------------
# The services keep a reserve: 5 % of a file system, and at most 1 GiB and 10,000 inodes.

# The process group of the work that `guarded` watches.
GUARDED=''

# Prints the file system that would fall below its reserve, if each path got its KiB.
short_of_room() { # KIB PATH...
    local sizes=() paths=()
    while [ "$#" -gt 0 ]; do sizes+=("$1") paths+=("$2") && shift 2; done
    set -- "${paths[@]}" # never empty
    df -k --output=size,avail,target,itotal,iavail "$@" | awk -v sizes="${sizes[*]}" 'NR > 1 {
        split(sizes, all, " "); needed[$3] += all[NR - 1]; reserve = $1 / 20 > 1048576 ? 1048576 : $1 / 20
        if ($2 - needed[$3] < reserve) text = sprintf("%s has %d MiB free, and needs %d MiB", $3, $2 / 1024, (needed[$3] + reserve) / 1024 + 1)
        inodes = NF > 4 ? $(NF - 1) + 0 : 0
        if (inodes && $NF < inodes / 20 && $NF < 10000) text = sprintf("%s has only %d inodes free", $3, $NF)
    } END { printf "%s", text }'
}

# Runs a command. It is stopped, and fails, before it fills the disk of the working folder or of a path.
guarded() { # [PATHS] -- COMMAND...
    local problem code watched=(0 "$WORK")
    while [ "$1" != -- ]; do watched+=(0 "$1") && shift; done
    set -m
    "${@:2}" </dev/null &
    GUARDED=$!
    set +m
    while kill -0 "$GUARDED" 2>/dev/null; do
        problem=$(short_of_room "${watched[@]}") # never empty
        if [ -n "$problem" ]; then
            end_guarded
            GUARDED=''
            echo "backup.sh: the work was stopped, so that the services keep room on the disk: $problem" >&2
            return 1
        fi
        sleep 0.3
    done
    wait "$GUARDED"
    code=$? GUARDED=''
    return "$code"
}

end_guarded() { [ -z "$GUARDED" ] || { kill -- "-$GUARDED" && wait "$GUARDED"; } 2>/dev/null; }
