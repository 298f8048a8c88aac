# --- backups that vanish from the storage -----------------------------------------------------------------------------------
# The file `known` has the repository, and then the time of each own backup that this node has seen. One that is gone stays
# in it until it would have expired, so the alert ends when it comes back.

known_times() { [ "$(head -n1 "$WORK/known" 2>/dev/null)" != "$REPOSITORY" ] || tail -n +2 "$WORK/known"; }

# Prints the known times that the list lacks, and that were not due to expire.
vanished_times() { # LIST
    known_times | awk -v listed=" $(cut -d' ' -f1 <<<"$1" | paste -sd' ') " -v oldest="$(($(date +%s) - KEEP_DAYS * 86400))" \
        '$1 > oldest && !index(listed, " " $1 " ")'
}

compare_with_known() { # LIST
    local vanished proven count
    vanished=$(vanished_times "$1")
    if proven=$(recorded_time proven) && ! grep -q "^$proven " <<<"$1"; then rm -f "$WORK/proven"; fi
    { echo "$REPOSITORY" && { own_backups <<<"$1" | cut -d' ' -f1 && echo "$vanished"; } | grep . | sort -un; } >"$WORK/known.new"
    mv -f "$WORK/known.new" "$WORK/known"
    if [ -z "$vanished" ]; then rm -f "$WORK/vanished" && return; fi
    count=$(wc -l <<<"$vanished")
    if [ "$(recorded_time vanished)" != "$count" ]; then echo "warning: $count of the backups of $SERVICE have vanished from $REPOSITORY"; fi
    record vanished "$count"
}

# A person has deleted backups on purpose.
forget_known() { rm -f "$WORK/known" "$WORK/vanished"; }

note_missing_repository() { # MESSAGES of restic
    local pattern='repository does not exist|unable to open config file: .*((file|specified key|specified bucket|<config/>) does not exist|no such file)'
    if knows_backups && [[ $1 =~ $pattern ]]; then compare_with_known ''; fi
}
