# --- read-only mounts ------------------------------------------------------------------------------------------------
# Owns the check that their sources exist. Docker would create an empty folder, and the service would look healthy.

# Prints the paths that the services and the certificates of this folder create.
written_paths() {
    local row kind source
    for row in "${MOUNTS[@]}"; do # never empty
        IFS=: read -r _ _ kind source <<<"$row"
        if [ "$kind" != read-only ]; then echo "$source"; fi
    done
    cut -f2 "$HERE/installer/data" 2>/dev/null
    certificate_list | cut -f5
}

will_be_created() { # PATH
    local path
    case ${1#/var}/ in
    /run/docker* | /run/containerd/* | /lib/docker/*) return 0 ;;
    # systemd creates the folders for sockets and logs when a unit starts.
    /run/* | /log/*) if [ -n "$PROCESSES" ]; then return 0; fi ;;
    esac
    if is_planned "$1" || [[ "${NEW[*]-}" == *"  $1/"* ]]; then return 0; fi
    while IFS= read -r path; do
        if [[ $path == /* && ($path/ == "$1"/* || $1 == "$path"/*) ]]; then return 0; fi
    done < <(written_paths)
    return 1
}

# Sets `missing` of the caller to a sentence for each.
find_missing_mounts() {
    local row name kind source
    missing=''
    for row in ${MOUNTS[@]+"${MOUNTS[@]}"}; do
        IFS=: read -r name _ kind source <<<"$row"
        if [[ $kind != read-only || $source != /* || -e $source ]] || ! is_wanted "$name" || will_be_created "$source"; then continue; fi
        missing+=${missing:+$'\n'}"$name mounts $source read-only, but it does not exist"
    done
}

# Fails if it is too early to tell, because a package or the data disk can still bring a folder.
check_mounts() { # [finally]
    local missing line
    find_missing_mounts
    if [ -z "$missing" ]; then return; fi
    if [ -z "${1-}" ] && { { [ -n "$PROCESSES" ] && lacks_packages; } || disk_is_new; }; then return 1; fi
    if refuses missing-mount; then
        die "no service was changed, because files are missing on $NODE:
  ${missing//$'\n'/$'\n'  }
Put them there, or list them under \`files\` of the service. To start with an empty folder, add --accept missing-mount"
    fi
    while IFS= read -r line; do say "  note: $line, so Docker creates an empty folder"; done <<<"$missing"
}
