# --- the definitions of containers --------------------------------------------------------------------------------
# Owns the questions about compose files, those of a folder and the installed ones. No other part searches their text, and none edits it.
#
# The lines of definitions.list are FILE<tab>KIND<tab>VALUE, with these kinds:
#   topology     the name of the cluster; its FILE is `-`
#   digest       of the compose file without its comments, which an installation does not replace by themselves
#   container    the name of a container
#   image        its image
#   mount        a folder, file or volume that it mounts
#   writable     the same, unless the mount is read-only
#   log-driver   its log driver, if the file names one
#
# The lines of a file count only while it has that digest. The file can be of another version than the table: during an
# interrupted run, while its job is held or runs first, and after an edit.

DEFINITIONS=definitions.list

# Sets DEFINED to the values, each with a line break. It skips files that do not exist.
find_defined() { # KIND COMPOSE-FILES
    local file values
    DEFINED=''
    for file in "${@:2}"; do
        if [ ! -f "$file" ]; then continue; fi
        if table_describes "$file"; then
            add_table_values "${file%/*}" "${file##*/}" "$1"
        else
            values=$(search_compose_file "$1" "$file")
            DEFINED+=${values:+$values$'\n'}
        fi
    done
}

defined_in() { find_defined "$@" && printf %s "$DEFINED"; } # KIND COMPOSE-FILES

find_topology() { # FOLDER: sets TOPOLOGY, and fails if the name is unknown
    DEFINED=''
    add_table_values "$1" - topology
    if [ -z "$DEFINED" ]; then find_defined topology "$1"/compose*.yaml; fi
    TOPOLOGY=${DEFINED%%$'\n'*}
    [ -n "$TOPOLOGY" ]
}

is_mounted_by() { # FOLDER|VOLUME COMPOSE-FILES
    find_defined mount "${@:2}"
    has_line "$DEFINED" "$1" || has_line "$DEFINED" "$1/"
}

# Sets FILE_TEXT to the lines that are no comments.
read_compose_file() { # FILE
    local line ending=$'\n'
    FILE_TEXT=''
    while [ -n "$ending" ]; do
        # The last line can lack its line break.
        IFS= read -r line || ending=''
        if [[ ${line#"${line%%[![:space:]]*}"} != '#'* ]]; then FILE_TEXT+=$line$ending; fi
    done <"$1"
}

# By the path of a compose file: its text, and the digest of that text. So each version of a file is hashed once.
declare -A HASHED_TEXT=() HASH_OF=()

# Sets DEFINITIONS_FILE, and fails if there is none. The installed table is beside the compose files.
find_definitions_file() { # FOLDER
    DEFINITIONS_FILE=$1/$DEFINITIONS
    if [ "$1" = "$HERE" ]; then DEFINITIONS_FILE=$HERE/installer/$DEFINITIONS; fi
    [ -f "$DEFINITIONS_FILE" ]
}

table_describes() { # COMPOSE-FILE
    local text
    find_definitions_file "${1%/*}" || return 1
    read_file "$1"
    text=$FILE_TEXT
    if [ "${HASHED_TEXT[$1]-unknown}" != "$text" ]; then
        read_compose_file "$1"
        find_digest <(printf %s "$FILE_TEXT")
        HASHED_TEXT[$1]=$text HASH_OF[$1]=$DIGEST
    fi
    file_has_line "$DEFINITIONS_FILE" "${1##*/}${TAB}digest$TAB${HASH_OF[$1]}"
}

has_same_definitions() { # COMPOSE-FILE COMPOSE-FILE
    local first
    read_compose_file "$1"
    first=$FILE_TEXT
    read_compose_file "$2"
    [ "$first" = "$FILE_TEXT" ]
}

add_table_values() { # FOLDER FILE KIND: appends to DEFINED
    local file kind value
    find_definitions_file "$1" || return 0
    while IFS=$TAB read -r file kind value; do
        if [[ $file == "$2" && $kind == "$3" ]]; then DEFINED+=$value$'\n'; fi
    done <"$DEFINITIONS_FILE"
}

# For a file that no table describes. This relies on the layout of the built-in template, and can also print words that are no mounts.
search_compose_file() { # KIND COMPOSE-FILE
    case $1 in
    topology) sed -n '1s/.*Rendered by rancher-gen from the topology \([^ ]*\)[.;] .*/\1/p' "$2" ;;
    container) sed -n '/^    container_name: / { s///; s/"//g; p }' "$2" ;;
    image) sed -n '/^    image: / { s///; s/"//g; p }' "$2" ;;
    mount) grep -o '"[^":]\+:' "$2" | sed 's/^"//; s/:$//' ;;
    writable) sed -nE '/:ro(,.*)?"$/d; s/^      - "([^":]*):.*/\1/p' "$2" ;;
    log-driver) sed -n 's/.*driver: "\([^"]*\)".*/\1/p' "$2" ;;
    esac
}

# Sets FOLDER_IMAGES, a line each. A folder without units is the bare installer of `rancher-gen status`.
find_folder_images() {
    if [ -d "$HERE/systemd" ]; then
        find_distinct ${CONTAINERS[@]+"${CONTAINERS[@]##* }"}
    else
        find_defined image "$ETC"/compose*.yaml
        # shellcheck disable=SC2086
        find_distinct $DEFINED
    fi
    FOLDER_IMAGES=$DISTINCT
}

logs_to_files() { find_defined log-driver "$1"/compose*.yaml && has_line "$DEFINED" json-file; } # FOLDER
