# --- the users of data -----------------------------------------------------------------------------------------------
# Owns the question which containers, processes and jobs use a folder.

# Reads lines of NAME SOURCE. Prints each name whose source is the folder, a part of it, or one of the given folders around it.
names_with_data() { # FOLDER [FOLDERS, a line each]
    folder=$1 around=$'\n'${2-}$'\n' awk '{ source = substr($0, index($0, " ") + 1) }
        index(source "/", ENVIRON["folder"] "/") == 1 || index(ENVIRON["folder"], source "/") == 1 && index(ENVIRON["around"], "\n" source "\n") {
            if (NF && !seen[$1]++) print $1
        }'
}

# Prints the running containers and the units of the running processes that use a folder. Docker 1.10 has no filter for volumes.
users_of() { # FOLDER [FOLDERS around it whose users count too]
    local name unit ids
    for name in $INSTALLED_PROCESSES; do
        [ -n "$(process_setting "$ETC" "$name" data | sed 's/^/- /' | names_with_data "$@")" ] || continue
        unit=$(process_setting "$ETC" "$name" unit)
        unit_has_state "$unit" 'inactive|failed' || echo "$unit"
    done
    # On a full disk, the states in this list can be out of date.
    ask_docker ps -aq
    ids=$ANSWER
    if [ -z "$ids" ]; then return 0; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect -f '{{$id := .Id}}{{if .State.Running}}{{range .Mounts}}{{$id}} {{.Source}}{{println}}{{end}}{{end}}' $ids |
        names_with_data "$@"
}

# Prints the installed containers that can write to a folder.
writers_of() { # FOLDER|VOLUME
    local path names
    path=$(path_of "$1") || exit 1
    names=$PRESENT_CONTAINERS
    if [ -z "$names" ]; then return; fi
    # shellcheck disable=SC2016,SC2086 # Docker expands it
    print_from_docker inspect --type=container -f '{{$name := .Name}}{{range .Mounts}}{{if .RW}}{{$name}} {{.Source}}{{println}}{{end}}{{end}}' $names |
        names_with_data "$path" | cut -c2-
}

# Prints the units of the installed host processes and jobs that use a folder.
units_with() { # FOLDER|VOLUME
    local name
    for name in $INSTALLED_PROCESSES; do
        if has_line "$(process_setting "$ETC" "$name" data)" "$1"; then process_setting "$ETC" "$name" unit; fi
    done
    for name in $INSTALLED_JOBS; do
        if is_mounted_by "$1" "$ETC/compose.job@$name.yaml"; then job_unit "$name"; fi
    done
}
