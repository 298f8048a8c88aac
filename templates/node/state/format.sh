# --- the format of the records ---------------------------------------------------------------------------------------
# Owns its number, and the run of the migrations. Afterwards each reader finds the format of this installer.

# The number of the last migration that the records have had. Without this file, it is 0.
FORMAT_RECORD=$STATE/format
# A run that changes nothing keeps the converted records in a folder with this name and a suffix, until it ends.
PREVIEWS=/run/rancher-gen-preview
PREVIEW_FOLDER=''

# It comes before the first reader, and after the lock of the installer.
migrate_records() {
    local format IS_POSTPONED=''
    read_file "$ROOT$FORMAT_RECORD"
    format=${FILE_TEXT:-0}
    [[ $format =~ ^(0|[1-9][0-9]{0,8})$ ]] || die "$FORMAT_RECORD is damaged, and nothing was changed. Remove it, then run this again"
    if [ "$format" -gt "${#MIGRATIONS[@]}" ]; then
        die "a later rancher-gen has written the records of this node, and nothing was changed. They have the format $format, and this one knows up to ${#MIGRATIONS[@]}. Update rancher-gen"
    fi
    if ! live; then return; fi
    while [ "$format" -lt "${#MIGRATIONS[@]}" ]; do
        format=$((format + 1))
        "${MIGRATIONS[format]}"
        # An empty machine stays empty. A full disk must not stop the command that frees it, and the next run repeats the migration.
        if has_list && [ -z "$IS_POSTPONED" ]; then change replace_file 022 "$FORMAT_RECORD" "$format" 2>/dev/null || true; fi
    done
}

record_format() { if live; then put_setting "$FORMAT_RECORD" "${#MIGRATIONS[@]}"; fi; }

# A run that changes nothing points the variable to a copy in memory instead.
convert_record() { # VARIABLE with the path, UMASK, LINES
    if [ -z "$DRY" ]; then
        change replace_file "$2" "${!1}" "${@:3}" || cannot_write "${!1}"
    else
        preview_record "$1" "${@:3}" || cannot_write "$PREVIEWS"
    fi
}

preview_record() { # VARIABLE LINES
    [ -n "$PREVIEW_FOLDER" ] || PREVIEW_FOLDER=$(mktemp -d "$PREVIEWS.XXXXXX") || return
    printf -v "$1" %s "$PREVIEW_FOLDER/$1"
    create_file 077 "${!1}" "${@:2}"
}
