# --- gates -----------------------------------------------------------------------------------------------------------
# Owns their folder.

# `rows` has FRONTEND<tab>first|last<tab>LINE. The subfolders have copies of the pages and passwords in these lines.
GATES=/etc/haproxy/gates

has_gates() { [ -e "$GATES/rows" ]; }

gate_rows() { print_file "$GATES/rows"; }

write_gate_rows() { write_file "$GATES/rows" "$1"; } # ROWS

forget_gates() { if [ -e "$ROOT$GATES" ]; then change rm -rf "${ROOT}${GATES:?}"; fi; }

# A proxy that is in only one of the versions can lack a file. With an empty one, it refuses everybody.
copy_gate_files() { # ROWS
    local copy path source
    while read -r copy; do
        path=/etc/haproxy${copy#"$GATES"}
        for source in ${FILLED_FILES:+"$FILLED_FILES$path"} "$HERE"/processes/*/files"$path" "$path" "$copy" /dev/null; do
            if [ -e "$source" ]; then break; fi
        done
        if [ "$source" != "$copy" ]; then { change install -D -m 600 "$source" "$copy" && change sync "$copy"; } || cannot_write "$copy"; fi
    done < <(grep -o "$GATES/[a-z]*/[0-9a-z.]*" <<<"$1")
}
