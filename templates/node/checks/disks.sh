# --- full disks ------------------------------------------------------------------------------------------------------
# Owns their check.

FULL_PERCENT=90

check_disks() {
    local paths space inodes place
    mapfile -t paths < <(
        printf '%s\n' / /var/log /var/lib/{docker,docker/volumes,containerd,rancher} "$STATE"
        sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' "$DAEMON" 2>/dev/null
        used_data | cut -f2 | grep ^/
    )
    while read -r space inodes place; do
        if [[ $space == *[0-9]% && ${space%\%} -ge $FULL_PERCENT ]]; then
            problem disk "$place" "the disk at $place is $space full"
            advise_on disk "$place" 'To find the large folders, run there' "du -xh -d 4 -t 100M $(printf %q "$place")" looks
        elif [[ $inodes == *[0-9]% && ${inodes%\%} -ge $FULL_PERCENT ]]; then
            problem disk "$place" "the disk at $place has used $inodes of its inodes"
        fi
    done < <(df --output=pcent,ipcent,target "${paths[@]}" 2>/dev/null | sort -ub -k3) # never empty
}
