# --- the files that ours have replaced -------------------------------------------------------------------------------
# Owns their copies.

# It has each such file at its own path.
ORIGINALS=$STATE/originals

has_original() { [ -f "$ROOT$ORIGINALS$1" ] || [ -L "$ROOT$ORIGINALS$1" ]; }

is_original() { [ -f "$ROOT$ORIGINALS$1" ] && [ "$(digest "$ROOT$ORIGINALS$1")" = "$(digest "$ROOT$1")" ]; }

keep_original() { # TARGET
    if [ ! -f "$ROOT$1" ]; then return; fi
    say "  keep a copy of $1 in $ORIGINALS"
    { change mkdir -p "$ROOT$ORIGINALS${1%/*}" && change chmod 700 "$ROOT$ORIGINALS" && copy_whole "$ROOT$1" "$ROOT$ORIGINALS$1"; } || cannot_write "$ROOT$ORIGINALS"
}

# The copy stays until the list of installed files is written, so that an interrupted run does not remove the restored file.
restore_original() { # TARGET
    say "  put back the original $1"
    { change mkdir -p "$ROOT${1%/*}/" && copy_whole "$ROOT$ORIGINALS$1" "$ROOT$1"; } || cannot_write "$ROOT$1"
    RESTORED+=("$ROOT$ORIGINALS$1")
}

RESTORED=()

forget_originals() {
    if [ -z "${RESTORED[*]-}" ]; then return; fi
    change rm -f "${RESTORED[@]}" # never empty
    change find "$ROOT$ORIGINALS" -type d -empty -delete
}
