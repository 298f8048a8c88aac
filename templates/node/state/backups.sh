# --- backups and restores --------------------------------------------------------------------------------------------
# Owns the records of restores, and reads the records of backup.sh.

# A folder for each service. Beside the records of backup.sh, it has these files:
#   staged      the choice that the scratch copy has
#   chosen      that choice, until a deployment has ended. So a repeated restore continues with it
#   accounts    the accounts of the database before a restore, until a deployment has ended. backup.sh writes it
#   restoring   exists while the data must not serve
#   aside       FOLDER<tab>PATH<tab>IMAGE for the data before the last restore, with the path `-` for an empty folder.
#               It is `aside.next` until a deployment has ended, so that a repeated restore does not replace it
#   migrated    the holder of the last deployment that has run a job against the service
BACKUPS=$STATE/backups

# A repeated restore sets the half-restored data aside too. `--undo` needs the data from before the first attempt.
# shellcheck disable=SC2016 # awk expands it
record_aside() { # SERVICE FOLDER PATH
    local file=$BACKUPS/$1/aside.next first image
    first=$(first_aside "$1" "$2")
    if [[ $first == - || -e $first ]]; then return; fi
    folder=$2 filter_lines "$file" awk -F"$TAB" '$1 != ENVIRON["folder"]'
    image=$(backup_setting "$ETC" "$1" IMAGE 2>/dev/null)
    # An installed backup.conf without IMAGE has a compose file with the name in place of a variable.
    [ -n "$image" ] || image=$(defined_in image "$ETC/backups/$1/compose.yaml")
    append_lines "$file" "$2$TAB$3$TAB$image"
}

first_aside() { # SERVICE FOLDER
    local folder path
    while IFS=$TAB read -r folder path _; do
        if [ "$folder" = "$2" ]; then echo "$path"; fi
    done < <(print_file "$BACKUPS/$1/aside.next")
}

# An undo that is repeated has to take the same folders again.
aside_to_undo() { # SERVICE
    if [ -e "$BACKUPS/$1/aside.next" ] && ! grep -qsx undo "$BACKUPS/$1/chosen"; then echo "$BACKUPS/$1/aside.next"; else echo "$BACKUPS/$1/aside"; fi
}

forget_aside() { remove_file "$BACKUPS/$1/aside" && remove_file "$BACKUPS/$1/aside.next"; } # SERVICE

# backup.sh counts the backups that are gone from the storage.
count_of_vanished() { # SERVICE REPOSITORY
    local count repository
    read -r count repository 2>/dev/null <"$BACKUPS/$1/vanished" && [ "$repository" = "$2" ] && echo "$count"
}

has_vanished_backups() { [ -e "$BACKUPS/$1/vanished" ]; } # SERVICE

begin_restore() { write_file "$BACKUPS/$1/restoring" yes; } # SERVICE

end_restore() { remove_for_good "$BACKUPS/$1/restoring"; } # SERVICE

unfinished_restores() { services_with restoring; }

# Comes after a deployment, which has finished these restores or accepted their data.
forget_restores() {
    local service path
    if [ ! -d "$BACKUPS" ]; then return; fi
    for service in $(unfinished_restores); do end_restore "$service"; done
    for path in "$BACKUPS"/*/chosen; do
        [ -e "$path" ] || continue
        path=${path%/*}
        [ ! -e "$path/aside.next" ] || change mv -f "$path/aside.next" "$path/aside"
        change rm -f "$path"/{chosen,undone}
    done
    for path in "$BACKUPS"/*/accounts; do remove_file "$path"; done
}

# Sets AGE to the seconds, which are negative for a time in the future, or to null.
backup_age() { # SERVICE last|oldest|proven REPOSITORY
    local time repository now
    AGE=null
    read -r time repository 2>/dev/null <"$BACKUPS/$1/$2" && [[ $time =~ ^[1-9][0-9]*$ && $repository == "$3" ]] || return
    printf -v now '%(%s)T' -1
    AGE=$((now - time))
    if [ "$AGE" -lt 0 ] && ! is_ahead "$time"; then AGE=0; fi
}

# backup.sh writes `folders` before a dump or a copy, and `facts` after a dump.
is_being_saved() { [[ -e $BACKUPS/$1/new/folders && ! -e $BACKUPS/$1/new/facts ]] && job_is_running "backup-$1"; } # SERVICE

has_backup_records() { [ -d "$BACKUPS" ]; }

# Prints the services that have one of the files above, or of backup.sh.
services_with() { # FILE
    local path
    for path in "$BACKUPS"/*/"$1"; do
        if [ -e "$path" ]; then path=${path#"$BACKUPS"/} && echo "${path%%/*}"; fi
    done
}

# backup.sh keeps the copy of `restore --beside` in the folder `copy`.
services_with_copy() { services_with copy/backup.sh; }

program_of_copy() { echo "$BACKUPS/$1/copy/backup.sh"; } # SERVICE

chosen_backup() { print_file "$BACKUPS/$1/chosen"; } # SERVICE

# An undo takes the folders of the last restore, also if that has not ended. Any other choice allows a new undo.
prepare_choice() { # SERVICE CHOICE
    if [ "$2" != undo ]; then
        remove_file "$BACKUPS/$1/undone"
    elif [ "$(aside_to_undo "$1")" != "$BACKUPS/$1/aside" ]; then
        change mv -f "$BACKUPS/$1/aside.next" "$BACKUPS/$1/aside"
    fi
}

record_choice() { write_file "$BACKUPS/$1/chosen" "$2"; } # SERVICE CHOICE

is_staged() { file_has_line "$BACKUPS/$1/staged" "$2"; } # SERVICE CHOICE

forget_staged() { change rm "$BACKUPS/$1/staged"; } # SERVICE

scratch_folder() { readlink "$BACKUPS/$1/scratch/data/$2"; } # SERVICE POSITION

forget_scratch() { change rm -rf "$BACKUPS/$1/scratch"; } # SERVICE

# The format of the host process that a last dump is meant for. It is empty for a container.
record_target_format() { write_file "$BACKUPS/$1/final/format" "$2"; } # SERVICE FORMAT

has_target_format() { file_has_line "$BACKUPS/$1/final/format" "$2"; } # SERVICE FORMAT

# After a power loss, the folder is either complete or gone.
forget_last_dump() { # SERVICE
    local path=$BACKUPS/$1
    [ -e "$path/final" ] || return 0
    { change rm -rf "$path/used" && change mv -T "$path/final" "$path/used" && change sync "$path"; } || cannot_write "$path/final"
    change rm -rf "$path/used"
}

# backup.sh compares the storage with the present term, and writes `current` or `behind` into a file for the service.
COMPARISONS=/run/rancher-gen-backups

has_later_backups() { file_has_line "$COMPARISONS/$1" behind; } # SERVICE

is_known_to_be_current() { file_has_line "$COMPARISONS/$1" current; } # SERVICE

# Sets FILE_TEXT to the tag `made-by` of the last backup that this machine remembers.
read_last_maker() { read_file "$BACKUPS/$1/maker"; } # SERVICE

record_terms() { # SERVICE TERMS
    local present_term=${2%% *}
    read_file "$BACKUPS/$1/terms"
    if [ "$FILE_TEXT" = "$2" ]; then return; fi
    # With the number 0, a snapshot from before the first backup of a term is noticed too.
    if [ "${FILE_TEXT%% *}" != "$present_term" ]; then write_file "$BACKUPS/$1/maker" "${present_term%:*}:0:$NODE:$(machine_in_backups)"; fi
    write_file "$BACKUPS/$1/terms" "$2"
    remove_file "$COMPARISONS/$1"
}

record_migration() { write_file "$BACKUPS/$1/migrated" "$HOLDER"; } # SERVICE

# A backup with `copy: stopped` starts the timer again, and makes up for its run.
is_paused_for_backup() { has_backup_records && grep -qsF -- "$1 " "$BACKUPS"/*/paused; } # TIMER
