# --- the release of RKE2 or K3s ---------------------------------------------------------------------------------------
# Owns the download, the check and the activation of the program and its images.

processor() {
    case $(uname -m) in aarch64) echo arm64 ;; x86_64) echo amd64 ;; *) uname -m ;; esac
}

program_file() {
    case $K8S_PROGRAM/$(processor) in
    rke2/*) echo "rke2.linux-$(processor).tar.gz" ;;
    k3s/amd64) echo k3s ;;
    *) echo "k3s-$(processor)" ;;
    esac
}

image_archives() {
    if [ -n "$K8S_AIR_GAP" ]; then compgen -G "$K8S_AIR_GAP/$K8S_VERSION/$K8S_PROGRAM*-images*-$(processor).tar*"; fi
}

lacks_release() { wants_kubernetes && ! has_checked_release && [ "$(version_of "$K8S_BINARY")" != "$K8S_VERSION" ]; }

release_url() { # FILE
    local project=rancher/rke2
    if [ "$K8S_PROGRAM" = k3s ]; then project=k3s-io/k3s; fi
    echo "https://github.com/$project/releases/download/${K8S_VERSION/+/%2B}/$1"
}

release_file() { # FILE: sets RELEASE_FILE to its path on this node
    RELEASE_FILE=$K8S_AIR_GAP/$K8S_VERSION/$1
    if [ -n "$K8S_AIR_GAP" ]; then
        [ -f "$RELEASE_FILE" ] || die "$RELEASE_FILE is missing, and no service was changed. Copy it there from $(release_url "$1")"
        return
    fi
    RELEASE_FILE=$(release_folder)/$1
    if [ -e "$RELEASE_FILE" ]; then return; fi
    (
        export_proxy
        run curl -fsSL --proto-redir =https --retry 3 --connect-timeout 20 --speed-limit 1000 --speed-time 60 -o "$RELEASE_FILE" "$(release_url "$1")"
    ) || exit
}

check_release_file() { # PATH
    local name=${1##*/} row sum='' origin="\`checksums\` of the topology"
    for row in ${K8S_CHECKSUMS[@]+"${K8S_CHECKSUMS[@]}"}; do
        if [ "${row#* }" = "$name" ]; then sum=${row%% *}; fi
    done
    if [ -z "${K8S_CHECKSUMS[*]-}" ]; then
        origin=sha256sum-$(processor).txt
        release_file "$origin"
        sum=$(tr -d '\r' <"$RELEASE_FILE" | awk -v name="$name" '$2 == name || $2 == "*" name { print $1 }')
    fi
    [ -n "$sum" ] || die "$name is not in $origin, so it cannot be checked. No service was changed"
    if [ -n "$DRY" ] || [ "$(digest "$1")" = "${sum,,}" ]; then return; fi
    die "$name does not have the SHA-256 in $origin, and no service was changed. Check that both belong to $K8S_VERSION"
}

fetch_release() {
    local file program folder
    if ! wants_kubernetes; then return; fi
    for file in $(chart_archives "$HERE"/charts/*.yaml); do
        [ -f "$K8S_AIR_GAP/$K8S_VERSION/$file" ] || die "$K8S_AIR_GAP/$K8S_VERSION/$file is missing, and no service was changed. \`helm pull\` downloads a chart"
    done
    if ! lacks_release; then return; fi
    report pull true
    progress download-kubernetes "$K8S_VERSION"
    say "$NODE: fetch and check $K8S_PROGRAM $K8S_VERSION"
    if [ -n "$DRY" ] && [ -z "$K8S_AIR_GAP" ]; then return; fi
    folder=$(release_folder)
    { forget_releases && change mkdir -p "$folder"; } || cannot_write "$folder"
    release_file "$(program_file)"
    program=$RELEASE_FILE
    if [ -n "$K8S_AIR_GAP" ] && [ -z "$K8S_REGISTRY$(image_archives)" ]; then
        die "$K8S_AIR_GAP/$K8S_VERSION has no archive of images, and no service was changed. The rendered docs/kubernetes.md lists the files"
    fi
    while IFS= read -r file; do check_release_file "$file"; done < <(echo "$program" && image_archives)
    if [ -n "$DRY" ]; then return; fi
    if [ "$K8S_PROGRAM" = rke2 ]; then
        run tar -xzf "$program" --no-same-owner -C "$folder"
        program=$folder/bin/rke2
    fi
    change install -m 755 "$program" "$folder/new" || cannot_write "$folder/new"
    [ "$(version_of "$folder/new")" = "$K8S_VERSION" ] || die "$(program_file) is not $K8S_VERSION, or does not run here. No service was changed"
    keep_checked_program "$folder/new"
}

# The program comes last, so an interrupted run copies the images again.
activate_release() {
    local file images=$K8S_DATA/agent/images
    if ! has_checked_release; then return; fi
    while IFS= read -r file; do
        say "  put $images/${file##*/}"
        change install -D -m 644 "$file" "$images/${file##*/}" || cannot_write "$images/${file##*/}"
    done < <(image_archives)
    say "  put $K8S_BINARY"
    copy_whole "$(checked_program)" "$K8S_BINARY" || cannot_write "$K8S_BINARY"
    if selinuxenabled 2>/dev/null; then attempt restorecon "$K8S_BINARY"; fi
    forget_releases
    mark_changed
}
