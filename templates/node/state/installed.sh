# --- the list of installed files -------------------------------------------------------------------------------------
# Owns the record `installed`, and the question whether a file is ours.

# DIGEST, two spaces and PATH for each installed file, and `folder`, two spaces and PATH for each folder that was created for them.
# An empty list is damaged.
LIST=$STATE/installed

has_list() { [ -e "$ROOT$LIST" ]; }

has_empty_list() { has_list && [ ! -s "$ROOT$LIST" ]; }

list_lines() { print_file "$ROOT$LIST"; }

list_line_of() { list_lines | awk -v target="$1" 'substr($0, 67) == target'; } # TARGET

listed_folders() { list_lines | grep '^folder '; }

find_digest_of_list() { find_digest "$ROOT$LIST"; }

forget_list() { remove_file "$ROOT$LIST"; }

read_list() { # sets LIST_LINES, and LISTED to the targets of earlier runs
    local line
    LIST_LINES=() LISTED=()
    if has_list; then mapfile -t LIST_LINES <"$ROOT$LIST"; fi
    for line in ${LIST_LINES[@]+"${LIST_LINES[@]}"}; do
        if [ "${line:64:3}" = '  /' ] && [[ $line != 'folder '* ]]; then LISTED+=("${line:66}"); fi
    done
}

listed() { # all targets of earlier runs
    local LIST_LINES LISTED
    read_list
    if [ -n "${LISTED[*]-}" ]; then printf '%s\n' "${LISTED[@]}" | sort -u; fi # never empty
}

write_list() { # LINES
    local lines
    if [ -n "$DRY" ]; then return; fi
    printf -v lines '%s\n' "$@"
    { lines=$(sort -u) lines=${lines#$'\n'}; } <<<"$lines"
    [ -n "$lines" ] || cannot_write "$ROOT$LIST"
    # With the digest of a file, other users could test guesses of its secret.
    if [ -n "$FILLED_FILES" ]; then write_private "$ROOT$LIST" "$lines"; else write_file "$ROOT$LIST" "$lines"; fi
}

# Succeeds if a file on the disk is as we installed it, now or in an interrupted run, or if we have a copy of it.
ours() { # TARGET [its DIGEST]
    local DIGEST=${2-}
    if is_original "$1"; then return; fi
    has_list && { [ -n "$DIGEST" ] || find_digest "$ROOT$1"; } && file_has_line "$ROOT$LIST" "$DIGEST  $1"
}
