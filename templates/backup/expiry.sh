# --- expiry ---------------------------------------------------------------------------------------------------------------

# Reads the own backups, the newest first, and prints the ids that have expired.
#
# - An age is the sum of the gaps between later backups. A gap that the schedule cannot explain is a jump of the clock, and counts as 0.
# - Only a backup with at least a tenth of the size replaces an old one, and only if the data is the same or came from it by
#   a restore or a move. So an empty replacement or an emptied database pushes nothing out.
# - The two newest backups stay, and so does the newest proven one. So do the backups of another cluster that a restore has read.
expired() {
    awk -v keep="$((KEEP_DAYS * 86400))" -v longest_gap="$OVERDUE" -v proven="$(recorded_time proven)" '
        NR == 1 { newest = $1; data = $3; bytes = $4; cluster = $7; later = $1 }
        { gap = later - $1; later = $1; if (gap > 0 && gap <= longest_gap) age += gap }
        { is_same = $3 "" == data ""; is_of_cluster = $7 "" == cluster "" }
        # The first backup of the new data stays too, so that later runs see the replacement.
        $7 != "-" && $7 ":" $8 == later_term && $3 "" != later_data "" { was_replaced = 1; delete ids[NR - 1] }
        { later_term = $7 ":" $8; later_data = $3 }
        NR <= 2 || $1 == proven || age <= keep || ($1 <= newest && newest - $1 <= keep) || $4 > 10 * bytes { next }
        is_same ? is_of_cluster || $7 == "-" : is_of_cluster && $7 != "-" && !was_replaced { ids[NR] = $2 }
        END { for (row = 1; row <= NR; row++) if (row in ids) print ids[row] }'
}

# Another machine can be writing its snapshot right now.
abandoned() { sed -nE 's/.*"unfinished='"$(writer)"'-.*"short_id":"([0-9a-f]+)".*/\1/p'; }

remove_expired() { # SNAPSHOTS
    local ids
    ids=$(finished <<<"$1" | in_order | own_backups | expired && abandoned <<<"$1") || return
    # shellcheck disable=SC2086
    [ -z "$ids" ] || when_unlocked with_restic --quiet forget --prune $ids
}

# SFTP has no code for a full disk. `guarded` stops restic before a disk of this node is full.
is_full() { grep -qiE 'no space left|SSH_FX_FAILURE|quota ?exceeded|storage ?full|insufficient ?storage|cap exceeded|keep room on the disk' <<<"$1"; } # MESSAGES

# The backup that has failed counts as the newest one. Repacking would need room.
make_room() { # ROW of that backup
    local all ids
    all=$(snapshots) && ids=$({ echo "$1" && finished <<<"$all" | in_order | own_backups; } | expired && abandoned <<<"$all") || return
    # shellcheck disable=SC2086
    [ -z "$ids" ] || when_unlocked with_restic --quiet forget $ids || return
    when_unlocked with_restic --quiet prune --max-repack-size 0
}

report_jump() { # TIME of the new backup, LIST before it
    local before
    before=$(own_backups <<<"$2" | sed -n '1s/ .*//p')
    if [ "${before:-0}" -le "$1" ]; then return; fi
    echo "warning: the clock has jumped, because the backup before this one has the later date $(date -ud "@$before" '+%F %R') UTC. No backup expires because of that"
}
