# --- the data disk --------------------------------------------------------------------------------------------------
# Owns the call of disk.sh.

# The disk comes before the engine, the jobs and any copied data, which can all write into its folder.
mount_disk() {
    local told line
    if [ ! -e "$HERE/disk.sh" ]; then return; fi
    told=$(bash "$HERE/disk.sh" check 2>&1) || die "${told#disk.sh: }"
    # A deployment prepares such a node in a step of its own.
    if disk_is_new; then report pull true; fi
    if [ -n "$DRY" ]; then return; fi
    if lacks_nvme_tool; then install_packages; fi
    waiting_for 'the data disk' '' change_quietly bash "$HERE/disk.sh" || die "${told#disk.sh: }"
    while IFS= read -r line; do say "  $line"; done < <(grep . <<<"$told")
}
