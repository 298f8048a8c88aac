# --- changes to the machine ---------------------------------------------------------------------------------------
# Owns the only way to change the machine, so a dry run changes nothing. A file that it writes is on the disk when it returns.

# Set while an installation has found nothing to change.
STILL=''

mark_changed() { STILL=''; }

# A program that runs on in the background must keep neither the lock, which is descriptor 8, nor the output (4 and 5).
change() { # COMMAND...
    stop_in_doubt
    [ -n "$DRY" ] || "$@" 4>&- 5>&- 8>&-
}

# The files of a deployment in /run are no part of the node's state, so the actions that only report can change them too.
change_lock() { DRY=$DRY_RUN change "$@"; } # COMMAND...

# Sets `told` of the caller to the output.
change_quietly() { told=$(change "$@" 2>&1); } # COMMAND...

try_to_run() { # COMMAND...: it is printed; a failure sets `told` of the caller to the error message
    local shown="$*"
    shown=${shown/#apt_get/apt-get}
    say "  $shown"
    waiting_for "\`$shown\`" '' change_quietly "$@" && return
    told="this failed: $shown${told:+: $(printf %s "$told" | without_secrets)}"
    return 1
}

run() { # COMMAND...: it is printed, and has to succeed
    local told
    try_to_run "$@" || die "$told"
}

cannot_write() { # PATH
    local folder=${1%/*} unchanged=" The $KIND were not changed."
    if [ "$ACTION" = moved ]; then unchanged=''; fi
    while [ ! -d "$folder/" ]; do folder=${folder%/*}; done
    df -h "$folder/" >&2
    die "${1#"$ROOT"} cannot be written.$unchanged Make room on the disk, then run this again: it finishes the rest"
}

# After a power loss, the file has either its earlier lines or the new ones.
replace_file() { # UMASK FILE LINES
    local file=$2
    if { [ -d "${file%/*}/" ] || mkdir -p "${file%/*}"; } && create_file "$1" "$file.new" "${@:3}" &&
        sync "$file.new" && mv -f "$file.new" "$file" && sync "${file%/*}/"; then
        return
    fi
    rm -f "$file.new"
    return 1
}

create_file() { # UMASK FILE LINES
    local code=0
    umask "$1"
    if [ "$#" -gt 2 ]; then printf '%s\n' "${@:3}"; fi >"$2" || code=1
    umask 022
    return "$code"
}

write_file() { change replace_file 022 "$@" || cannot_write "$1"; } # FILE LINES

write_private() { change replace_file 077 "$@" || cannot_write "$1"; } # FILE LINES

put_setting() { # FILE TEXT
    read_file "$1"
    if [ "$FILE_TEXT" != "$2" ]; then write_file "$1" "$2"; fi
}

# A list without lines has no file.
put_list() { if [ -n "$2" ]; then put_setting "$1" "$2"; else remove_for_good "$1"; fi; } # FILE LINES

remove_file() { if [ -e "$1" ]; then change rm -f "$1"; fi; } # FILE

# Unlike `remove_file`, it returns when the removal is on the disk.
remove_for_good() { # FILE
    if [ -e "$1" ]; then { change rm -f "$1" && change sync "${1%/*}/"; } || cannot_write "$1"; fi
}

append_lines() { # FILE LINES
    local present=()
    if [ -e "$1" ]; then mapfile -t present <"$1"; fi
    write_file "$1" ${present[@]+"${present[@]}"} "${@:2}"
}

# Keeps the lines that a command prints for the file on its standard input. A file without lines is removed.
filter_lines() { # FILE COMMAND...
    local text
    if [ ! -e "$1" ]; then return; fi
    text=$("${@:2}" <"$1") || die "$1 cannot be read"
    if [ "$text" = "$(<"$1")" ]; then return; fi
    if [ -n "$text" ]; then write_file "$1" "$text"; else remove_for_good "$1"; fi
}

copy_whole() { # FROM TO
    change cp -aT "$1" "$2.rancher-gen-new" && { [ -L "$1" ] || change sync "$2.rancher-gen-new"; } && change mv -fT "$2.rancher-gen-new" "$2"
}
