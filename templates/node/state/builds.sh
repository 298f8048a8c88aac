# --- builds that are kept, pinned or running -------------------------------------------------------------------------
# Owns their records.

# Our tags: REPOSITORY:rancher-gen-BUILD. In the image's own repository, a tag also keeps the registry's digest, and takes it along when it goes.
KEPT_TAGS=$STATE/builds

# IMAGE BUILD [REGISTRY_DIGEST], a line for each image.
PINS=$HERE/pins

record_pin() { # "IMAGE BUILD [REGISTRY_DIGEST]"
    local pin others=() pattern='^[[:alnum:]][^ ]* [0-9a-f]+( [[:alnum:]][^ ]*@[^ ]+)?$'
    [[ $1 =~ $pattern ]] || die "expected \`build IMAGE BUILD [REGISTRY-DIGEST]\`, and not: build $1"
    if has_pins; then
        while read -r pin; do
            if [ "${pin%% *}" != "${1%% *}" ]; then others+=("$pin"); fi
        done <"$PINS"
    fi
    write_file "$PINS" ${others[@]+"${others[@]}"} "$1"
}

# Sets PINNED to a row with STACK, CONTAINER and the pin for each container or job that has one.
# A name with a digest cannot move, and needs none.
find_pinned_containers() {
    local row pin
    PINNED=()
    if ! has_pins; then return; fi
    while read -r pin; do
        for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
            if [[ ${row##* } == "${pin%% *}" && ${row##* } != *@* ]] && has_line "$NEEDED_STACKS" "${row%% *}"; then PINNED+=("${row% *} $pin"); fi
        done
    done <"$PINS"
}

pinned_containers() {
    find_pinned_containers
    if [ -n "${PINNED[*]-}" ]; then printf '%s\n' "${PINNED[@]}"; fi # never empty
}

# NAME, Docker's id of the image, and its build, for each container. It is missing while an installation changes them.
RUNNING_BUILDS=$STATE/running-builds

forget_running_builds() { remove_for_good "$RUNNING_BUILDS"; }

kept_tags() { print_file "$KEPT_TAGS"; }

# Sets KEPT_IMAGES to the names in both lists.
read_kept_images() {
    read_file "$KEPT_TAGS"
    KEPT_IMAGES=$FILE_TEXT
    read_file "$PULLED_IMAGES"
    KEPT_IMAGES+=" $FILE_TEXT"
}

has_kept_tags() { [ -e "$KEPT_TAGS" ]; }

add_kept_tag() { file_has_line "$KEPT_TAGS" "$1" || append_lines "$KEPT_TAGS" "$1"; } # TAG

write_kept_tags() { # TAGS
    local lines
    printf -v lines '%s\n' "$@"
    if [ "$#" -gt 0 ]; then put_setting "$KEPT_TAGS" "${lines%$'\n'}"; else remove_file "$KEPT_TAGS"; fi
}

# The names of the images that this script has pulled or created, and so may remove.
PULLED_IMAGES=$STATE/images

pulled_images() { print_file "$PULLED_IMAGES"; }

has_pulled_images() { [ -e "$PULLED_IMAGES" ]; }

add_pulled_images() { append_lines "$PULLED_IMAGES" "$@"; } # NAMES

write_pulled_images() { if [ "$#" -gt 0 ]; then write_private "$PULLED_IMAGES" "$@"; else remove_file "$PULLED_IMAGES"; fi; } # NAMES

has_pins() { [ -e "$PINS" ]; }

has_running_builds() { [ -e "$RUNNING_BUILDS" ]; }

running_builds() { print_file "$RUNNING_BUILDS"; }

write_running_builds() { put_list "$RUNNING_BUILDS" "$1"; } # LINES
