# --- builds that are kept, pinned or running -------------------------------------------------------------------------
# Owns their records.

# Our tags: REPOSITORY:rancher-gen-BUILD. In the image's own repository, a tag also keeps the registry's digest, and takes it along when it goes.
KEPT_TAGS=$STATE/builds

# IMAGE BUILD [REGISTRY_DIGEST], a line for each image.
PINS=$HERE/pins

record_pin() { # "IMAGE BUILD [REGISTRY_DIGEST]"
    local pattern='^[[:alnum:]][^ ]* [0-9a-f]+( [[:alnum:]][^ ]*@[^ ]+)?$'
    [[ $1 =~ $pattern ]] || die "expected \`build IMAGE BUILD [REGISTRY-DIGEST]\`, and not: build $1"
    write_file "$PINS" "$([ ! -e "$PINS" ] || awk -v image="${1%% *}" '$1 != image' "$PINS"; echo "$1")"
}

# Prints STACK, CONTAINER and the pin of each container or job that has one. A name with a digest cannot move, and needs none.
pinned_containers() {
    local row pin stacks
    if [ ! -e "$PINS" ]; then return; fi
    stacks=$(needed_stacks)
    while read -r pin; do
        for row in ${CONTAINERS[@]+"${CONTAINERS[@]}"}; do
            if [[ ${row##* } == "${pin%% *}" && ${row##* } != *@* ]] && has_line "$stacks" "${row%% *}"; then echo "${row% *} $pin"; fi
        done
    done <"$PINS"
}

# NAME, Docker's id of the image, and its build, for each container. It is missing while an installation changes them.
RUNNING_BUILDS=$STATE/running-builds

forget_running_builds() { filter_lines "$RUNNING_BUILDS" true; }

kept_tags() { print_file "$KEPT_TAGS"; }

has_kept_tags() { [ -e "$KEPT_TAGS" ]; }

add_kept_tag() { file_has_line "$KEPT_TAGS" "$1" || append_lines "$KEPT_TAGS" "$1"; } # TAG

write_kept_tags() { if [ "$#" -gt 0 ]; then put_setting "$KEPT_TAGS" "$(printf '%s\n' "$@")"; else change rm -f "$KEPT_TAGS"; fi; } # TAGS

# The names of the images that this script has pulled or created, and so may remove.
PULLED_IMAGES=$STATE/images

pulled_images() { print_file "$PULLED_IMAGES"; }

has_pulled_images() { [ -e "$PULLED_IMAGES" ]; }

add_pulled_images() { append_lines "$PULLED_IMAGES" "$@"; } # NAMES

write_pulled_images() { if [ "$#" -gt 0 ]; then write_private "$PULLED_IMAGES" "$@"; else change rm -f "$PULLED_IMAGES"; fi; } # NAMES

has_pins() { [ -e "$PINS" ]; }

has_running_builds() { [ -e "$RUNNING_BUILDS" ]; }

running_builds() { print_file "$RUNNING_BUILDS"; }

write_running_builds() { if [ -n "$1" ]; then put_setting "$RUNNING_BUILDS" "$1"; else forget_running_builds; fi; } # LINES
