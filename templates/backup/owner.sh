# --- the owner of a backup ----------------------------------------------------------------------------------------------
# Other clusters and removed nodes can write to the same repository, and clocks can be wrong. So a backup counts by its maker.
#
# A term is the time from one restore or move of the data to the next. The backups of a term are numbered from 1.
# `rancher-gen deploy` writes the terms of the present data into the file `terms`, the newest first, each as CLUSTER:TERM:LAST-NUMBER.
# The last number is `-` for a term without a known end. The cluster is `-` for backups without `made-by`, and for nodes without a deployment.

terms() { cat "$WORK/terms" 2>/dev/null || echo -:0:-; }

present_term() { terms | awk '{ split($1, parts, ":"); print parts[1], parts[2] }'; }

# Reads backups, and prints the own ones from the newest on, and then the others.
in_order() {
    awk -v terms="$(terms)" 'BEGIN {
            for (count = place = split(terms, all, " "); place > 0; place--) {
                split(all[place], parts, ":"); rank[parts[1] ":" parts[2]] = place; last[parts[1] ":" parts[2]] = parts[3]
            }
        }
        { term = $7 ":" $8 }
        term in rank && (last[term] == "-" || $9 <= last[term] + 0) { print rank[term], $9, $0, "own"; next }
        { print count + 1, 0, $0, "other" }' | sort -k1,1n -k2,2nr -k3,3nr | cut -d' ' -f3-
}

own_backups() { awk '$12 == "own"'; }

node_name() { cat /var/lib/rancher-gen/node 2>/dev/null || echo -; }

# Marks this node's unfinished snapshots. Clones share the ids of their machines.
writer() { { present_term | cut -d' ' -f1 && node_name && machine_in_backups; } | sha256sum | cut -c1-8; }

next_maker() { # LIST: prints the value of the tag made-by
    local cluster term number
    read -r cluster term < <(present_term)
    number=$(awk -v term="$cluster:$term" '$7 ":" $8 == term && $9 > most { most = $9 } END { print most + 1 }' <<<"$1")
    echo "$cluster:$term:$number:$(node_name):$(machine_in_backups)"
}

# It is on the disk before the backup counts. So only a disk that has gone back in time can have an earlier one than the storage.
# The members of a replicated service get their later data again from the others.
record_maker() { # MAKER
    if [ "$METHOD" = in-place ]; then
        rm -f "$WORK/maker"
        return
    fi
    echo "$1" >"$WORK/maker.new" && sync "$WORK/maker.new" && mv -f "$WORK/maker.new" "$WORK/maker" && sync "$WORK"
}

# Prints the node of a backup that is later than the present data: one of a later term, or one of this machine that it does not remember.
# Only a deployment begins a term, so a node without one cannot wait for that.
maker_of_later_backup() { # LIST
    local cluster term
    read -r cluster term < <(present_term)
    awk -v cluster="$cluster" -v term="$term" -v maker="$(cat "$WORK/maker" 2>/dev/null)" 'BEGIN { split(maker, last, ":") }
        $7 "" != cluster "" || cluster == "-" { next }
        { is_forgotten = $7 ":" $10 ":" $11 == last[1] ":" last[4] ":" last[5] && ($8 > last[2] + 0 || $9 > last[3] + 0) }
        $8 > term + 0 || $8 == term + 0 && is_forgotten { print $10; exit }' <<<"$1"
}

# It has a file for each service, with `current` or `behind`. A reset to a snapshot ends with a boot, which removes it.
COMPARISONS=/run/rancher-gen-backups

record_comparison() { { mkdir -p "$COMPARISONS" && echo "$1" >"$COMPARISONS/$SERVICE"; } 2>/dev/null || true; } # RESULT

# A node that was off while the cluster restored its data elsewhere knows nothing of that. Nor does one that was reset to a snapshot.
refuse_after_takeover() { # LIST
    # The status knows whether a deployment or a rollback installs the present version.
    local node remedy='If your file names this server, this has the command that keeps the later backups and goes on with the current data: rancher-gen status FILE'
    node=$(maker_of_later_backup "$1")
    if [ -z "$node" ]; then record_comparison current && return; fi
    record_comparison behind
    if [ "$node" = "$(node_name)" ]; then
        die "$SERVICE has backups that are later than its data, as after a reset to a snapshot, so the data is not saved. $remedy"
    fi
    die "$node has taken $SERVICE over, so this node's data is out of date, and is not saved. $remedy
If this node has left the cluster, remove its services. Run here: /var/lib/rancher-gen/folder/install.sh --uninstall"
}
