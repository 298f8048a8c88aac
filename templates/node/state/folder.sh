# --- the last healthy folder -----------------------------------------------------------------------------------------
# Owns the copy of it.

# It has the empty file `healthy`, unless it is the folder of a first installation that has not ended.
KEPT_FOLDER=$STATE/folder
# People run it to go back or to uninstall.
KEPT_INSTALLER=$KEPT_FOLDER/install.sh
KEPT_PORTS=$KEPT_FOLDER/ports.list
KEPT_TRAFFIC_LIST=$KEPT_FOLDER/iptables/traffic.list

# `status` and the watcher bring a node.conf that has little more than the node's name.
kept_setting() { sed -n "s/^$1=//p" "$KEPT_FOLDER/node.conf" 2>/dev/null; } # NAME

kept_file() { echo "$KEPT_FOLDER/$1"; } # PATH in the folder

was_healthy() { [ -e "$KEPT_FOLDER/healthy" ]; }

is_kept_folder() { [ "$HERE" = "$KEPT_FOLDER" ]; }

forget_folder() { change rm -rf "$KEPT_FOLDER"; }

is_kept_port() { file_has_line "$KEPT_PORTS" "$1"; } # LINE of ports.list

way_back_command() { echo "$KEPT_INSTALLER --hand-back"; }

copy_this_folder() { # TO healthy|first
    local name
    { [ ! -e "$1" ] || rm -rf "$1"; } && cp -a "$HERE" "$1" && chown -R root:root "$1" || return
    # These belong to one deployment.
    rm -f "$1/pins" "$1/salt"
    # The installers of all versions read this record.
    [ ! -e "$1/installer/ports.list" ] || cp "$1/installer/ports.list" "$1/" || return
    for name in $SETS; do
        [ -e "$1/iptables/$name.ipset" ] || cp "$HERE/../../cluster/iptables/$name.ipset" "$1/iptables/" || return
    done
    if [ "$2" = healthy ]; then : >"$1/healthy" || return; fi
    find "$1" ! -type l -exec sync {} +
}

# A copy of this folder stays on the node: the last one whose containers were healthy, to go back to and to uninstall with.
keep_folder() { # healthy|first
    local new=$KEPT_FOLDER.new
    if ! live || is_kept_folder; then return; fi
    if [ "$1" = first ] && [ -e "$KEPT_FOLDER" ]; then return; fi
    if change copy_this_folder "$new" "$1" 2>/dev/null; then
        change rm -rf "$KEPT_FOLDER" && change mv "$new" "$KEPT_FOLDER"
    else
        change rm -rf "$new"
        say "  $KEPT_FOLDER keeps the version before, because the disk is full"
    fi
}

# This folder no longer names a server that moves away.
with_installed_clients() { # COMMAND
    local CLIENTS=()
    # shellcheck source=/dev/null
    mapfile -t CLIENTS < <(. "$KEPT_FOLDER/node.conf" 2>/dev/null && printf '%s\n' ${CLIENTS[@]+"${CLIENTS[@]}"})
    "$@" # never empty
}

# Sets INSTALLED_ADDRESS. The kept folder is the last healthy one, so it counts only on a node without a firewall.
find_installed_address() {
    local file pattern=$'\n'"ADDRESSES=['\"]*([0-9.]+)"
    for file in "$ETC/iptables/firewall.conf" "$KEPT_FOLDER/node.conf"; do
        read_file "$file"
        if [[ $'\n'$FILE_TEXT =~ $pattern ]]; then INSTALLED_ADDRESS=${BASH_REMATCH[1]} && return; fi
    done
    return 1
}
