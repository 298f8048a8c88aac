#!/bin/bash
# Installs this node. Rendered by rancher-gen, the same on every node; node.conf says which.
#
#   install.sh                   install the files, load the firewall, change the services, wait until they are healthy;
#                                if the firewall changes, everything else waits until you confirm that you can still connect
#   install.sh --confirm         keep the firewall, and make the changes that wait for it
#   install.sh --restart         restart the containers whose configuration files have changed, one after the other
#   install.sh --pull            install Docker and packages where they are needed, and pull the images; no service changes
#   install.sh --open            let the installed firewall also allow what the rules of this folder allow
#   install.sh --health          check the installed services once, and change nothing; exits 0 if all are healthy,
#                                1 if one is not, 3 if nothing is installed
#   install.sh --data            list the stored data: `used` or `left`, the service and the folder, with tabs between
#   install.sh --uninstall       stop the services of this node and remove the installed files; data stays
#
#   --dry-run                    print what would be done, and do nothing
#   --diff                       also print the lines that change in the installed files, except in files with secrets
#   --secrets FILE               put the NAME=VALUE lines of FILE into secrets.env when the services change
#   --mode managed|static        which of the node's modes is enabled; by default the enabled one, or managed
#   --way-back SECONDS           how long the firewall waits for the confirmation before the old one returns; default 120
#   --no-way-back                keep the firewall at once, for a run that nobody watches
#   --force                      also replace and remove files that somebody edited
#   --any-host                   do not check that this is the right host
#   --root DIR                   install the files below DIR, enable the units there and start nothing: for images
#
# It can be run again at any time: it changes only what differs, and finishes what an interrupted run left.
# Exits 0 when the services run and are healthy, or wait for --confirm or for a new quorum; 1 when something failed; 2 on wrong use.
# The names in capitals that are not set here come from node.conf.
# shellcheck disable=SC2153
set -u
export LC_ALL=C
umask 022
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 1
SETS='' PROCESSES='' COMPOSE='' STARTED='' CONTAINERS=() SECRETS=() PATIENCE=60 ENGINE='' ENGINE_REPOSITORY='' ENGINE_PACKAGES=()
# shellcheck source=/dev/null
if [ -r "$HERE/iptables/firewall.conf" ]; then . "$HERE/iptables/firewall.conf"; fi
# shellcheck source=/dev/null
. "$HERE/node.conf" || exit 1

ETC=/etc/rancher-gen
UNITS=/etc/systemd/system
STATE=/var/lib/rancher-gen
RANCHER=/var/lib/rancher/etc
FIREWALL=$ETC/iptables/firewall.sh
SECRETS_FILE=$ETC/secrets.env
DAEMON=/etc/docker/daemon.json
NETWORK=rancher-gen-network@services.service
LOCK=/run/rancher-gen-install.lock
OPTIONS=/run/rancher-gen-install.options
TAB=$'\t'

say() { echo "$*"; }
die() {
    echo "install.sh: $*" >&2
    exit 1
}
usage() {
    sed -n 's/^#   //p' "$HERE/install.sh" >&2
    exit 2
}

ROOT='' ACTION=install MODE='' WAY_BACK=120 DRY='' FORCE='' ANY_HOST='' DIFF='' NEW_SECRETS=''
while [ "$#" -gt 0 ]; do
    case $1 in
    --confirm) ACTION=confirm ;;
    --restart) ACTION=restart ;;
    --open) ACTION=open ;;
    --health) ACTION=health DRY=yes ;;
    --data) ACTION=data DRY=yes ;;
    --pull) ACTION=pull ;;
    --uninstall) ACTION=uninstall ;;
    --dry-run) DRY=yes ;;
    --diff) DIFF=yes ;;
    --secrets)
        if [ ! -f "${2-}" ] || [ ! -r "$2" ]; then die "--secrets needs a file that can be read"; fi
        NEW_SECRETS=$(readlink -f "$2")
        shift
        ;;
    --mode) MODE=${2:-none} && shift ;;
    --way-back) WAY_BACK=${2:-none} && shift ;;
    --no-way-back) WAY_BACK='' ;;
    --force) FORCE=yes ;;
    --any-host) ANY_HOST=yes ;;
    --root)
        ROOT=$(cd "${2:-none}" && pwd) || die "--root needs a folder that is there"
        shift
        ;;
    *) usage ;;
    esac
    shift || usage
done
case $WAY_BACK in *[!0-9]*) usage ;; esac
if [ "$ROOT" = / ]; then ROOT=; fi
if [ -n "$ROOT" ] && [ -n "$NEW_SECRETS" ]; then die "--secrets is for the running host, without --root"; fi
LIST=$ROOT$STATE/installed
UNFINISHED=$ROOT$STATE/unfinished

live() { [ -z "$ROOT" ]; }
has_engine() { [ "$ENGINE" != none ]; }
# The word for the services of this node in messages.
KIND=containers
if ! has_engine || [ -n "$PROCESSES" ]; then KIND=services; fi
SYSTEMCTL=(systemctl)
if ! live; then SYSTEMCTL+=("--root=$ROOT"); fi

# Descriptor 8 is the lock. A program that runs on in the background must not keep it.
run() { # COMMAND: it has to succeed
    local told shown="$*"
    shown=${shown/#apt_get/apt-get}
    say "  $shown"
    if [ -n "$DRY" ]; then return; fi
    told=$("$@" 2>&1 8>&-) || die "this failed: $shown${told:+: $told}"
}

attempt() { # COMMAND: its failure means that there was nothing to do
    say "  $*"
    [ -n "$DRY" ] || "$@" >/dev/null 2>&1 8>&- || true
}

# One change at a time.
if live && [ -z "$DRY" ]; then
    exec 8>"$LOCK" || exit 1
    if ! flock -n 8; then
        say "another install.sh is running on this host: waiting until it has ended"
        flock 8 || die "$LOCK cannot be locked"
    fi
fi
INTERRUPTED=''
if [ -e "$UNFINISHED" ]; then INTERRUPTED=yes; fi

# --- files: SOURCE<tab>TARGET, a line each ------------------------------------------------------------------------

goes() { # SOURCE TARGET
    if [ -f "$1" ]; then printf '%s\t%s\n' "$1" "$2"; fi
}

files() {
    local source name
    for source in "$HERE"/compose*.yaml "$HERE"/health.sh "$HERE"/start.*.sh "$HERE"/prepare.*.sh "$HERE"/secrets.env.example "$HERE"/iptables/*; do
        goes "$source" "$ETC/${source#"$HERE"/}"
    done
    for name in $SETS; do
        source=$HERE/iptables/$name.ipset
        if [ -e "$source" ]; then continue; fi
        source=$HERE/../../cluster/iptables/$name.ipset
        [ -e "$source" ] || die "the set $name is neither in this folder nor in ../../cluster/iptables: copy that too, or render with --node $NODE"
        goes "$source" "$ETC/iptables/$name.ipset"
    done
    for source in "$HERE"/systemd/* "$HERE"/systemd/*.service.d/*; do
        name=${source#"$HERE"/systemd/}
        case $name in
        rancher-gen-firewall.service | docker.service.d/*)
            # Without the rules, the unit would fail and keep the engine from starting.
            if [ ! -e "$HERE/iptables/firewall.sh" ]; then continue; fi
            ;;
        esac
        goes "$source" "$UNITS/$name"
    done
    for name in server.conf agent.conf secrets.conf.example; do goes "$HERE/rancher/$name" "$RANCHER/$name"; done
    if [ -e "$HERE/files.list" ]; then
        while IFS=$TAB read -r _ _ name; do goes "$HERE/$name" "$ETC/$name"; done <"$HERE/files.list"
    fi
    process_files
    # After the files of the distribution, and before those of an administrator, who may have chosen a higher limit.
    goes "$HERE/sysctl.conf" /etc/sysctl.d/59-rancher-gen.conf
    # It tells people at their login that the firewall waits for them.
    goes "$HERE/profile.d/rancher-gen.sh" /etc/profile.d/rancher-gen.sh
    if [ -e "$HERE/docker/daemon.json" ]; then engine_settings || exit 1; fi
}

# The engine's file can also say where its containers and volumes are, so a file that somebody else wrote stays as it is.
engine_settings() {
    local refusal
    if [ -e "$ROOT$DAEMON" ] && ! ours "$DAEMON" &&
        tr -d '[:space:]' <"$ROOT$DAEMON" | grep -q '"allow-direct-routing":true'; then
        return
    fi
    # Docker does not start with a setting that it does not know.
    if live && ! refusal=$(dockerd --validate --config-file "$HERE/docker/daemon.json" 2>&1); then
        say "  leave out $DAEMON, because Docker would not start with it: $refusal" >&2
        say "  no other host reaches containers at their own addresses: update Docker to 28.2 or later, then run this again" >&2
    elif [ ! -e "$ROOT$DAEMON" ] || ours "$DAEMON"; then
        goes "$HERE/docker/daemon.json" "$DAEMON"
    else
        die "$DAEMON lacks a setting without which no other host reaches containers at their own addresses: add \"allow-direct-routing\": true there, then: systemctl restart docker"
    fi
}

# Configuration files of containers, with modes and owners of their own: files.list has them, a line each.
declare -A MODES_OF=() OWNERS_OF=()
if [ -e "$HERE/files.list" ]; then
    while IFS=$TAB read -r mode owner path; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done <"$HERE/files.list"
fi

digest() { sha256sum <"$1" | cut -d' ' -f1; }

mode_of() { # TARGET
    local own=${MODES_OF["${1#"$ETC"/}"]-}
    if [ -n "$own" ]; then echo "${own#0}" && return; fi
    case $1 in
    /etc/profile.d/*) echo 644 ;;
    *.sh) echo 755 ;;
    *) echo 644 ;;
    esac
}

# Succeeds if a file has the mode and owner that it should have.
has_mode() { # TARGET
    local owner=${OWNERS_OF["${1#"$ETC"/}"]-}
    [ "$(stat -c %a "$ROOT$1")" = "$(mode_of "$1")" ] && { [ -z "$owner" ] || [ "$(stat -c %u:%g "$ROOT$1")" = "$(numeric_owner "$owner")" ]; }
}

# Succeeds if a file on the disk is as we installed it, now or in an interrupted run, or if we have a copy of it.
ours() { # TARGET
    if is_original "$1"; then return; fi
    [ -e "$LIST" ] && grep -qxF "$(digest "$ROOT$1")  $1" "$LIST"
}

listed() { # all targets of earlier runs
    if [ -e "$LIST" ]; then sed -n 's/^[0-9a-f]\{64\}  //p' "$LIST" | sort -u; fi
}

# --- the plan -----------------------------------------------------------------------------------------------------

PUT=()     # SOURCE<tab>TARGET of files that are new or differ
DROP=()    # targets that an earlier run installed and this folder does not have
KEEP=()    # targets that somebody else made or edited
NEW=()     # the list of files that will be installed
FOLDERS=() # folders that will be made

# Set if a file of the firewall changes in more than its comments.
NEW_RULES=''

without_comments() { # FILE
    sed -E '/^[[:space:]]*#/d; /^-A /s/ -m comment --comment "([^"\\]|\\.)*"//' "$1"
}

differs_in_comments_only() { # SOURCE TARGET
    [ -e "$ROOT$2" ] && [ "$(without_comments "$1")" = "$(without_comments "$ROOT$2")" ]
}

note_folders_of() { # TARGET
    local folder=${1%/*}
    while [ ! -d "$ROOT$folder/" ]; do
        FOLDERS+=("folder  $folder")
        folder=${folder%/*}
    done
}

is_planned() { # TARGET
    local IFS=$'\n'
    [[ ${NEW[*]}$IFS == *"  $1$IFS"* ]]
}

plan() {
    local all source target sum paths
    local -A sums=()
    if live; then
        load_secrets
        fill_process_files
    fi
    all=$(files) || exit 1
    [ -n "$all" ] || die "there is nothing here to install"
    # One process reads all files. It escapes unusual names, so `digest` reads those again.
    mapfile -t paths <<<"${all//$TAB/$'\n'$ROOT}"
    while IFS= read -r sum; do sums[${sum:66}]=${sum:0:64}; done < <(sha256sum -- "${paths[@]}" 2>/dev/null) # never empty
    while IFS=$TAB read -r source target; do
        sum=${sums[$source]-$(digest "$source")}
        NEW+=("$sum  $target")
        note_folders_of "$target"
        if [ -e "$ROOT$target" ]; then
            if [ "$sum" = "${sums[$ROOT$target]-$(digest "$ROOT$target")}" ]; then
                if has_mode "$target"; then continue; fi
            elif ! ours "$target" && ! is_package_default "$target"; then
                KEEP+=("$target")
            fi
        fi
        case $target in
        "$ETC"/iptables/*) differs_in_comments_only "$source" "$target" || NEW_RULES=yes ;;
        "$ETC"/compose*.yaml)
            # A newer file restarts supervised containers, so new comments wait for the next change.
            if differs_in_comments_only "$source" "$target" && ours "$target" && has_mode "$target"; then
                NEW[${#NEW[@]} - 1]="$(digest "$ROOT$target")  $target"
                continue
            fi
            ;;
        esac
        PUT+=("$source$TAB$target")
    done <<<"$all"
    note_folders_of "$STATE"
    while IFS= read -r target; do
        if is_planned "$target"; then continue; fi
        if [ ! -e "$ROOT$target" ]; then
            if has_original "$target"; then DROP+=("$target"); fi
            continue
        fi
        if [ "$target" = "$DAEMON" ] && ! ours "$target"; then continue; fi
        DROP+=("$target")
        case $target in "$ETC"/iptables/*) NEW_RULES=yes ;; esac
        ours "$target" || KEEP+=("$target")
    done < <(listed)
    if [ -n "${KEEP[*]-}" ] && [ -z "$FORCE" ]; then
        if [ -e "$LIST" ] && [ ! -s "$LIST" ]; then
            die "the list of installed files, $LIST, is empty: a full disk did that to earlier versions. Run this again with --force"
        fi
        echo "install.sh: these files were edited, or existed before, and nothing was changed:" >&2
        printf '  %s\n' "${KEEP[@]}" >&2 # never empty
        die "look at them, then run it again with --force to replace them"
    fi
    if dropped "$FIREWALL" && [ -z "$FORCE" ]; then
        die "this folder has no firewall, and the installed one would go; --force removes it"
    fi
}

dropped() { # TARGET
    printf '%s\n' ${DROP[@]+"${DROP[@]}"} | grep -qxF "$1"
}

changed() { [ -n "${PUT[*]-}" ] || [ -n "${DROP[*]-}" ] || [ -n "$INTERRUPTED" ]; }

show_differences() {
    local line target
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        if has_secret "$target"; then
            say "$target changes. It is not shown, because it contains a secret"
        else
            diff -uN --label "$target (installed)" --label "$target (new)" "$ROOT$target" "${line%%"$TAB"*}"
        fi
    done
}

# --- writing ------------------------------------------------------------------------------------------------------

cannot_write() { # TARGET
    df -h "$(dirname "$ROOT$1")" >&2
    die "$1 cannot be written. The $KIND were not changed. Make room on the disk, then run this again: it finishes the rest"
}

# A new file is written beside the old one. So a full disk changes nothing.
stage() { # SOURCE TARGET
    local owner=${OWNERS_OF["${2#"$ETC"/}"]-}
    mkdir -p "$(dirname "$ROOT$2")" && install -m "$(mode_of "$2")" "$1" "$ROOT$2.rancher-gen-new" || return 1
    [ -z "$owner" ] || chown "$(numeric_owner "$owner")" "$ROOT$2.rancher-gen-new"
}

write_list() { # LINES
    # With the digest of a file, other users could test guesses of its secret.
    if printf '%s\n' "$@" | grep . | (if [ -n "$FILLED_FILES" ]; then umask 077; fi && sort -u >"$LIST.new") && [ -s "$LIST.new" ]; then
        sync "$LIST.new" 2>/dev/null
        mv -f "$LIST.new" "$LIST" && return
    fi
    rm -f "$LIST.new"
    cannot_write "${LIST#"$ROOT"}"
}

take_away() { # TARGET
    if has_original "$1"; then restore_original "$1" && return; fi
    if [ -e "$ROOT$1" ]; then say "  remove $1"; fi
    [ -n "$DRY" ] || rm -f "$ROOT$1" "$ROOT$1.rancher-gen-new" || die "$1 cannot be removed"
}

take_away_folders() { # FOLDERS as the list has them: those that are empty now
    local folder
    printf '%s\n' "$@" | sort -r | while read -r _ folder; do
        if [ -d "$ROOT$folder" ]; then rmdir --ignore-fail-on-non-empty "$ROOT$folder"; fi
    done
}

install_files() { # [firewall]: only the files that the firewall needs
    local line target old=() folders=() staged=() rest=()
    say "$NODE: files"
    keep_originals
    for line in ${PUT[@]+"${PUT[@]}"}; do
        target=${line#*"$TAB"}
        case ${1-}$target in
        "firewall$ETC/iptables/"* | firewall/etc/profile.d/* | /*) staged+=("$line") ;;
        *) rest+=("$line") ;;
        esac
    done
    if [ -z "$DRY" ]; then
        mkdir -p "$ROOT$STATE" || cannot_write "$STATE"
        if [ -e "$LIST" ]; then
            mapfile -t old <"$LIST"
            mapfile -t folders < <(grep '^folder ' "$LIST")
        fi
        folders+=(${FOLDERS[@]+"${FOLDERS[@]}"})
        # Old and new files are both ours until all are in place, so that an interrupted run can be repeated.
        write_list ${old[@]+"${old[@]}"} ${folders[@]+"${folders[@]}"} "${NEW[@]}" # never empty
        for line in ${staged[@]+"${staged[@]}"}; do
            if stage "${line%%"$TAB"*}" "${line#*"$TAB"}"; then continue; fi
            for target in ${staged[@]+"${staged[@]#*"$TAB"}"}; do rm -f "$ROOT$target.rancher-gen-new"; done
            cannot_write "${line#*"$TAB"}"
        done
        if [ -n "$NEW_RULES" ]; then
            # If the host restarts before the new rules are loaded, the present ones return.
            if live && [ -e "$HERE/iptables/firewall.sh" ]; then
                bash "$HERE/iptables/firewall.sh" prepare || die "the present firewall could not be saved, and nothing was changed"
            fi
            : >"$UNFINISHED"
        elif [ ! -e "$UNFINISHED" ]; then
            echo "$FIREWALL_IS_LOADED" >"$UNFINISHED"
        fi
    fi
    for line in ${staged[@]+"${staged[@]}"}; do
        target=${line#*"$TAB"}
        say "  put $target"
        [ -n "$DRY" ] || mv -f "$ROOT$target.rancher-gen-new" "$ROOT$target" || die "$target cannot be written"
    done
    if [ -n "${1-}" ]; then
        PUT=(${rest[@]+"${rest[@]}"}) NEW_RULES=''
        return
    fi
    for target in ${DROP[@]+"${DROP[@]}"}; do take_away "$target"; done
    if [ -n "$DRY" ]; then return; fi
    take_away_folders ${folders[@]+"${folders[@]}"}
    write_list ${folders[@]+"${folders[@]}"} "${NEW[@]}" # never empty
    forget_originals
}

# --- records ------------------------------------------------------------------------------------------------------

# The next version and programs on other hosts read these.
record() {
    if ! live || [ -n "$DRY" ]; then return; fi
    record_data
    echo "$NODE" >"$STATE/node" || cannot_write "$STATE/node"
}

# A copy of this folder stays on the node: the last one whose containers were healthy, to go back to and to uninstall with.
keep_folder() { # healthy|first
    local name new=$STATE/folder.new
    if ! live || [ -n "$DRY" ] || [ "$HERE" = "$STATE/folder" ]; then return; fi
    if [ "$1" = first ] && [ -e "$STATE/folder" ]; then return; fi
    rm -rf "$new"
    if cp -a "$HERE" "$new" 2>/dev/null; then
        chown -R root:root "$new"
        for name in $SETS; do
            [ -e "$new/iptables/$name.ipset" ] || cp "$HERE/../../cluster/iptables/$name.ipset" "$new/iptables/"
        done
        if [ "$1" = healthy ]; then : >"$new/healthy"; fi
        rm -rf "$STATE/folder" && mv "$new" "$STATE/folder"
    else
        rm -rf "$new"
        say "  $STATE/folder keeps the version before, because the disk is full"
    fi
}

# --- the installed version ----------------------------------------------------------------------------------------

# These read the installed files, so they work from any folder, and on nodes that version 0.1 installed.

installed_mode() {
    local mode
    for mode in managed static; do
        if "${SYSTEMCTL[@]}" -q is-enabled "rancher-gen-$mode.target" 2>/dev/null; then echo "$mode" && return; fi
    done
}

compose_file_of() { # UNIT
    sed -n 's/^ExecStop.* -f \([^ ]*\) .*/\1/p' "$UNITS/$1" 2>/dev/null | head -n1
}

# A line for each container of the enabled mode: its unit and its name.
installed_containers() {
    local unit file
    sed -n 's/^Wants=//p' "$UNITS/rancher-gen-$(installed_mode).target" 2>/dev/null | tr ' ' '\n' | while read -r unit; do
        file=$(compose_file_of "$unit")
        if [ -n "$file" ]; then sed -n "s/^    container_name: /$unit /p" "$file" | tr -d '"'; fi
    done
}

# --- stored data: SERVICE<tab>FOLDER, a line each -------------------------------------------------------------------

# This text replaces the folder for a service that has no other data.
ANONYMOUS='an anonymous volume'

anonymous_volumes() { # CONTAINER
    docker inspect -f '{{range .Mounts}} {{.Name}} {{end}}' "$1" 2>/dev/null | tr ' ' '\n' | grep -x '[0-9a-f]\{64\}'
}

service_of() { # CONTAINER: its name without a number, as in web_2
    if [[ $1 =~ _[0-9]+$ ]]; then echo "${1%_*}"; else echo "$1"; fi
}

used_folders() {
    local name folder
    if [ -e "$STATE/node" ]; then
        cat "$STATE/data" 2>/dev/null
        return
    fi
    # Version 0.1 recorded nothing, so Docker names the folders that its containers may write.
    for name in $(installed_containers | cut -d' ' -f2); do
        docker inspect -f '{{range .Mounts}}{{if and .RW (not .Name)}}{{println .Source}}{{end}}{{end}}' "$name" 2>/dev/null |
            while IFS= read -r folder; do
                if [ -d "$folder" ]; then echo "$(service_of "$name")$TAB$folder"; fi
            done
    done
}

anonymous_data() { # CONTAINERS
    local name service with_folder
    with_folder=$(used_folders | cut -f1)
    for name; do
        service=$(service_of "$name")
        if echo "$with_folder" | grep -qxF -- "$service"; then continue; fi
        if [ -n "$(anonymous_volumes "$name")" ]; then echo "$service$TAB$ANONYMOUS"; fi
    done
}

# Prints the data of the installed services, and the data that earlier services left on this node.
list_data() {
    if ! live; then die "--data is for the running host, without --root"; fi
    # shellcheck disable=SC2046
    { used_folders; anonymous_data $(installed_containers | cut -d' ' -f2); } | sed "s/^/used$TAB/"
    if [ -e "$STATE/left" ]; then sed "s/^/left$TAB/" "$STATE/left"; fi
}

# Prints the data that the installed version uses and this folder does not.
leaving_data() {
    local name
    used_folders | grep -vxF -- "$(cat "$HERE/data" 2>/dev/null)"
    for name in $(installed_containers | cut -d' ' -f2); do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) anonymous_data "$name" ;; esac
    done
}

# An update can stop between the old node of a service and its new one. The next update finds the data in this record.
record_left_data() {
    local service folder place
    while IFS=$TAB read -r service folder; do
        if ! grep -qsF -e "\"$folder:" -e "\"$folder/:" "$HERE"/compose*.yaml; then
            case $folder in /* | "$ANONYMOUS") place=$folder ;; *) place="the volume $folder" ;; esac
            say "  note: the data of $service stays in $place, and no service of this node uses it now"
        fi
        if [ -n "$DRY" ] || grep -qsxF -- "$service$TAB$folder" "$STATE/left"; then continue; fi
        echo "$service$TAB$folder" >>"$STATE/left" || cannot_write "$STATE/left"
    done < <(leaving_data)
}

record_data() {
    if [ ! -e "$HERE/data" ]; then
        rm -f "$STATE/data"
    elif cp "$HERE/data" "$STATE/data.new"; then
        mv -f "$STATE/data.new" "$STATE/data"
    else
        cannot_write "$STATE/data"
    fi
}

# A starter and Compose cannot take over each other's containers, and Docker gives a new container new anonymous volumes.
announce_mode_change() {
    local name volume
    case $(installed_mode) in '' | "$MODE") return ;; esac
    for name in $STARTED; do
        case " ${CONTAINERS[*]-} " in *" $name "*) ;; *) continue ;; esac
        for volume in $(anonymous_volumes "$name"); do
            say "  note: in $MODE mode, $name starts with an empty anonymous volume. Its present data stays in the volume $volume"
        done
    done
}

# Docker would create a missing folder for root. A folder that has data keeps its owner.
create_folders() {
    local owner path name
    if [ ! -e "$HERE/folders" ]; then return; fi
    while IFS=$TAB read -r owner path name; do
        if [ -e "$path" ]; then
            if [ ! -d "$path" ] || [ "$(stat -Lc %u "$path")" != 0 ] || [ "$(stat -Lc %u:%g "$path")" = "$owner" ]; then continue; fi
            if [ -n "$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit)" ]; then
                say "  note: $path has data and belongs to root, so it stays as it is. If $name cannot write there: chown -R $owner $path"
                continue
            fi
        else
            run mkdir -p "$path"
        fi
        run chown "$owner" "$path"
        STILL=''
    done <"$HERE/folders"
}

# --- secrets ------------------------------------------------------------------------------------------------------

# Appends a text to FILLED. `quoted` is for an environment file, and no encoding leaves the text as it is.
encode() { # url|json|shell|quoted|'' TEXT
    local LC_ALL=C sign quote=''
    case $1 in '') FILLED+=$2 && return ;; shell) quote=\' ;; quoted) quote=\" ;; esac
    FILLED+=$quote
    while IFS= read -r -d '' -n 1 sign; do
        case $1/$sign in
        url/[A-Za-z0-9._~-]) ;;
        url/*) printf -v sign %d "'$sign" && printf -v sign %%%02X "$((sign & 255))" ;;
        json/[\"\\] | quoted/[\"\\\$\`]) sign=\\$sign ;;
        json/[[:cntrl:]]) printf -v sign '\\u%04x' "'$sign" ;;
        shell/\') sign="'\\''" ;;
        esac
        FILLED+=$sign
    done < <(printf %s "$2")
    FILLED+=$quote
}

# Sets FILLED to the template on standard input, with the values of SECRET_VALUES. A reference without a name is literal text.
# shellcheck disable=SC2016 # that text starts with a dollar sign
insert_secrets() {
    local LC_ALL=C part more=yes reference='^[{][{] secret (([A-Za-z0-9_]+) (([a-z]+) )?)?[}][}](.*)$'
    IFS= read -r -d '$' FILLED || more=''
    while [ -n "$more" ]; do
        IFS= read -r -d '$' part || more=''
        if [[ ! $part =~ $reference ]]; then
            FILLED+=\$$part
        elif [ -z "${BASH_REMATCH[1]}" ]; then
            FILLED+='${{ secret '${BASH_REMATCH[5]}
        else
            part=${BASH_REMATCH[5]}
            encode "${BASH_REMATCH[4]}" "${SECRET_VALUES[${BASH_REMATCH[2]}]-}"
            FILLED+=$part
        fi
    done
}

print_variable() { # NAME: prints a line of an environment file for the template on standard input
    local value
    insert_secrets
    value=$FILLED FILLED=''
    encode quoted "$value"
    printf '%s=%s\n' "$1" "$FILLED"
}

# By the name of a secret: its value, and a line that systemd and shells both read as this value.
declare -A SECRET_VALUES=() SECRET_LINES=()
# The entries of the files in their order: the name, or nothing for a comment, and the text.
ENTRY_NAMES=() ENTRY_LINES=()
# All values, also the replaced ones, which a log can still contain.
ALL_VALUES=()
# A line for each entry that has no clear meaning. It never quotes the entry.
SECRET_PROBLEMS=''

unescape() { # TEXT SIGNS: sets VALUE to the text without the backslashes before these signs, and without continued line ends
    local sign part
    VALUE=$1
    if [[ $1 != *\\* ]]; then return; fi
    {
        IFS= read -r -d "\\" VALUE
        while IFS= read -r -d '' -n 1 sign; do
            # shellcheck disable=SC2053 # SIGNS is a pattern
            if [ "$sign" = $'\n' ]; then sign=''; elif [[ $sign != $2 ]]; then sign=\\$sign; fi
            IFS= read -r -d "\\" part
            VALUE+=$sign$part
        done
    } < <(printf %s "$1")
}

# Reads a value as systemd does. IS_PORTABLE is set if shells and all versions of systemd read the text in the same way.
# shellcheck disable=SC2016 # the patterns match a dollar sign
read_value() { # TEXT: sets VALUE or PROBLEM; fails if a quote is still open
    local after='' double='^"(([^"\]|\\.)*)"(.*)$' single="^'([^']*)'(.*)\$" portable='^"([^"\$`]|\\["\$`])*"$'
    case $1 in
    \"*)
        [[ $1 =~ $double ]] || return 1
        after=${BASH_REMATCH[3]}
        unescape "${BASH_REMATCH[1]}" '["\\$`]'
        if [[ $1 =~ $portable ]]; then IS_PORTABLE=yes; fi
        ;;
    \'*)
        [[ $1 =~ $single ]] || return 1
        VALUE=${BASH_REMATCH[1]} after=${BASH_REMATCH[2]}
        if [[ $1 != *\\* ]]; then IS_PORTABLE=yes; fi
        ;;
    *[[:blank:]]\#*) PROBLEM='it is unclear whether # starts a comment. Put the value in quotes, or the comment on a line of its own' ;;
    *\\ | *\\[[:alnum:]]*) PROBLEM='a backslash would be lost. Put the value in single quotes' ;;
    *)
        unescape "$1" '?'
        if [[ $1 != *[[:blank:]\"\'\$\`\\\;\&\|\<\>\(\)~]* ]]; then IS_PORTABLE=yes; fi
        ;;
    esac
    if [ -n "$after" ]; then PROBLEM='text follows the closing quote. Check the quotes, and put a comment on a line of its own'; fi
}

trimmed() { # TEXT: sets TRIMMED to the text without blanks at its end
    TRIMMED=$1
    while [[ $TRIMMED == *[[:blank:]] ]]; do TRIMMED=${TRIMMED%?}; done
}

read_secrets() { # FILE: a later entry of a name wins
    local LC_ALL=C line number=0 first name text exported VALUE PROBLEM IS_PORTABLE TRIMMED FILLED
    local -A earlier=()
    local entry='^[[:blank:]]*(export[[:blank:]]+)?([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*)$' comment='^[[:blank:]]*([#;](.*))?$'
    if command -v iconv >/dev/null && ! iconv -f UTF-8 -t UTF-8 "$1" >/dev/null 2>&1; then
        SECRET_PROBLEMS+="  $1: it cannot be read as UTF-8. Save it with this encoding"$'\n'
        return
    fi
    while IFS= read -r line || [ -n "$line" ]; do
        number=$((number + 1)) line=${line%$'\r'} name='' PROBLEM='' IS_PORTABLE=''
        first=$number line=${line#$'\xef\xbb\xbf'} text=$line
        if [[ $line =~ $comment ]]; then
            if [[ ${BASH_REMATCH[1]} == \;* ]]; then line="#${BASH_REMATCH[2]}"; fi
            if [[ $line == *\\ ]]; then PROBLEM='old versions of systemd continue this comment on the next line. Remove the last backslash'; fi
        elif [[ $line =~ $entry ]]; then
            exported=${BASH_REMATCH[1]} name=${BASH_REMATCH[2]} text=${BASH_REMATCH[3]}
            until trimmed "$text" && read_value "$TRIMMED"; do
                # Only a line with a quote can end the value.
                while IFS= read -r line || [ -n "$line" ]; do
                    number=$((number + 1)) text+=$'\n'${line%$'\r'}
                    if [[ $line == *"${text:0:1}"* ]]; then continue 2; fi
                done
                PROBLEM='the quote is not closed'
                break
            done
            line=$name=$TRIMMED
            if [ -z "$PROBLEM" ] && [ -n "$exported" ] && [ "${earlier[$name]-$VALUE}" != "$VALUE" ]; then
                PROBLEM='systemd ignores a line with export, and uses the earlier value of this name. Remove one of the two'
            fi
        else
            PROBLEM='expected NAME=VALUE. A value of several lines needs quotes'
        fi
        if [[ $text == *$'\r'* ]]; then PROBLEM='it contains a carriage return. Save the file with LF line endings'; fi
        if [ -n "$PROBLEM" ]; then
            SECRET_PROBLEMS+="  $1:$first: $PROBLEM"$'\n'
            continue
        fi
        if [ -n "$name" ]; then
            if [ -z "$IS_PORTABLE" ]; then FILLED='' && encode quoted "$VALUE" && line=$name=$FILLED; fi
            # shellcheck disable=SC2034 # only install.sh writes the lines
            SECRET_VALUES[$name]=$VALUE SECRET_LINES[$name]=$line earlier[$name]=$VALUE
            ALL_VALUES+=("$VALUE")
        fi
        ENTRY_NAMES+=("$name") ENTRY_LINES+=("$line")
    done <"$1"
}

# Copies standard input without the values of secrets, for the output of other programs. Very short values would garble it.
without_secrets() {
    local LC_ALL=C text value encoding part FILLED parts=()
    text=$(cat)
    for value in ${ALL_VALUES[@]+"${ALL_VALUES[@]}"}; do
        for encoding in url json shell ''; do
            FILLED='' && encode "$encoding" "$value"
            while IFS= read -r part || [ -n "$part" ]; do
                # The index puts longer parts first, because one value can contain another.
                if [ "${#part}" -ge 4 ]; then parts[(1 << 50) - (${#part} << 24) + ${#parts[@]}]=$part; fi
            done < <(printf %s "$FILLED")
        done
    done
    for part in ${parts[@]+"${parts[@]}"}; do text=${text//"$part"/***}; done
    if [ -n "$text" ]; then printf '%s\n' "$text"; fi
}

# The node's file with the values of --secrets. Other lines stay, because the earlier version can need them.
MERGED_SECRETS=''

load_secrets() {
    local at name own=0
    local -A is_given=()
    if [ -z "${SECRETS[*]-}" ] && [ ! -s "$NEW_SECRETS" ] && [ ! -e "$HERE/certificates.list" ]; then return; fi
    if [ -e "$SECRETS_FILE" ]; then read_secrets "$SECRETS_FILE" && own=${#ENTRY_NAMES[@]}; fi
    if [ -n "$NEW_SECRETS" ]; then read_secrets "$NEW_SECRETS"; fi
    [ -z "$SECRET_PROBLEMS" ] || die "these secrets cannot be read, and nothing was changed:"$'\n'"${SECRET_PROBLEMS%$'\n'}"
    for ((at = own; at < ${#ENTRY_NAMES[@]}; at++)); do is_given[-${ENTRY_NAMES[at]}]=new; done
    for ((at = 0; at < ${#ENTRY_NAMES[@]}; at++)); do
        name=${ENTRY_NAMES[at]}
        if [ -n "$name" ] && [ "${is_given[-$name]-}" = new ]; then
            MERGED_SECRETS+=${SECRET_LINES[$name]}$'\n' is_given[-$name]=merged
        elif [ "$at" -lt "$own" ] && { [ -z "$name" ] || [ -z "${is_given[-$name]-}" ]; }; then
            MERGED_SECRETS+=${ENTRY_LINES[at]}$'\n'
        fi
    done
}

value_of_secret() { # NAME
    printf '%s\n' "${SECRET_VALUES[$1]-}"
}

# An empty value would become an empty password.
secrets_are_there() {
    local row name missing=()
    for row in ${SECRETS[@]+"${SECRETS[@]}"}; do
        name=${row#* }
        # Host processes belong to no stack.
        if [ "${row%% *}" != - ] && ! starts "${row%% *}"; then continue; fi
        if [ -z "${SECRET_VALUES[$name]-}" ]; then missing+=("$name"); fi
    done
    if [ -z "${missing[*]-}" ]; then return; fi
    echo "install.sh: $KIND of this node need secrets that have no value in $SECRETS_FILE:" >&2
    printf '  %s\n' "${missing[@]}" | sort -u >&2 # never empty
    if [ ! -e "$SECRETS_FILE" ]; then
        echo "to create the file: install -D -m 600 $HERE/secrets.env.example $SECRETS_FILE" >&2
    fi
    die "nothing was changed. Write each there as NAME=VALUE, or give it to the playbook in \`secrets\`, then run this again"
}

# The file also changes if systemd and shells would read one of its lines differently.
secrets_change() {
    [ -n "$MERGED_SECRETS" ] && [ "$(printf %s "$MERGED_SECRETS")" != "$(cat "$SECRETS_FILE" 2>/dev/null)" ]
}

install_secrets() {
    local new=$SECRETS_FILE.rancher-gen-new
    if ! secrets_change; then return; fi
    say "  put $SECRETS_FILE"
    if [ -n "$DRY" ]; then return; fi
    if mkdir -p "$ETC" && (umask 077 && printf %s "$MERGED_SECRETS" >"$new") && mv -f "$new" "$SECRETS_FILE"; then return; fi
    rm -f "$new"
    cannot_write "$SECRETS_FILE"
}

# The files of host processes with their secrets, in memory until this script ends.
FILLED_FILES=''

fill_process_files() {
    local name path
    for name in $PROCESSES; do
        while IFS= read -r path; do
            if [ -z "$FILLED_FILES" ]; then
                FILLED_FILES=$(mktemp -d /run/rancher-gen-files.XXXXXX) || exit 1
                trap 'rm -rf "$FILLED_FILES"' EXIT
            fi
            insert_secrets <"$HERE/processes/$name/files$path"
            { mkdir -p "$FILLED_FILES${path%/*}" && printf %s "$FILLED" >"$FILLED_FILES$path"; } || die "$FILLED_FILES cannot be written"
        done < <(process_setting "$HERE" "$name" template)
    done
}

# Succeeds if a file contains a secret, before or after this run.
has_secret() { # TARGET
    grep -qsxF "template$TAB$1" "$HERE"/processes/*/settings "$ROOT$ETC"/processes/*/settings
}

# --- private images and secret files, which prepare.STACK.sh provides -------------------------------------------------

pull_private_images() {
    local stack row
    if [ -n "$DRY" ]; then return; fi
    for stack in $(started_stacks); do
        if [ ! -e "$HERE/prepare.$stack.sh" ]; then continue; fi
        (
            # A secret can have the name of a variable of this script, so all values are read first.
            set -- "$HERE/prepare.$stack.sh" HOME=/root
            for row in ${SECRETS[@]+"${SECRETS[@]}"}; do set -- "$@" "${row#* }=${SECRET_VALUES[${row#* }]-}"; done
            export "${@:2}"
            bash "$1" --pull 8>&-
        ) || die "an image cannot be pulled, and no service was changed"
    done
}

# Removes the secret files of stacks that use none any more. They are copies of values in secrets.env.
remove_secret_files() {
    local folder
    if ! live || [ -n "$DRY" ] || [ ! -d "$STATE/secrets" ]; then return; fi
    for folder in "$STATE"/secrets/*; do
        grep -qsF "$folder/" "$ETC"/compose*.yaml "$ETC"/prepare.*.sh || rm -rf "$folder"
    done
    rmdir --ignore-fail-on-non-empty "$STATE/secrets"
}

# --- TLS certificates -----------------------------------------------------------------------------------------------

# A folder for each container or process. A container mounts its folder, and a process gets a symbolic link to it.
CERTIFICATES=$ETC/certificates

# Prints the names that a certificate does not cover.
missing_names() { # CERTIFICATE DNS:NAME,IP:ADDRESS,…
    local name option
    tr , '\n' <<<"$2" | while read -r name; do
        case $name in IP:*) option=-checkip ;; *) option=-checkhost ;; esac
        name=${name#*:}
        [[ $(openssl x509 -noout "$option" "${name/\*/any}" <<<"$1") == *'does match'* ]] || echo "$name"
    done
}

certificate_list() { cat "$HERE/certificates.list" 2>/dev/null; }

certificate_part() { # SECRET 1|2|3: the authority, the certificate or the key
    value_of_secret "$1" | cut -s -d: -f"$2" | base64 -d 2>/dev/null
}

# Prints why a certificate cannot be installed. Without OpenSSL, it checks only the form.
certificate_problem() { # NAME SECRET NAMES
    local text missing
    if [ -z "$(value_of_secret "$2")" ]; then echo "the secret $2 has no value" && return; fi
    if [[ $(certificate_part "$2" 3) != *'PRIVATE KEY'* ]]; then echo "$2 is not a value from certificates.sh" && return; fi
    command -v openssl >/dev/null || return
    text=$(certificate_part "$2" 2)
    missing=$(missing_names "$text" "$3" | paste -sd' ')
    if ! openssl x509 -noout -checkend 0 <<<"$text" >/dev/null; then
        echo "it has expired"
    elif [ -n "$missing" ]; then
        echo "it does not cover $missing"
    elif [ -z "$FORCE" ] && [ -e "$CERTIFICATES/$1/ca.crt" ] &&
        ! openssl verify -CAfile "$CERTIFICATES/$1/ca.crt" -untrusted <(echo "$text") <<<"$text" >/dev/null 2>&1; then
        echo "running members would not trust it: it has another authority, or this clock is behind. --force installs it anyway"
    fi
}

certificates_are_valid() {
    local name secret owner names link problem problems=''
    while IFS=$TAB read -r name secret owner names link; do
        if { [ -e "$link" ] || [ -L "$link" ]; } && [[ $(readlink "$link") != "$CERTIFICATES"/* ]]; then
            die "$link exists already, and nothing was changed. Move it away, or give the certificate of $name another \`folder\`"
        fi
        problem=$(certificate_problem "$name" "$secret" "$names")
        if [ -n "$problem" ]; then
            problems+=$'\n'"  $name: $problem"
        elif [[ $(certificate_part "$secret" 2 | openssl x509 -noout -checkend $((30 * 86400)) 2>/dev/null) == *'will expire'* ]]; then
            say "  note: the certificate of $name expires within 30 days. Renew it with certificates.sh"
        fi
    done < <(certificate_list)
    [ -z "$problems" ] || die "these certificates cannot be used, and nothing was changed:$problems
Run \`certificates.sh FOLDER\` of the rendered tree with this cluster's folder, and give the playbook -e @FOLDER/certificates.yaml"
}

# The digest is written last, so that the next run finishes an interrupted one.
install_certificates() {
    local name secret owner names link folder sum file part
    remove_certificates "$(certificate_list | cut -f1,5)"
    while IFS=$TAB read -r name secret owner names link; do
        folder=$CERTIFICATES/$name
        sum=$({ echo "$owner" && value_of_secret "$secret"; } | sha256sum)
        if [ "$sum" = "$(cat "$folder/.digest" 2>/dev/null)" ] && [ -s "${link:-$folder}/tls.key" ]; then continue; fi
        say "  put $folder"
        STILL=''
        if [ -n "$DRY" ]; then continue; fi
        part=$(numeric_owner "$owner") || die "the certificate of $name needs the user or group ${owner%:0}, which does not exist here"
        owner=$part part=0
        { mkdir -p "$folder" && rm -f "$folder/.digest" && echo "$link" >"$folder/.link"; } || cannot_write "$folder"
        for file in ca.crt tls.crt tls.key; do
            part=$((part + 1))
            (umask 077 && certificate_part "$secret" "$part" >"$folder/$file.new") || cannot_write "$folder/$file"
        done
        { chmod 644 "$folder"/*.crt.new && chown "$owner" "$folder"/*.new; } || cannot_write "$folder"
        for file in "$folder"/*.new; do mv -f "$file" "${file%.new}"; done
        # The next steps restart the process, or start the container again.
        if [ -n "$link" ]; then
            { mkdir -p "${link%/*}/" && ln -sfnT "$folder" "$link"; } || cannot_write "$link"
            record_applied "$name" definition unknown
        elif docker inspect --type=container "$name" >/dev/null 2>&1; then
            run docker stop "$name"
        fi
        echo "$sum" >"$folder/.digest" || cannot_write "$folder"
    done < <(certificate_list)
}

# The removed files are copies of values in secrets.env.
remove_certificates() { # LINES with the name and the link of each certificate that stays
    local record folder link
    if ! live || [ -n "$DRY" ]; then return; fi
    for record in "$CERTIFICATES"/*/.link; do
        [ -e "$record" ] || continue
        folder=${record%/*} link=$(cat "$record")
        if grep -qxF "${folder##*/}$TAB$link" <<<"$1"; then continue; fi
        if [ "$(readlink "$link")" = "$folder" ]; then rm "$link"; fi
        rm -r "$folder"
    done
    rmdir "$CERTIFICATES" 2>/dev/null || true
}

# --- Docker, where there is none ----------------------------------------------------------------------------------

# Asks nothing, and waits up to five minutes for another apt, such as the system's daily update.
# DPkg::Lock::Timeout covers neither the lock of the package lists nor that of the downloads. dnf and yum wait by themselves.
apt_get() { # ARGUMENTS
    local errors status end=$((SECONDS + 300))
    while :; do
        status=0
        { errors=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 "$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
        if [ "$status" = 0 ] || [[ $errors != *'Could not get lock'* ]] || [ "$SECONDS" -ge "$end" ]; then break; fi
        sleep 2
    done
    if [ -n "$errors" ]; then printf '%s\n' "$errors" >&2; fi
    return "$status"
}
APT=(apt_get -q)

# The newest package version that is the engine of the topology: for 20.10, 20.10.24+dfsg1-1 or 5:20.10.24~3-0~debian.
apt_version() { # PACKAGE
    apt-cache madison "$1" 2>/dev/null | cut -d'|' -f2 | tr -d ' ' | grep -E "^([0-9]+:)?${ENGINE//./\\.}([^0-9]|\$)" | head -n1
}

download() { # URL FILE
    if command -v curl >/dev/null 2>&1; then curl -fsSL -o "$2" "$1"; else wget -qO "$2" "$1"; fi
}

add_apt_repository() {
    local release
    release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    if [ -n "$(apt-cache madison docker-ce)" ]; then return; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    run "${APT[@]}" install ca-certificates # never empty
    mkdir -p /etc/apt/keyrings
    download "$ENGINE_REPOSITORY/gpg" /etc/apt/keyrings/docker.asc ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    echo "deb [signed-by=/etc/apt/keyrings/docker.asc] $ENGINE_REPOSITORY $release stable" >/etc/apt/sources.list.d/docker.list
    run "${APT[@]}" update # never empty
}

install_with_apt() {
    local version packages
    run "${APT[@]}" update # never empty
    version=$(apt_version docker.io)
    if [ -n "$version" ]; then
        packages=("docker.io=$version" ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"})
        case " ${packages[*]} " in *" docker-compose-plugin "*) add_apt_repository ;; esac
    else
        add_apt_repository
        version=$(apt_version docker-ce)
        [ -n "$version" ] || die "no package has Docker $ENGINE. Write one of these as \`engine\`: $(apt-cache madison docker-ce | sed 's/.*| *5:\([0-9.]*\).*/\1/' | tr '\n' ' ')"
        packages=("docker-ce=$version" "docker-ce-cli=$version" containerd.io docker-compose-plugin)
    fi
    run "${APT[@]}" install --no-install-recommends "${packages[@]}" # never empty
}

install_with_yum() {
    local yum=yum
    if command -v dnf >/dev/null 2>&1; then yum=dnf; fi
    say "  add the package repository $ENGINE_REPOSITORY"
    download "$ENGINE_REPOSITORY/docker-ce.repo" /etc/yum.repos.d/docker-ce.repo ||
        die "$ENGINE_REPOSITORY cannot be reached, and nothing was changed. Install Docker $ENGINE and its Compose plugin, then run this again"
    run "$yum" -y install "docker-ce-${ENGINE}[-.]*" "docker-ce-cli-${ENGINE}[-.]*" containerd.io docker-compose-plugin
}

lacks_kernel_modules() { [ -n "${KERNEL_MODULES:-}" ] && ! modprobe -nq xt_addrtype; }

# Without a version, dnf installs the modules of the newest kernel, which may not be the running one.
install_kernel_modules() {
    local package
    if ! lacks_kernel_modules; then return; fi
    package=$KERNEL_MODULES-$(uname -r)
    say "$NODE: the kernel has no addrtype match for iptables. Install $package"
    if [ -n "$DRY" ]; then return; fi
    dnf -qy install "$package" ||
        die "$package cannot be installed, and nothing was changed. Run \`dnf install kernel $KERNEL_MODULES\`, reboot, then run this again"
}

compose_package() { # what to install where only Compose is missing
    local name
    case $COMPOSE in
    */docker-compose) echo "Install docker-compose 1 as $COMPOSE" ;;
    *)
        name=$(printf '%s\n' ${ENGINE_PACKAGES[@]+"${ENGINE_PACKAGES[@]}"} docker-compose-plugin | grep -m1 compose)
        echo "Install the package $name${ENGINE_REPOSITORY:+; docker-compose-plugin is in $ENGINE_REPOSITORY}"
        ;;
    esac
}

# An engine that is there stays as it is, whatever its version.
install_engine() {
    if [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; then return; fi
    [ -n "$ENGINE_REPOSITORY" ] ||
        die "Docker is not installed here, and no package repository has version $ENGINE for this system. Install it and Compose, then run this again"
    say "$NODE: Docker is not installed here. Install version $ENGINE"
    if [ -n "$DRY" ]; then return; fi
    if command -v apt-get >/dev/null 2>&1; then install_with_apt; else install_with_yum; fi
    run systemctl enable docker
    run systemctl start docker
}

# --- kernel parameters ----------------------------------------------------------------------------------------------

sysctls() { # NAME and VALUE, a line each
    sed -n 's/^\([^# ]*\) = /\1 /p' "$HERE/sysctl.conf" 2>/dev/null
}

# systemd skips an unknown name at boot without an error.
sysctls_exist() {
    local name
    while read -r name _; do
        [ -e "/proc/sys/${name//.//}" ] ||
            die "this kernel has no parameter $name, and no service was changed. Correct \`sysctls\`, or load its module, also in /etc/modules-load.d"
    done < <(sysctls)
}

has_sysctl() { # NAME VALUE
    [ "$(tr -s '\t' ' ' <"/proc/sys/${1//.//}")" = "$(tr -s ' ' <<<"$2")" ]
}

# systemd's own program reads all files in their order, so the node gets the value that it has after the next boot.
set_sysctls() {
    local name value
    while read -r name value; do
        if has_sysctl "$name" "$value"; then continue; fi
        run /lib/systemd/systemd-sysctl "--prefix=/${name//.//}"
        if [ -n "$DRY" ] || has_sysctl "$name" "$value"; then
            STILL=''
        else
            say "  note: $name is $(cat "/proc/sys/${name//.//}"), and not $value. A later file can set it: grep -rF $name /etc/sysctl.conf /etc/sysctl.d"
        fi
    done < <(sysctls)
}

# --- host processes -----------------------------------------------------------------------------------------------

# For each process: its secrets, digests of the settings that it runs with, and whether it was healthy once.
APPLIED=$STATE/processes

process_setting() { # FOLDER PROCESS KEY: the values, a line each
    sed -n "s/^$3$TAB//p" "$1/processes/$2/settings" 2>/dev/null
}

is_process() { [ -e "$ETC/processes/$1/settings" ]; }

installed_processes() {
    local path
    for path in "$ROOT$ETC"/processes/*/settings; do
        if [ -e "$path" ]; then basename "${path%/*}"; fi
    done
}

property() { # UNIT NAME
    TZ=UTC systemctl show -p "$2" "$1" 2>/dev/null | cut -d= -f2-
}

# Units and users come with packages, so this runs after their installation.
processes_can_start() {
    local name unit owner
    for name in $PROCESSES; do
        while read -r owner; do
            numeric_owner "$owner" >/dev/null ||
                die "$name needs the user or group ${owner%:0}, which does not exist here. Add its package to \`packages\`, or create it, then run this again"
        done < <(
            process_setting "$HERE" "$name" user
            process_setting "$HERE" "$name" file | cut -f2
            certificate_list | awk -F"$TAB" -v name="$name" '$1 == name { print $3 }'
        )
        unit=$(process_setting "$HERE" "$name" unit)
        if ! live || is_planned "$UNITS/$unit" || is_planned "$UNITS/${unit%@*}@.service"; then continue; fi
        case $(property "$unit" LoadState) in
        not-found) die "$name needs the unit $unit, which does not exist here. Add its package to \`packages\`, or correct \`unit\`" ;;
        masked) die "$name needs the unit $unit, which is masked. If it may run here: systemctl unmask $unit" ;;
        esac
        # systemd does not enable a unit by an alias.
        [ "$(property "$unit" Id)" = "$unit" ] || die "$unit is an alias. In $name, write \`unit: $(property "$unit" Id)\`"
        # The firewall starts after these targets, and systemd breaks an ordering cycle by leaving out any of its units.
        if [[ " $(property "$unit" Before) " =~ \ ((sysinit|basic|network(-pre|-online)?)\.target)\  ]]; then
            die "$unit starts before ${BASH_REMATCH[1]}, so it cannot wait for the firewall: the next boot could leave out the network or the firewall. Remove $name from the topology, or start its program with \`run\`"
        fi
        if ! is_process "$name" && systemctl -q is-active "$unit"; then
            say "  note: $unit runs already. It restarts with the settings of $name and keeps its data, which can be that of a cluster of one"
        fi
    done
}

# Stops the installed processes that this folder does not have. Their packages and their data stay.
retire_processes() { # [all]
    local name unit units=() member=''
    for name in $(installed_processes); do
        unit=$(process_setting "$ROOT$ETC" "$name" unit)
        if [ -z "${1-}" ] && [ "$unit" = "$(process_setting "$HERE" "$name" unit)" ]; then continue; fi
        member+=$(process_setting "$ROOT$ETC" "$name" quorum)
        attempt "${SYSTEMCTL[@]}" disable "$unit"
        if live && [ "$(property "$unit" LoadState)" != not-found ]; then units+=("$unit"); fi
        [ -n "$DRY" ] || rm -rf "${ROOT}${APPLIED:?}/$name"
    done
    # A new name can belong to the running quorum of a removed one, so `awaits_quorum` must not excuse it in any later run.
    if live && [ -z "${1-}" ] && [ -n "$member" ]; then
        for name in $PROCESSES; do record_applied "$name" healthy once; done
    fi
    if [ -n "${units[*]-}" ]; then run systemctl stop "${units[@]}"; fi # never empty
    [ -n "$DRY" ] || rmdir "$ROOT$APPLIED" 2>/dev/null || true
}

enable_processes() {
    local name unit
    for name in $PROCESSES; do
        unit=$(process_setting "$HERE" "$name" unit)
        if [ "$("${SYSTEMCTL[@]}" is-enabled "$unit" 2>/dev/null)" != enabled ]; then set_enabled enable "$unit"; fi
    done
}

# A process gets only its own secrets, under the names of its variables.
secrets_of() { # PROCESS
    local variable secret
    process_setting "$HERE" "$1" secret | while read -r variable secret; do
        printf '%s=%s\n' "$variable" "${SECRET_LINES[$secret]#*=}"
    done
}

variables_with_secrets() { # PROCESS
    local variable
    for variable in $(process_setting "$HERE" "$1" variable); do print_variable "$variable" <"$HERE/processes/$1/variables/$variable"; done
}

values_for() { # PROCESS starts-with|reloads-with: the secrets within texts whose change has this effect
    local secret
    for secret in $(process_setting "$HERE" "$1" "$2"); do printf '%q\n' "${SECRET_VALUES[$secret]}"; done
}

applied() { # PROCESS RECORD
    cat "$APPLIED/$1/$2" 2>/dev/null
}

record_applied() { # PROCESS RECORD TEXT
    local file=$APPLIED/$1/$2
    if [ -n "$DRY" ] || { [ -e "$file" ] && [ "$(applied "$1" "$2")" = "$3" ]; }; then return; fi
    (umask 077 && mkdir -p "${file%/*}" && printf '%s\n' "$3" >"$file.new" && mv -f "$file.new" "$file") || cannot_write "$file"
}

# Starts, restarts or reloads a process as far as its settings need it. The records make an interrupted run repeatable.
change_process() { # PROCESS
    local unit secrets definition contents line action=''
    unit=$(process_setting "$HERE" "$1" unit)
    secrets=$(secrets_of "$1")
    definition=$({ process_setting "$HERE" "$1" definition && printf %s "$secrets" && values_for "$1" starts-with; } | sha256sum)
    contents=$(process_setting "$HERE" "$1" contents && values_for "$1" reloads-with | while read -r line; do printf %s "$line" | sha256sum; done)
    if [[ $(property "$unit" ActiveState) =~ ^(inactive|failed|)$ ]]; then
        action=start
    elif [ "$definition" != "$(applied "$1" definition)" ]; then
        action=restart
    elif [ "$contents" = "$(applied "$1" contents)" ]; then
        return
    elif ! systemctl -q is-active "$unit"; then
        action=restart
    elif [ -z "$(process_setting "$HERE" "$1" reloads)" ]; then
        say "  note: $1 is not restarted for the new values of its references. It reads them at its next start: systemctl restart $unit"
    elif [ "$(property "$unit" CanReload)" = yes ]; then
        action=reload
    else
        say "  note: $unit cannot reload, so it restarts"
        action=restart
    fi
    STILL=''
    record_applied "$1" secrets.env "$(secrets_of "$1" && variables_with_secrets "$1")"
    case $action in
    reload)
        record_applied "$1" contents unknown
        control reload "$unit"
        ;;
    *start)
        record_applied "$1" definition unknown
        # The start of etcd, for example, ends only when a majority of its members runs.
        run systemctl "$action" --no-block "$unit"
        ;;
    esac
    record_applied "$1" definition "$definition"
    record_applied "$1" contents "$contents"
}

change_processes() { # early|late: before or after the containers
    local name
    for name in $PROCESSES; do
        if [ "$(process_setting "$HERE" "$name" starts)" = "$1" ]; then change_process "$name"; fi
    done
}

# Succeeds if a process runs and its health check succeeds. WHY says what is wrong.
process_is_well() { # PROCESS
    local unit key value why
    local -A is=([ActiveState]=unknown [SubState]=unknown [Job]='')
    unit=$(process_setting "$ETC" "$1" unit)
    while IFS='=' read -r key value; do is[$key]=$value; done < <(TZ=UTC systemctl show "$unit" \
        -p ActiveState -p SubState -p Job -p Result -p ExecMainStatus -p ActiveEnterTimestamp 2>/dev/null)
    case ${is[ActiveState]}/${is[SubState]}/${is[Job]#0} in
    active/*/)
        if [ "$(($(date +%s) - $(date -d "${is[ActiveEnterTimestamp]}" +%s)))" -ge "$STEADY" ]; then
            health_of "$1"
            return
        fi
        why="it runs for less than $STEADY s"
        ;;
    failed/*/ | */auto-restart*) WHY="it ended with status ${is[ExecMainStatus]} (${is[Result]})" && return 1 ;;
    inactive/*/) WHY="it ended, or was never started: $unit is inactive" && return 1 ;;
    activating/*) why='it has not reported that it is ready' ;;
    inactive/* | failed/*) why='it waits for the units that start before it' ;;
    *) why="$unit is changing its state: ${is[ActiveState]}" ;;
    esac
    # The reason why it ended before is worth more.
    case $WHY in "it ended"*) ;; *) WHY=$why ;; esac
    return 1
}

# The first members of a new quorum, and their clients, cannot be healthy before other nodes are installed.
awaits_quorum() { # NAME, with its WHY
    [ "$ACTION" != restart ] && [ -n "$(process_setting "$HERE" "$1" quorum)" ] &&
        [ -z "$(applied "$1" healthy)" ] && [[ $WHY != "it ended"* ]]
}

# --- files of host processes, and the files that they replace -----------------------------------------------------------

ORIGINALS=$ROOT$STATE/originals

for name in $PROCESSES; do
    while IFS=$TAB read -r mode owner path; do MODES_OF[$path]=$mode OWNERS_OF[$path]=$owner; done < <(process_setting "$HERE" "$name" file)
done

process_targets() {
    local name
    for name in $PROCESSES; do process_setting "$HERE" "$name" file | cut -f3; done
}

process_files() { # SOURCE<tab>TARGET, a line each
    local name path
    for name in $PROCESSES; do
        for path in settings environment; do goes "$HERE/processes/$name/$path" "$ETC/processes/$name/$path"; done
        for path in $(process_setting "$HERE" "$name" variable); do
            goes "$HERE/processes/$name/variables/$path" "$ETC/processes/$name/variables/$path"
        done
        while IFS=$TAB read -r _ _ path; do
            if [ -d "$ROOT$path" ]; then die "$path is a folder here, so it cannot be a file of $name"; fi
            if process_setting "$HERE" "$name" template | grep -qxF -- "$path"; then
                # --diff compares the template in place of the file.
                goes "$HERE/processes/$name/files$path" "$ETC/processes/$name/files$path"
                if live; then goes "$FILLED_FILES$path" "$path"; fi
            else
                goes "$HERE/processes/$name/files$path" "$path"
            fi
        done < <(process_setting "$HERE" "$name" file)
    done
}

id_of() { # passwd|group NAME
    case $2 in
    *[!0-9]*) if live; then getent "$1" "$2"; else grep -s "^$2:" "$ROOT/etc/$1"; fi | cut -d: -f3 | grep . ;;
    *) echo "$2" ;;
    esac
}

numeric_owner() { # USER[:GROUP]
    local user group
    IFS=: read -r user group <<<"$1"
    user=$(id_of passwd "$user") && group=$(id_of group "${group:-0}") && echo "$user:$group"
}

# Succeeds if a configuration file is as its package brought it. Sources: dpkg-query(1), ucf(1), rpm(8) `--dump`.
is_package_default() { # TARGET
    local sum
    sum=$(md5sum <"$ROOT$1" 2>/dev/null | cut -d' ' -f1)
    dpkg-query --admindir="$ROOT/var/lib/dpkg" -W -f '${Conffiles}\n' 2>/dev/null | grep -qxF " $1 $sum" ||
        grep -qsxF "$sum  $1" "$ROOT/var/lib/ucf/hashfile" ||
        rpm --root "${ROOT:-/}" -qcf --dump "$1" 2>/dev/null | grep -F "$1 " | grep -qF " $(digest "$ROOT$1") "
}

has_original() { [ -f "$ORIGINALS$1" ] || [ -L "$ORIGINALS$1" ]; }

is_original() { [ -f "$ORIGINALS$1" ] && [ "$(digest "$ORIGINALS$1")" = "$(digest "$ROOT$1")" ]; }

copy_whole() { # FROM TO
    cp -aT "$1" "$2.rancher-gen-new" && mv -fT "$2.rancher-gen-new" "$2"
}

keep_original() { # TARGET
    if [ ! -f "$ROOT$1" ]; then return; fi
    say "  keep a copy of $1 in $STATE/originals"
    if [ -n "$DRY" ]; then return; fi
    { mkdir -p "$ORIGINALS${1%/*}" && chmod 700 "$ORIGINALS" && copy_whole "$ROOT$1" "$ORIGINALS$1"; } || cannot_write "$STATE/originals"
}

keep_originals() {
    local target
    while IFS= read -r target; do
        if [ ! -e "$ROOT$target" ] || listed | grep -qxF -- "$target" || is_original "$target"; then continue; fi
        keep_original "$target"
    done < <(process_targets)
}

# The copy stays until the list of installed files is written, so that an interrupted run does not remove the restored file.
restore_original() { # TARGET
    say "  put back the original $1"
    [ -n "$DRY" ] || { mkdir -p "$ROOT${1%/*}/" && copy_whole "$ORIGINALS$1" "$ROOT$1"; } || cannot_write "$1"
    RESTORED+=("$ORIGINALS$1")
}

RESTORED=()
forget_originals() {
    if [ -z "${RESTORED[*]-}" ]; then return; fi
    rm -f "${RESTORED[@]}" # never empty
    find "$ORIGINALS" -type d -empty -delete
}

# --- packages of host processes -------------------------------------------------------------------------------------

POLICY=/usr/sbin/policy-rc.d
NO_CLUSTER=/etc/postgresql-common/createcluster.d/rancher-gen.conf
# The units that were enabled before the packages came. The file exists while packages are being installed.
ENABLED_BEFORE=$STATE/enabled-before-packages

has_package() { # NAME, which another package can provide
    if command -v dpkg-query >/dev/null 2>&1; then
        dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides} \n' | grep '^installed ' | tr , ' ' | grep -qF " $1 "
    else
        rpm -q --whatprovides "$1" >/dev/null 2>&1
    fi
}

missing_packages() {
    local name
    for name in $PROCESSES; do process_setting "$HERE" "$name" package; done | sort -u | while read -r name; do
        has_package "$name" || echo "$name"
    done
    # On other nodes, the packages of the engine bring iptables.
    if [ -e "$HERE/iptables/firewall.sh" ] && { ! has_engine || [ -n "$PROCESSES" ]; }; then
        command -v iptables >/dev/null 2>&1 || echo iptables
        [ -z "$SETS" ] || command -v ipset >/dev/null 2>&1 || echo ipset
    fi
}

enabled_services() {
    find "$UNITS/multi-user.target.wants" -name '*.service' -printf '%f\n' 2>/dev/null
}

# Debian's packages start their services at once. etcd would store a cluster of one, and ignore the members that come later.
# Sources: /usr/share/doc/init-system-helpers/README.policy-rc.d.gz; pg_createcluster(1), `create_main_cluster`.
forbid_starts() {
    if [ -e "$POLICY" ] || [ -L "$POLICY" ]; then mv "$POLICY" "$POLICY.before-rancher-gen" || return; fi
    # It affects only this run, so it does no harm if a power loss leaves it behind.
    printf '%s\n' '#!/bin/sh' "[ -z \"\$RANCHER_GEN_INSTALLS\" ] || exit 101" \
        "[ ! -x $POLICY.before-rancher-gen ] || exec $POLICY.before-rancher-gen \"\$@\"" >"$POLICY.rancher-gen-new" &&
        chmod 755 "$POLICY.rancher-gen-new" && mv "$POLICY.rancher-gen-new" "$POLICY" || return
    # The package's own unit runs the cluster `main`.
    if grep -qs "^unit${TAB}postgresql[@.]" "$HERE"/processes/*/settings; then return; fi
    mkdir -p "${NO_CLUSTER%/*}" && echo 'create_main_cluster = false' >"$NO_CLUSTER"
}

# Also cleans up after an interrupted run.
finish_packages() {
    local unit
    if [ -n "$DRY" ] || [ ! -e "$ENABLED_BEFORE" ]; then return; fi
    if grep -qs RANCHER_GEN_INSTALLS "$POLICY"; then rm -f "$POLICY"; fi
    mv "$POLICY.before-rancher-gen" "$POLICY" 2>/dev/null
    rm -f "$NO_CLUSTER"
    rmdir "${NO_CLUSTER%/*}" "${NO_CLUSTER%/*/*}" 2>/dev/null
    # The next boot would start them with the settings of their packages.
    if [ "${1-}" = now ]; then
        for unit in $(enabled_services | grep -vxFf "$ENABLED_BEFORE"); do attempt systemctl disable "$unit"; done
    fi
    rm -f "$ENABLED_BEFORE"
}

fetch_packages() { # NAMES
    if command -v apt-get >/dev/null 2>&1; then
        forbid_starts || return
        export RANCHER_GEN_INSTALLS=yes
        # One repository that is down need not stop the installation.
        "${APT[@]}" update # never empty
        # An interrupted run leaves packages unconfigured.
        DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a
        # Ubuntu's needrestart would restart other services.
        NEEDRESTART_SUSPEND=yes "${APT[@]}" install --no-install-recommends --no-remove -o Dpkg::Options::=--force-confold "$@" # never empty
    else
        "$(command -v dnf || echo yum)" -y install "$@"
    fi
}

# Packages that are there stay as they are, whatever their version.
install_packages() {
    local names target told failed='' absent=()
    finish_packages
    names=$(missing_packages | paste -sd' ')
    if [ -z "$names" ]; then return; fi
    say "$NODE: install packages, without starting them: $names"
    if [ -n "$DRY" ]; then return; fi
    command -v apt-get dnf yum >/dev/null 2>&1 ||
        die "this host has neither apt nor dnf. Install the packages yourself and remove them from \`packages\`"
    while IFS= read -r target; do [ -e "$target" ] || absent+=("$target"); done < <(process_targets)
    mkdir -p "$STATE"
    { echo none && enabled_services || true; } >"$ENABLED_BEFORE" || cannot_write "$ENABLED_BEFORE"
    # shellcheck disable=SC2086 # names of packages
    told=$(fetch_packages $names 2>&1 8>&- </dev/null) || failed=yes
    finish_packages now
    # The package manager does not know the files that a package's scripts write.
    for target in ${absent[@]+"${absent[@]}"}; do keep_original "$target"; done
    if [ -n "$failed" ]; then
        printf '%s\n' "$told" | tail -n 12 | sed 's/^/    /' >&2
        die "the packages cannot be installed, and no service was changed. Check their names, and whether this host reaches its package repositories"
    fi
    systemctl daemon-reload
    PUT=() DROP=() KEEP=() NEW=() FOLDERS=()
    plan
}

# --- before anything is changed -----------------------------------------------------------------------------------

# A unit that runs a file which was not rendered would only fail later.
units_are_whole() {
    local unit path
    for unit in $(here | grep -v '^rancher-gen-run@'); do
        for path in $(setting 'Exec[A-Za-z]*' "$unit" | grep -o "$ETC/[^ ]*"); do
            is_planned "$path" ||
                die "$unit runs $path, which was not rendered: render compose files and units together"
        done
    done
}

right_host() {
    local address
    if [ -n "$ANY_HOST" ]; then return; fi
    for address in $ADDRESSES; do
        if ip -o addr show to "$address" | grep -q .; then return; fi
    done
    die "this host is not $NODE: it has none of its addresses ($ADDRESSES); --any-host skips this check"
}

engine_answers() { has_engine && docker ps -q >/dev/null 2>&1; }

# Without SELinux, getsebool is missing or fails.
set_selinux_booleans() {
    local name
    for name in ${SELINUX_BOOLEANS-}; do
        if [[ $(getsebool "$name" 2>/dev/null) == *' off' ]]; then run setsebool -P "$name" on; fi
    done
}

# A packet has to pass both firewalls. The rules of ufw belong to the administrator and can be right, so this is only a note.
tell_ufw() {
    local status
    status=$(ufw status verbose 2>/dev/null)
    if [[ $status != 'Status: active'* || $status == *'allow (incoming)'* ]]; then return; fi
    say "  note: ufw is enabled, and blocks host processes, load balancers and containers with \`network: host\` unless it has rules for them too. The rendered docs/nodes/$NODE.md lists the ports. Once the rendered firewall is loaded, \`ufw disable\` leaves the filtering to it"
}

needed() {
    local program
    for program in sha256sum systemctl flock; do
        command -v "$program" >/dev/null 2>&1 || die "$program is missing: install it first"
    done
    if ! live; then
        processes_can_start
        return
    fi
    secrets_are_there
    certificates_are_valid
    files_are_there
    install_kernel_modules
    install_engine
    install_packages
    set_selinux_booleans
    # The remaining checks need the packages.
    if [ -n "$DRY" ] && { [ -n "$(missing_packages)" ] || lacks_kernel_modules; }; then return; fi
    processes_can_start
    sysctls_exist
    if grep -qs 'openssl s_client' "$HERE/health.sh" && ! command -v openssl >/dev/null; then
        die "a health check with TLS needs OpenSSL, and no service was changed. Install the package openssl, then run this again"
    fi
    # Without Docker, this is a dry run.
    if [ -n "$COMPOSE" ] && command -v docker >/dev/null 2>&1 && ! $COMPOSE version >/dev/null 2>&1; then
        die "\`$COMPOSE\` does not work here, and nothing was changed. $(compose_package)"
    fi
    # Docker's packages bring iptables.
    if [ -e "$HERE/iptables/firewall.sh" ] && { [ -z "$DRY" ] || [ -z "$COMPOSE" ] || command -v docker >/dev/null 2>&1; }; then
        bash "$HERE/iptables/firewall.sh" check || die "the firewall could not be loaded here, and nothing was changed"
    fi
    images_are_there
}

# Files that units or containers need and that only a person can put there.
absent_files() {
    local stack path name
    for stack in $(started_stacks); do
        for path in $(setting AssertPathExists "rancher-gen-$stack.service"); do
            if [ "$path" = "$SECRETS_FILE" ] && [ -s "$NEW_SECRETS" ]; then continue; fi
            if [ ! -e "$ROOT$path" ] && ! is_planned "$path"; then echo "$path"; fi
        done
        # Docker would make a folder of that name, and the container would fail.
        if [ ! -e "$HERE/mounted" ]; then continue; fi
        while IFS=$TAB read -r path name; do
            if ! containers_of "$stack" | grep -qxF -- "$name"; then continue; fi
            if [ ! -e "$ROOT$path" ]; then
                echo "$path"
            elif [ -d "$ROOT$path" ] && [ -z "$(ls -A "$ROOT$path")" ]; then
                echo "$path (now an empty folder, which Docker made: rmdir it first)"
            fi
        done <"$HERE/mounted"
    done | sort -u
}

files_are_there() {
    local absent
    absent=$(absent_files)
    if [ -z "$absent" ]; then return; fi
    echo "install.sh: $KIND of this node need files that are not here:" >&2
    printf '%s\n' "$absent" | sed 's/^/  /' >&2
    die "nothing was changed. Put them there, then run this again"
}

# An image that cannot be had is found out while the old containers still run.
images_are_there() {
    local row image
    # A stopped engine starts with the containers, and pulls their images then.
    if ! engine_answers; then return; fi
    pull_private_images
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        image=${row##* }
        if ! starts "${row%% *}" || docker inspect --type=image "$image" >/dev/null 2>&1; then continue; fi
        say "  docker pull $image"
        if [ -n "$DRY" ]; then continue; fi
        HOME=/root docker pull "$image" 8>&- >/dev/null ||
            die "the image $image cannot be pulled, and no service was changed. Check its name, and whether this host reaches the registry and may read there"
    done
}

# --- units --------------------------------------------------------------------------------------------------------

units() { # TARGETS on standard input: the names of the units among them
    sed -n "s|^$UNITS/\([^/]*\)\$|\1|p"
}

setting() { # NAME UNIT: the values of a setting
    sed -n "s/^$1=//p" "$HERE/systemd/$2"
}

here() { # the names of the units of this folder that are installed
    printf '%s\n' "${NEW[@]##*  }" | grep -vxF -- "$(process_targets)" | units # never empty
}

can_be_enabled() { # UNIT
    grep -qsx '\[Install\]' "$ROOT$UNITS/$1" "$HERE/systemd/$1"
}

choose_mode() {
    if [ -z "$MODE" ]; then
        MODE=$(installed_mode)
        case " $MODES " in *" $MODE "*) ;; *) MODE=${MODES%% *} ;; esac
    fi
    case " $MODES " in
    *" $MODE "*) ;;
    *) die "$NODE has no mode $MODE; it has: $MODES" ;;
    esac
}

# The stacks that run in the chosen mode. Each has a unit, a compose file and a project of its name.
started_stacks() {
    local unit
    if [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ]; then return; fi
    for unit in $(setting Wants "rancher-gen-$MODE.target"); do
        unit=${unit#rancher-gen-}
        if [ "$unit" != firewall.service ]; then echo "${unit%.service}"; fi
    done
}

starts() { # STACK
    started_stacks | grep -qxF -- "$1"
}

# Stops a unit and its containers, and disables it.
retire() { # UNIT
    local project
    # The engine would stop with its firewall.
    if live && [ "$1" != rancher-gen-firewall.service ]; then
        attempt systemctl stop "$1"
        project=$(sed -n 's/^ExecStop.* -p \([^ ]*\) .* stop$/\1/p' "$UNITS/$1" 2>/dev/null)
        if [ -n "$project" ]; then remove_containers "$project"; fi
    fi
    if can_be_enabled "$1"; then attempt "${SYSTEMCTL[@]}" disable "$1"; fi
}

# Enables or disables a unit, and mentions it if that changes something.
set_enabled() { # enable|disable UNIT
    local told
    if [ -z "$DRY" ]; then
        told=$("${SYSTEMCTL[@]}" "$1" "$2" 2>&1) || die "this failed: systemctl $1 $2: $told"
        if [ -z "$told" ]; then return; fi
    fi
    say "  systemctl $1 $2"
}

enable_units() {
    local unit
    for unit in $(here); do
        if ! can_be_enabled "$unit"; then continue; fi
        case $unit in
        "rancher-gen-$MODE.target") set_enabled enable "$unit" ;;
        *.target) set_enabled disable "$unit" ;;
        *) set_enabled enable "$unit" ;;
        esac
    done
}

# --- the firewall -------------------------------------------------------------------------------------------------

FIREWALL_IS_LOADED='firewall loaded'

waits_for_confirmation() { live && [ -e "$STATE/firewall/unconfirmed" ]; }

# Succeeds if rules have to be loaded: they are new, or an interrupted run did not come so far.
firewall_changes() {
    if [ -z "$WAY_BACK" ] && waits_for_confirmation; then return 0; fi
    if ! live || [ ! -e "$HERE/iptables/firewall.sh" ]; then return 1; fi
    if [ -n "$NEW_RULES" ] || ! bash "$FIREWALL" status >/dev/null 2>&1; then return 0; fi
    [ -n "$INTERRUPTED" ] && ! grep -qsxF "$FIREWALL_IS_LOADED" "$UNFINISHED"
}

load_firewall() {
    local words=() told
    if [ -n "$WAY_BACK" ]; then words=(--way-back "$WAY_BACK"); fi
    say "  firewall.sh load ${words[*]-}"
    if [ -n "$DRY" ]; then return; fi
    # Its message about the confirmation would leave out the containers.
    told=$(bash "$FIREWALL" load ${words[@]+"${words[@]}"} 2>&1 8>&-) || die "the firewall could not be loaded: $told"
    echo "$FIREWALL_IS_LOADED" >"$UNFINISHED"
}

# --confirm goes on with the options of the run that loaded the firewall, unless it has its own.
recall_options() {
    local name value
    if [ ! -e "$OPTIONS" ]; then return; fi
    for name in MODE FORCE ANY_HOST NEW_SECRETS; do
        IFS= read -r value
        if [ -z "${!name}" ]; then printf -v "$name" %s "$value"; fi
    done <"$OPTIONS"
    [ -n "$DRY" ] || rm -f "$OPTIONS"
}

remind() { # [SECONDS]: until the old rules come back
    printf '%s\n' "$MODE" "$FORCE" "$ANY_HOST" "$NEW_SECRETS" >"$OPTIONS" || cannot_write "$OPTIONS"
    say "$NODE: the firewall is loaded, and nothing else has changed yet. Confirm from a new connection${1:+ within $1 s}: $HERE/install.sh --confirm"
}

# --- containers ---------------------------------------------------------------------------------------------------

project_of() { # STACK
    echo "rancher-gen-$1" | tr 'A-Z.' 'a-z-'
}

in_project() { # PROJECT: the ids of its containers
    local label
    # docker-compose before 1.21 leaves out the dashes.
    for label in "$1" "${1//-/}"; do docker ps -aq --filter "label=com.docker.compose.project=$label" 2>/dev/null; done
}

containers_of() { # STACK: the names of the containers that it should have
    local row
    for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
        if [ "${row%% *}" = "$1" ]; then row=${row#* } && echo "${row%% *}"; fi
    done
}

name_of() { # ID
    docker inspect -f '{{.Name}}' "$1" | tr -d /
}

# Stops and removes a container; the engine would start a stopped one when it starts itself. With an anonymous volume it
# stays: nothing else tells whose data that is, and a later container of this name uses it again.
remove_container() { # ID
    local name policy
    name=$(name_of "$1")
    if [ -z "$(anonymous_volumes "$1")" ]; then
        say "  remove the container $name"
        [ -n "$DRY" ] || { docker stop "$1" && docker rm "$1"; } >/dev/null || die "the container $name cannot be removed"
        return
    fi
    read -r policy < <(docker inspect -f '{{.State.Running}}/{{.HostConfig.RestartPolicy.Name}}' "$1")
    case $policy in false/always | true/*) ;; *) return ;; esac
    say "  stop the container $name and keep it: it has data in an anonymous volume"
    if [ -n "$DRY" ]; then return; fi
    docker stop "$1" >/dev/null
    # Docker before 1.11 cannot change it. A removed container leaves its volumes.
    docker update --restart=unless-stopped "$1" >/dev/null 2>&1 || docker rm -f "$1" >/dev/null
}

remove_containers() { # PROJECT
    local id
    for id in $(in_project "$1"); do remove_container "$id"; done
}

# Removes the containers of services that left this node or have another name now.
remove_others() { # STACK
    local id name
    for id in $(in_project "$(project_of "$1")"); do
        # An interrupted start can have left it under another name, which its unit corrects.
        name=$(name_of "$id" | sed 's/^[0-9a-f]\{12\}_//')
        if containers_of "$1" | grep -qxF -- "$name"; then continue; fi
        # `docker compose run` made it for a person.
        if [ "$(docker inspect -f '{{index .Config.Labels "com.docker.compose.oneoff"}}' "$id")" = True ]; then continue; fi
        remove_container "$id"
    done
}

# A line for each container of the stacks that run: its name, its id and when it started.
snapshot() {
    local stack ids
    for stack in $(started_stacks); do
        ids=$(in_project "$(project_of "$stack")")
        # shellcheck disable=SC2086
        if [ -n "$ids" ]; then docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}' $ids | tr -d /; fi
    done
}

newer() { # PATH EPOCH: whether the file changed since; rsync and cp keep only the other time
    [ -e "$1" ] && [ "$(stat -c %Z "$1")" -gt "$2" ]
}

# Such a unit cannot reload its containers: they stop together and start together.
supervises() { # UNIT
    ! grep -q '^ExecReload=' "$UNITS/$1"
}

# Restarts a supervising unit only if its file or the secrets are newer than its start.
change_stack() { # STACK
    local unit=rancher-gen-$1.service since
    if supervises "$unit"; then
        since=$(date -d "$(TZ=UTC systemctl show -p ActiveEnterTimestamp "$unit" | cut -d= -f2)" +%s 2>/dev/null) || since=0
        if newer "$(compose_file_of "$unit")" "$since" || newer "$SECRETS_FILE" "$since"; then
            control restart "$unit"
        fi
        return
    fi
    # It changes containers whose description or secrets have changed, starts those that do not run, and leaves the others alone.
    control reload "$unit"
}

control() { # ACTION UNIT: ends when systemd has done it
    # A target that is active starts those of its units that are not. Without new files, a reload mostly changes nothing.
    case $1 in
    start) if ! systemctl -q is-active "$2"; then say "  systemctl $1 $2"; fi ;;
    *) if [ -z "$STILL" ]; then say "  systemctl $1 $2"; fi ;;
    esac
    if [ -n "$DRY" ] || systemctl "$1" "$2" 8>&-; then return; fi
    # Somebody restarts the unit at the same time: then that is what to wait for.
    case $(systemctl is-active "$2") in
    activating | deactivating | reloading)
        say "  $2 is being restarted by somebody else: waiting for that"
        systemctl start "$2" 8>&- && return
        ;;
    esac
    unit_failed "$2"
}

unit_failed() { # UNIT
    echo "install.sh: $1 failed. Its last lines:" >&2
    journalctl -u "$1" --since "$BEGAN" -o cat --no-pager 2>/dev/null | tail -n 12 | without_secrets | sed 's/^/    /' >&2
    advise
}

change_containers() {
    local stack unit
    for stack in $(started_stacks); do
        remove_others "$stack"
    done
    change_processes early
    for unit in $(here); do
        case $unit in
        *.timer) control start "$unit" ;;
        # Elsewhere, the target of the mode starts it.
        rancher-gen-firewall.service) has_engine || control start "$unit" ;;
        "$NETWORK") [ -n "$DRY" ] || systemctl start "$unit" 8>&- || unit_failed "$unit" ;;
        esac
    done
    for stack in $(started_stacks); do
        if systemctl -q is-active "rancher-gen-$stack.service"; then change_stack "$stack"; fi
    done
    if [ -e "$HERE/systemd/rancher-gen-$MODE.target" ]; then control start "rancher-gen-$MODE.target"; fi
    if [ -n "$DRY" ]; then return; fi
    for stack in $(started_stacks); do
        unit=rancher-gen-$stack.service
        if ! systemctl -q is-active "$unit"; then unit_failed "$unit"; fi
    done
}

# Containers that started before their configuration files changed.
waiting_for_restart() {
    local stack name started
    for stack in $(started_stacks); do
        for name in $(containers_of "$stack"); do
            if [ ! -d "$ETC/files/$name" ]; then continue; fi
            started=$(date -d "$(docker inspect -f '{{.State.StartedAt}}' "$name" 2>/dev/null)" +%s.%N) || continue
            if [ -n "$(find "$ETC/files/$name" -type f -newermt "@$started")" ]; then echo "$name"; fi
        done
    done
}

# The new configuration files can be the repair, and the restart of a broken container interrupts nothing.
restart_broken() {
    local name
    for name in $(waiting_for_restart); do
        # A single failed check can be chance.
        is_well "$name" || { sleep "$STEADY" && is_well "$name"; } || run docker restart "$name"
    done
}

record_restarts() {
    waiting_for_restart >"$STATE/restart" || cannot_write "$STATE/restart"
    if [ -s "$STATE/restart" ]; then
        say "$NODE: configuration files of running containers have changed: $(paste -sd' ' "$STATE/restart")"
        say "  to restart these, one after the other: $HERE/install.sh --restart"
    fi
}

# --- health -------------------------------------------------------------------------------------------------------

# A container counts as started when it has run so many seconds: one that crashes at start is started again at once.
STEADY=5
# The seconds after which a new quorum is taken to wait for members on other nodes.
QUORUM_PATIENCE=10

# A call of `docker` would start it again through its socket, although an administrator has stopped it.
docker_is_stopped() {
    [ -z "${DOCKER_HOST-}" ] && systemctl -q is-active docker.socket && ! systemctl -q is-active docker.service
} 2>/dev/null

is_supervised() { # CONTAINER
    supervises "$(installed_containers | awk -v name="$1" '$2 == name { print $1; exit }')"
}

# Succeeds if a container runs and its health check succeeds. WHY says what is wrong.
is_well() { # CONTAINER
    local running restarting code policy started out_of_memory error age
    if is_process "$1"; then
        process_is_well "$1"
        return
    fi
    if ! IFS='|' read -r running restarting code policy started out_of_memory error < <(docker inspect -f \
        '{{.State.Running}}|{{.State.Restarting}}|{{.State.ExitCode}}|{{.HostConfig.RestartPolicy.Name}}|{{.State.StartedAt}}|{{.State.OOMKilled}}|{{.State.Error}}' "$1" 2>/dev/null); then
        WHY='it was not created'
        return 1
    fi
    # While Docker waits to start it again, it also counts as running.
    if [ "$restarting" = true ]; then running=false policy=again; fi
    age=$(($(date +%s) - $(date -d "$started" +%s)))
    if [ "$running" = true ] && [ "$age" -ge "$STEADY" ]; then
        health_of "$1"
        return
    fi
    # A task that is done. Containers that a unit supervises have the policy `no` too, and have to run.
    case $running/$code/$policy in
    false/0/on-failure) return 0 ;;
    false/0/no) if ! is_supervised "$1"; then return 0; fi ;;
    esac
    if [ "$running" = true ]; then
        # The reason why it ended before is worth more.
        case $WHY in "it ended"*) ;; *) WHY="it runs for less than $STEADY s" ;; esac
    else
        WHY="it ended with exit code $code"
        if [ "$restarting" = true ]; then WHY="$WHY, and Docker starts it again and again"; fi
        if [ "$out_of_memory" = true ]; then WHY="$WHY, because the host or its limit had no more memory"; fi
        if [ -n "$error" ]; then WHY="$WHY: $error"; fi
    fi
    return 1
}

health_of() { # CONTAINER
    local told status check
    if [ -e "$ETC/health.sh" ]; then
        told=$(bash "$ETC/health.sh" "$1" 2>&1)
        case $? in
        0) return 0 ;;
        # The topology has no check for it; its image can have one.
        2) ;;
        *)
            # health.sh says: unhealthy: web (port 80 refuses connections)
            WHY="its health check fails: $(printf '%s\n' "$told" | tail -n1 | sed 's/^unhealthy: [^ ]* (\(.*\))$/\1/')"
            return 1
            ;;
        esac
    fi
    if is_process "$1"; then return 0; fi
    # Docker before 1.12 knows none.
    status=$(docker inspect -f '{{with .State.Health}}{{.Status}}{{end}}' "$1" 2>/dev/null) || return 0
    case $status in starting | unhealthy) ;; *) return 0 ;; esac
    # Docker asks at intervals, the first time after the first interval. This asks at once.
    mapfile -t check < <(docker inspect -f '{{range .Config.Healthcheck.Test}}{{println .}}{{end}}' "$1" | sed '$ { /^$/d }')
    case ${check[0]-} in
    CMD) check=("${check[@]:1}") ;;
    CMD-SHELL) check=(sh -c "$(printf '%s\n' "${check[@]:1}")") ;;
    esac
    told=$(timeout -k 1 30 docker exec "$1" "${check[@]}" 2>&1) && return # never empty
    WHY="its health check fails${told:+: $(printf '%s\n' "$told" | tail -n1)}"
    return 1
}

# Waits for all containers. It gives up when nothing has improved for PATIENCE seconds.
wait_until_healthy() { # CONTAINERS
    local name bad good best=-1 since=$SECONDS begin=$SECONDS
    local -A told=() reasons=()
    while :; do
        bad=() good=0 AWAITING=''
        for name; do
            WHY=${reasons[$name]-}
            if is_well "$name"; then
                good=$((good + 1))
                if is_process "$name"; then record_applied "$name" healthy once; fi
                continue
            fi
            if [ "$((SECONDS - begin))" -ge "$QUORUM_PATIENCE" ] && awaits_quorum "$name"; then
                AWAITING+=" $name"
                continue
            fi
            bad+=("$name: $WHY")
            reasons[$name]=$WHY
            if [ "$((SECONDS - begin))" -gt "$STEADY" ] && [ -z "${told["$name: $WHY"]-}" ]; then
                say "  waiting for $name: $WHY"
                told["$name: $WHY"]=yes
            fi
        done
        if [ -z "${bad[*]-}" ]; then return; fi
        if [ "$good" -gt "$best" ]; then best=$good since=$SECONDS; fi
        if [ "$((SECONDS - since))" -ge "$PATIENCE" ]; then break; fi
        sleep 1
    done
    for name in "${bad[@]}"; do # never empty
        echo "install.sh: not healthy: $name" >&2
        name=${name%%: *}
        if is_process "$name"; then
            name=$(process_setting "$ETC" "$name" unit)
            echo "  the last lines of \`journalctl -u $name\`:" >&2
            journalctl -u "$name" -n 20 -o cat --no-pager 2>&1 | without_secrets | sed 's/^/    /' >&2
            continue
        fi
        echo "  the last lines of \`docker logs $name\`:" >&2
        docker logs --tail 12 "$name" 2>&1 | without_secrets | sed 's/^/    /' >&2
    done
    advise
}

advise() {
    echo "What to do:" >&2
    echo "  correct the cause, then run this again: $HERE/install.sh" >&2
    if [ -e "$STATE/folder/healthy" ] && [ "$HERE" != "$STATE/folder" ]; then
        echo "  or go back to the version that was healthy last: $STATE/folder/install.sh" >&2
    fi
    exit 1
}

# --- what can be asked for ----------------------------------------------------------------------------------------

prepare() {
    if live; then right_host; fi
    choose_mode
    plan
    units_are_whole
    needed
}

install_all() {
    local target before after new
    prepare
    if [ -n "$DIFF" ]; then show_differences; fi
    if live; then
        tell_ufw
        announce_mode_change
    fi
    if firewall_changes && [ -n "$WAY_BACK" ]; then
        if [ "$ACTION" = confirm ] && [ -z "$DRY" ]; then
            die "the firewall of this folder is not loaded, so it cannot be confirmed. Run $HERE/install.sh first"
        fi
        # Nothing else changes before somebody has seen that the new rules let them in.
        install_files firewall
        load_firewall
        if [ -z "$DRY" ]; then
            keep_folder first
            remind "$WAY_BACK"
            return
        fi
        say "$NODE: after install.sh --confirm"
    elif waits_for_confirmation && [ -n "$WAY_BACK" ] && [ -z "$DRY" ]; then
        remind
        return
    fi
    if changed || secrets_change || firewall_changes || ! is_enabled; then
        install_the_rest
    else
        STILL=yes
    fi
    if ! live; then
        enable_processes
        [ -n "$DRY" ] || rm -f "$UNFINISHED"
        if [ -n "$STILL" ]; then say "$NODE: nothing to do"; else say "$NODE: done"; fi
        still_to_do
        return
    fi
    if [ -z "$DRY" ]; then before=$(snapshot); fi
    set_sysctls
    create_folders
    install_certificates
    if [ -z "$STILL" ]; then say "$NODE: $KIND"; fi
    change_containers
    change_processes late
    enable_processes
    if [ -n "$DRY" ]; then return; fi
    rm -f "$UNFINISHED"
    remove_secret_files
    restart_broken
    # shellcheck disable=SC2046,SC2086
    wait_until_healthy $PROCESSES $(for target in $(started_stacks); do containers_of "$target"; done)
    after=$(snapshot)
    # With earlier configuration files, containers say nothing about this version.
    if [ -z "$(waiting_for_restart)$AWAITING" ]; then keep_folder healthy; fi
    new=$(printf '%s\n' "$after" | grep -vxF -- "$before" | cut -d' ' -f1 | paste -sd' ')
    if [ -n "$new" ]; then
        say "$NODE: done. Containers that were started: $new"
    elif [ -n "$STILL" ]; then
        say "$NODE: nothing to do"
    else
        say "$NODE: done"
    fi
    record_restarts
    still_to_do
}

is_enabled() {
    [ ! -e "$HERE/systemd/rancher-gen-$MODE.target" ] || "${SYSTEMCTL[@]}" -q is-enabled "rancher-gen-$MODE.target" 2>/dev/null
}

# Containers write json-file logs by default. On a host whose Docker sends logs elsewhere, that can be unwanted.
tell_log_driver() {
    local driver
    driver=$(docker info -f '{{.LoggingDriver}}' 2>/dev/null)
    case $driver in '' | json-file) return ;; esac
    if grep -qs 'driver: "json-file"' "$HERE"/compose*.yaml; then
        say "  note: Docker sends logs to $driver here, and these containers write files instead. To keep $driver, write \`logging: {}\` at the top of the topology file"
    fi
}

# Files, units and, where nobody has to confirm it, the firewall.
install_the_rest() {
    local target
    if live; then record_left_data; fi
    retire_processes
    for target in ${DROP[@]+"${DROP[@]}"}; do
        case $target in
        "$UNITS"/*/* | "$UNITS"/rancher-gen-run@*) ;;
        "$UNITS"/*) has_original "$target" || retire "${target##*/}" ;;
        "$FIREWALL") if live; then run bash "$FIREWALL" stop; fi ;;
        esac
    done
    install_files
    install_secrets
    if live && has_engine; then tell_log_driver; fi
    say "$NODE: units"
    if live; then
        run systemctl daemon-reload
        if [ -z "$WAY_BACK" ] && firewall_changes; then load_firewall; fi
    fi
    enable_units
    record
}

still_to_do() {
    local path
    if [ -n "$AWAITING" ]; then
        say "  still to do: install the other members of the quorum, then run this again. Not healthy yet:$AWAITING"
    fi
    if ! live && grep -Eqs "^(secret|variable|template)$TAB" "$HERE"/processes/*/settings; then
        say "  still to do: run install.sh on the started node, to give the host processes their secrets"
    fi
    if printf '%s\n' ${PUT[@]+"${PUT[@]}"} | grep -q "$TAB$DAEMON\$"; then
        if live; then
            say "  still to do: systemctl restart docker, which reads $DAEMON and restarts the containers"
        else
            say "  still to do: see that the image has Docker 28.2 or later, because earlier ones do not start with $DAEMON"
        fi
    fi
    if live; then
        # The firewall can be open for an update, or unconfirmed.
        if [ -s "$STATE/firewall/notice" ]; then cat "$STATE/firewall/notice"; fi
    else
        absent_files | while IFS= read -r path; do say "  still to do: put $path there before this node starts"; done
    fi
}

confirm_all() {
    if ! live; then die "--confirm is for the running host, without --root"; fi
    if waits_for_confirmation; then
        recall_options
        say "$NODE: firewall"
        say "  firewall.sh confirm"
        # It refuses a firewall that was taken back.
        [ -n "$DRY" ] || bash "$FIREWALL" confirm >/dev/null 2>&1 8>&- ||
            die "too late: the earlier firewall is loaded again. Nothing else was changed. Run $HERE/install.sh again, and confirm in time"
    fi
    install_all
}

# The firewall of an installed node allows this folder's connections too, before this folder is installed.
open_all() {
    if [ ! -e "$FIREWALL" ] || [ ! -e "$HERE/iptables/firewall.sh" ]; then
        say "$NODE: no firewall is installed here, so nothing has to be opened"
        return
    fi
    right_host
    plan
    if ! firewall_changes; then say "$NODE: the firewall has these rules already" && return; fi
    run bash "$HERE/iptables/firewall.sh" open
}

restart_all() {
    local name names
    right_host
    choose_mode
    plan
    if changed; then die "this folder is not installed yet. Run $HERE/install.sh first"; fi
    names=$(waiting_for_restart)
    if [ -z "$names" ]; then say "$NODE: nothing to do"; fi
    for name in $names; do
        run docker restart "$name"
        if [ -n "$DRY" ]; then continue; fi
        wait_until_healthy "$name"
        say "$NODE: $name was restarted and is healthy"
    done
    if [ -n "$DRY" ]; then return; fi
    # shellcheck disable=SC2046,SC2086
    wait_until_healthy $PROCESSES $(for name in $(started_stacks); do containers_of "$name"; done)
    keep_folder healthy
    record_restarts
}

# Programs read the lines `healthy: CONTAINER` and `not healthy: CONTAINER: REASON`.
health_all() {
    local name failed='' stopped=''
    if ! live; then die "--health is for the running host, without --root"; fi
    if [ -z "$(installed_mode)" ] && [ ! -e "$STATE/node" ]; then
        say "$NODE: nothing is installed here"
        exit 3
    fi
    if has_engine && docker_is_stopped; then stopped=yes; fi
    for name in $(installed_processes) $(installed_containers | cut -d' ' -f2); do
        WHY=''
        if [ -n "$stopped" ] && ! is_process "$name"; then
            WHY='Docker is stopped. To start it: systemctl start docker'
        else
            if is_well "$name"; then say "healthy: $name" && continue; fi
            is_process "$name" || docker ps -q >/dev/null 2>&1 || WHY='Docker does not answer'
        fi
        say "not healthy: $name: $WHY"
        failed=yes
    done
    if [ -n "$failed" ]; then exit 1; fi
    say "$NODE: all $KIND are healthy"
}

# Containers that starters started run on without these, and would be open to all without the firewall.
remove_started() {
    local name
    for name in $STARTED; do
        if docker inspect "$name" >/dev/null 2>&1; then run docker rm -f "$name"; fi
    done
}

# Removes the network that the services share. A stopped container that is still there needs it to start again.
remove_network() {
    local name used
    # shellcheck disable=SC2046
    used=$(docker inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{println $name}}{{end}}' $(docker ps -aq) 2>/dev/null)
    for name in $(docker network ls 2>/dev/null | grep -o ' rancher-gen-[0-9.]*-[0-9]* '); do
        if ! printf '%s\n' "$used" | grep -qxF "$name"; then attempt docker network rm "$name"; fi
    done
}

# Takes the node's name from what is installed, and refuses another node's folder.
installed_here() {
    local installed
    if [ -s "$STATE/node" ]; then
        installed=$(cat "$STATE/node")
        if [ "$installed" != "$NODE" ] && [ -z "$ANY_HOST" ]; then
            die "this host is $installed, and this folder is of $NODE. To uninstall $installed: $STATE/folder/install.sh --uninstall"
        fi
        NODE=$installed
    else
        right_host
    fi
}

uninstall_all() {
    local target kept=() folders=()
    if [ ! -e "$LIST" ]; then say "$NODE: nothing is installed here" && return; fi
    if live; then installed_here; fi
    [ -s "$LIST" ] || die "the list of installed files, $LIST, is empty, so nothing tells which files to remove. Run install.sh --force, and then --uninstall"
    mapfile -t folders < <(grep '^folder ' "$LIST")
    say "$NODE: units"
    retire_processes all
    # Targets first: they stop what they started.
    for target in $(listed | units | grep '\.target$') $(listed | units | grep -v '\.target$'); do retire "$target"; done
    if live && has_engine; then
        remove_started
        remove_network
    fi
    if live && [ -e "$FIREWALL" ]; then run bash "$FIREWALL" stop; fi
    say "$NODE: files"
    while IFS= read -r target; do
        if [ "$target" = "$DAEMON" ] && [ -e "$ROOT$target" ] && ! ours "$target"; then continue; fi
        if [ ! -e "$ROOT$target" ] || ours "$target" || [ -n "$FORCE" ]; then
            take_away "$target"
        else
            say "  keep $target: it was edited"
            kept+=("$(grep -F "  $target" "$LIST")")
        fi
    done < <(listed)
    if [ -n "$DRY" ]; then return; fi
    rm -f "$UNFINISHED"
    if live; then
        run systemctl daemon-reload
        rm -f "$STATE/node" "$STATE/data" "$STATE/left" "$STATE/cluster.json" "$STATE/restart"
    fi
    remove_secret_files
    remove_certificates ''
    if [ -n "${kept[*]-}" ]; then
        write_list "${kept[@]}" ${folders[@]+"${folders[@]}"} # never empty
        forget_originals
        take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
        die "some files were edited and are still there; --force removes them"
    fi
    rm -f "$LIST"
    forget_originals
    if live; then rm -rf "$STATE/folder" "$STATE/update"; fi
    take_away_folders "folder  $STATE" ${folders[@]+"${folders[@]}"}
    say "$NODE: done. Data stays, and so do files that we did not install, such as $SECRETS_FILE"
}

BEGAN=$(date '+%F %T') STILL='' WHY='' AWAITING=''
case $ACTION in
install) install_all ;;
confirm) confirm_all ;;
restart) restart_all ;;
open) open_all ;;
pull) prepare ;;
data) list_data ;;
health) health_all ;;
uninstall) uninstall_all ;;
esac
