# --- the member of a database with `placement` -----------------------------------------------------------------------
# Owns the place of its program, which templates/postgres/member describes.

INSTALLED_MEMBER_PROGRAM=/etc/patroni/member/run

# Sets MEMBER_PROGRAM. A machine can have none installed yet, so this folder comes first.
find_member_program() { # SERVICE
    MEMBER_PROGRAM=$HERE/processes/$1/files$INSTALLED_MEMBER_PROGRAM
    [ -e "$MEMBER_PROGRAM" ] || MEMBER_PROGRAM=$INSTALLED_MEMBER_PROGRAM
}

is_installed_database() { find_process_setting "$ETC" "$1" database && [ -n "$PROCESS_SETTING" ]; } # PROCESS

print_member_report() { timeout -k 1 20 sh "$INSTALLED_MEMBER_PROGRAM" report 2>/dev/null </dev/null; }
