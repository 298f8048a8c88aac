# shellcheck shell=bash
# Measures a node for `rancher-gen status --usage`, and changes nothing. Each line has a kind and its values, with tabs:
#
#   node     CORES LOAD-1 LOAD-5 LOAD-15 MEMORY-KIB AVAILABLE-KIB
#   disk     SIZE-KIB USED-KIB FREE-KIB MOUNT-POINT
#   service  NAME CPU-PERCENT MEMORY LIMIT-BYTES RESTARTS KILLS      a value that is not known is `-`
#   folder   NAME SOURCE PATH                                        a volume or a folder that the service writes to
#   size     KIB whole|partial PATH
#   warning  TEXT
#
# The caller sets HAS_DOCKER, PROCESSES with "NAME UNIT", and FOLDERS with "NAME PATH" of the host processes.

export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
TAB=$'\t'
SECONDS_FOR_SIZES=4

row() { local IFS=$TAB && echo "$*"; }

measure_node() {
    local one five fifteen
    read -r one five fifteen _ </proc/loadavg
    row node "$(nproc)" "$one" "$five" "$fifteen" \
        "$(awk '$1 == "MemTotal:" { print $2 }' /proc/meminfo)" "$(awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo)"
}

# Local file systems only, because a dead NFS server never answers.
measure_disks() {
    local size used free place
    df -lk --output=size,used,avail,target -x tmpfs -x devtmpfs -x squashfs -x efivarfs 2>/dev/null | while read -r size used free place; do
        # Docker mounts a file system for each container.
        if [[ $size == [0-9]* && -d $place && $place != */merged && $place != */rootfs* ]]; then row disk "$size" "$used" "$free" "$place"; fi
    done
}

# Docker forgets a kill when it restarts the container, so this reads the kernel's log. Linux 4.19 and later name the control group.
read_kills() {
    local log
    if log=$(dmesg) && [[ $log == *task_memcg=* || $log != *'Killed process'* ]]; then
        KILLS=$(sed -n 's/.*oom-kill:.*task_memcg=\([^,]*\).*/\1/p' <<<"$log")
    else
        KILLS=-
    fi
}

count_kills() { if [ "$KILLS" = - ]; then echo -; else grep -cF -- "$1" <<<"$KILLS"; fi; } # PART-OF-THE-GROUP

measure_containers() {
    local ids statistics name id limit restarts cpu memory
    ids=$(docker ps -aq) || return
    if [ -z "$ids" ]; then return; fi
    statistics=$(timeout 6 docker stats --no-stream --format '{{.Name}} {{.CPUPerc}} {{.MemUsage}}')
    # shellcheck disable=SC2086 # ids
    docker inspect -f '{{.Name}} {{.Id}} {{.HostConfig.Memory}} {{.RestartCount}}' $ids | while read -r name id limit restarts; do
        read -r _ cpu memory _ < <(awk -v name="${name#/}" '$1 == name' <<<"$statistics")
        row service "${name#/}" "${cpu:--}" "${memory:--}" "$limit" "$restarts" "$(count_kills "$id")"
    done
}

list_volumes() {
    local name source path
    # shellcheck disable=SC2016 # a template of Go
    docker ps -aq | xargs -r docker inspect -f \
        '{{$name := .Name}}{{range .Mounts}}{{if .RW}}{{printf "%s\t%s\t%s\n" $name (or (index . "Name") .Source) .Source}}{{end}}{{end}}' |
        while IFS=$TAB read -r name source path; do
            if [ -n "$path" ]; then row folder "${name#/}" "$source" "$path"; fi
        done
}

property() { systemctl show -p "$2" "$1" | sed -n 's/^[A-Za-z]*=\([0-9]\{1,18\}\)$/\1/p'; } # UNIT NAME

# systemd's own figure counts the page cache, which Docker leaves out too.
memory_of_unit() { # UNIT
    local group total
    total=$(property "$1" MemoryCurrent)
    group=$(systemctl show -p ControlGroup "$1")
    if [ -z "$total" ]; then echo - && return; fi
    cat /sys/fs/cgroup{,/memory}"${group#*=}/memory.stat" 2>/dev/null |
        awk -v total="$total" '$1 == "inactive_file" { cache = $2 } END { printf "%.0fB\n", total - cache }'
}

measure_process() { # NAME UNIT
    local before after cpu=- limit restarts
    before=$(property "$2" CPUUsageNSec)
    sleep 1
    after=$(property "$2" CPUUsageNSec)
    if [ -n "$before" ] && [ -n "$after" ] && [ "$after" -ge "$before" ]; then cpu=$(((after - before) / 10000000)); fi
    limit=$(property "$2" MemoryMax) restarts=$(property "$2" NRestarts)
    row service "$1" "$cpu" "$(memory_of_unit "$2")" "${limit:-0}" "${restarts:--}" "$(count_kills "/$2")"
}

# Unlike `du`, this has a result when the time is over. A file with several links counts once.
measure_folder() { # PATH
    [ -d "$1" ] || return
    { timeout "$SECONDS_FOR_SIZES" find -H "$1" -xdev -printf '%k %n %i\n'; [ "$?" = 124 ] || echo whole; } 2>/dev/null |
        path=$1 awk '$1 == "whole" { extent = $1 } NF == 3 && ($2 == 1 || !seen[$3]++) { sum += $1 }
            END { printf "size\t%.0f\t%s\t%s\n", sum, extent ? extent : "partial", ENVIRON["path"] }'
}

measure_folders() {
    local entry rows path
    rows=$(
        for entry in ${FOLDERS[@]+"${FOLDERS[@]}"}; do row folder "${entry%% *}" "${entry#* }" "${entry#* }"; done
        if [ -n "$HAS_DOCKER" ]; then list_volumes; fi
    )
    grep . <<<"$rows"
    while IFS= read -r path; do measure_folder "$path" & done < <(cut -sf4 <<<"$rows" | sort -u)
    wait
}

measure_all() {
    local entry
    measure_node
    # A call of `docker` would start it again through its socket, although an administrator has stopped it.
    if [ -n "$HAS_DOCKER" ] && ! systemctl -q is-active docker; then HAS_DOCKER='' && row warning 'Docker is stopped'; fi
    read_kills
    measure_disks &
    measure_folders &
    if [ -n "$HAS_DOCKER" ]; then { measure_containers || row warning 'Docker does not list its containers'; } & fi
    for entry in ${PROCESSES[@]+"${PROCESSES[@]}"}; do measure_process "${entry%% *}" "${entry#* }" & done
    wait
}

# No signal ends the wait for a disk that hangs, so the measurements keep none of the streams of the connection.
timeout 10 cat < <(exec 2>/dev/null </dev/null && measure_all) || row warning 'some figures are missing, because Docker or a disk has not answered in 10 s'
