# --- before anything is changed -----------------------------------------------------------------------------------
# Owns the checks of the host, and the preparations that change no service.

# A unit that runs a file which was not rendered would only fail later.
units_are_whole() {
    local unit line path pattern="($ETC/[^ ]*)(.*)"
    for unit in $PLANNED_UNITS; do
        case $unit in rancher-gen-run@* | rancher-gen-job@*) continue ;; esac
        while IFS= read -r line; do
            [[ $line == Exec* ]] || continue
            while [[ $line =~ $pattern ]]; do
                path=${BASH_REMATCH[1]} line=${BASH_REMATCH[2]}
                is_planned "$path" || die "$unit runs $path, which was not rendered: render compose files and units together"
            done
        done <"$HERE/systemd/$unit"
    done
}

# Without SELinux, getsebool is missing or fails.
set_selinux_booleans() {
    local name
    command -v getsebool >/dev/null || return 0
    for name in $SELINUX_BOOLEANS; do
        if [[ $(getsebool "$name" 2>/dev/null) == *' off' ]]; then run setsebool -P "$name" on; fi
    done
}

# A packet has to pass both firewalls. The rules of ufw belong to the administrator and can be right, so this is only a note.
tell_ufw() {
    ufw_blocks || return 0
    say "  note: ufw is enabled, and blocks host processes, load balancers and containers with \`network: host\` unless it has rules for them too. The rendered docs/nodes/$NODE.md lists the ports. Once the rendered firewall is loaded, \`ufw disable\` leaves the filtering to it"
}

firewall_can_load() {
    local told line
    if ! told=$(bash "$HERE/iptables/firewall.sh" check 2>&1); then
        echo "$told" >&2
        die "the firewall could not be loaded here, and nothing was changed"
    fi
    while IFS= read -r line; do say "  note: $line"; done < <(sed -n 's/^rancher-gen firewall: //p' <<<"$told")
}

needed() {
    local program mounts_are_checked=yes
    for program in sha256sum systemctl flock; do
        command -v "$program" >/dev/null 2>&1 || die "$program is missing: install it first"
    done
    if ! live; then
        processes_can_start
        return
    fi
    secrets_are_there
    alert_urls_are_valid
    stored_passwords_can_change
    certificates_are_valid
    lego_is_usable
    files_are_there
    mesh_range_is_free
    check_mounts || mounts_are_checked=''
    kubernetes_can_start
    if lacks_kernel_modules || lacks_packages || { [ -n "$COMPOSE" ] && ! engine_answers; }; then report pull true; fi
    # With a wrong clock, apt and TLS can refuse the downloads.
    if [ -z "$DRY" ] && [ -n "${RESULT[pull]-}" ] && has_stopped_time_service; then start_time_service; fi
    install_kernel_modules
    mount_disk
    install_engine
    install_packages
    lego_has_provider
    restic_is_usable
    fetch_release
    set_selinux_booleans
    if [ -z "$mounts_are_checked$DRY" ]; then check_mounts finally; fi
    discard_cut_transfer
    provide_pinned_builds
    built_images_are_there
    # The remaining checks are slow. An installed folder has passed them, and a deployment needs them once.
    if [ "$ACTION" = inspect ] && ! changed && [ -z "${RESULT[pull]-}" ] && was_healthy; then return; fi
    if [ -n "$HOLDER" ] && [ -e "$HERE.checked" ]; then return; fi
    # The remaining checks need the packages.
    if [ -n "$DRY" ] && { lacks_packages || lacks_kernel_modules; }; then return; fi
    processes_can_start
    sysctls_exist
    if ! command -v openssl >/dev/null && grep -qs 'openssl s_client' "$HERE/installer/health.sh"; then
        die "a health check with TLS needs OpenSSL, and no service was changed. Install the package openssl, then run this again"
    fi
    # Without Docker, this is a dry run.
    if [ -n "$COMPOSE" ] && command -v docker >/dev/null 2>&1 && ! $COMPOSE version >/dev/null 2>&1; then
        die "\`$COMPOSE\` does not work here, and nothing was changed. $(compose_package)"
    fi
    # Docker's packages bring iptables.
    if [ -n "$NEW_RULES" ] && [ -e "$HERE/iptables/firewall.sh" ] && { [ -z "$DRY" ] || [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; }; then
        firewall_can_load
    fi
    images_are_there
    if [ -n "$HOLDER" ] && [[ -z $DRY || -z ${RESULT[pull]-} ]]; then change_lock touch "$HERE.checked"; fi
}

# Sets ABSENT_FILES to the files that units or containers need and that only a person can put there.
find_absent_files() {
    local stack path name absent=()
    for stack in $NEEDED_STACKS; do
        find_setting AssertPathExists "rancher-gen-$stack.service"
        for path in $SETTING; do
            if [ "$path" = "$SECRETS_FILE" ] && [ -s "$NEW_SECRETS" ]; then continue; fi
            if [ ! -e "$ROOT$path" ] && ! is_planned "$path"; then absent+=("$path"); fi
        done
    done
    # Docker would make a folder of that name, and the container would fail.
    if [ -e "$HERE/installer/mounted" ]; then
        while IFS=$TAB read -r path name; do
            is_wanted "$name" || continue
            if [ ! -e "$ROOT$path" ]; then
                absent+=("$path")
            elif [ -d "$ROOT$path" ] && [ -z "$(ls -A "$ROOT$path")" ]; then
                absent+=("$path (now an empty folder, which Docker made: rmdir it first)")
            fi
        done <"$HERE/installer/mounted"
    fi
    find_distinct ${absent[@]+"${absent[@]}"}
    ABSENT_FILES=$DISTINCT
}

files_are_there() {
    find_absent_files
    if [ -z "$ABSENT_FILES" ]; then return; fi
    echo "install.sh: $KIND of this node need files that are not here:" >&2
    sort <<<"$ABSENT_FILES" | prefixed '  ' >&2
    die "nothing was changed. Put them there, then run this again"
}
