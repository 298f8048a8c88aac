# --- the definitions of containers --------------------------------------------------------------------------------
# Owns the questions about compose files, those of a folder and the installed ones. No other part searches their text.
#
# definitions.list lies beside the compose files. Its lines are FILE<tab>KIND<tab>VALUE, with these kinds:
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

defined_in() { # KIND COMPOSE-FILES: prints the values, and skips files that do not exist
    local file
    for file in "${@:2}"; do
        if [ ! -f "$file" ]; then continue; fi
        if table_describes "$file"; then
            table_values "${file%/*}" "${file##*/}" "$1"
        else
            search_compose_file "$1" "$file"
        fi
    done
}

defined_topology() { # FOLDER: fails if the name is unknown
    local name
    name=$(table_values "$1" - topology)
    if [ -n "$name" ]; then echo "$name"; else defined_in topology "$1"/compose*.yaml | grep -m1 .; fi
}

is_mounted_by() { # FOLDER|VOLUME COMPOSE-FILES
    local sources
    sources=$(defined_in mount "${@:2}")
    has_line "$sources" "$1" || has_line "$sources" "$1/"
}

table_describes() { # COMPOSE-FILE
    local sum table=${1%/*}/$DEFINITIONS
    [ -f "$table" ] || return 1
    sum=$(sed '/^[[:space:]]*#/d' "$1" | sha256sum)
    file_has_line "$table" "${1##*/}${TAB}digest$TAB${sum%% *}"
}

table_values() { # FOLDER FILE KIND
    local file kind value
    if [ ! -f "$1/$DEFINITIONS" ]; then return; fi
    while IFS=$TAB read -r file kind value; do
        if [[ $file == "$2" && $kind == "$3" ]]; then printf '%s\n' "$value"; fi
    done <"$1/$DEFINITIONS"
}

# Releases up to 0.1.3 have no table. This relies on the layout of their files, and can also print words that are no mounts.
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

# Only for the copy of a file with one container, which is never installed.
replace_image() { sed -i "s|^    image: .*|    image: \"$2\"|" "$1"; } # COMPOSE-FILE IMAGE

# Only for a copy too. A key without entries would be invalid, so `volumes` goes with its last one.
remove_mount() { # COMPOSE-FILE SOURCE
    local text
    text=$(grep -vF -- "- \"$2:" "$1" | awk 'key && /^      - / { print key } { key = "" } $0 == "    volumes:" { key = $0; next } { print }')
    printf '%s\n' "$text" >"$1"
}

# Prints a compose file with the service `one-off`: one container, without all that leads clients to it or keeps it running.
# The file of a job has only one. VARIABLES, a list in JSON, replace its environment.
one_off_definition() { # COMPOSE-FILE CONTAINER VARIABLES|''
    local name=$2
    if [[ $1 == */compose.job@* ]]; then name=''; fi
    variables=${3//\$/\$\$} awk -v name="$name" '
        BEGIN { variables = ENVIRON["variables"]; has_health_checks = 1 }
        /^ *#/ { next }
        /^[^ ]/ { section = $1 }
        /^version: .?2(\.0)?.?$/ { has_health_checks = 0 }
        section == "name:" { next }
        section != "services:" || /^[^ ]/ { print; next }
        /^  [^ ]/ {
            gsub(/[ ":]/, "")
            is_chosen = name == "" || $0 "" == name ""
            if (!is_chosen) next
            print "  one-off:\n    logging: {driver: none}"
            if (has_health_checks) print "    healthcheck: {disable: true}"
            if (variables != "") print "    environment: " variables
            next
        }
        !is_chosen { next }
        /^    [^ ]/ { key = $1 }
        key ~ /^(container_name|hostname|mac_address|ports|expose|labels):/ { next }
        key ~ /^(command|depends_on|restart|healthcheck|logging|stdin_open|tty):/ { next }
        key == "environment:" && variables != "" { next }
        # The aliases and the fixed addresses.
        key == "networks:" && /^        / { next }
        key ~ /^(network_mode|pid|ipc):/ { sub(/service:/, "container:") }
        { print }' "$1"
}

installed_topology() { defined_topology "$ETC"; }

installed_images() { defined_in image "$ETC"/compose*.yaml; }

# A folder without units is the bare installer of `rancher-gen status`.
folder_images() {
    if [ -d "$HERE/systemd" ]; then printf '%s\n' ${CONTAINERS[@]+"${CONTAINERS[@]##* }"}; else installed_images; fi | sort -u
}

logs_to_files() { has_line "$(defined_in log-driver "$1"/compose*.yaml)" json-file; } # FOLDER
