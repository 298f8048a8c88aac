# --- passwords that a deployment is changing -------------------------------------------------------------------------
# Owns the values that a database or a storage can have meanwhile. With them, any later run can finish or undo the change.

# The files containers/CONTAINER/VARIABLE and backups/SERVICE, with a value in Base64 on each line.
PASSWORDS=$STATE/passwords

has_known_passwords() { [ -e "$PASSWORDS/$1" ]; } # FILE

# Prints the recorded values and further ones, in the same format.
known_passwords() { # FILE VALUES
    local value
    {
        print_file "$PASSWORDS/$1"
        for value in "${@:2}"; do printf %s "$value" | base64 -w0 && echo; done
    } | awk 'NF && !seen[$0]++'
}

is_first_password() { [ "$(head -n 1 "$PASSWORDS/$1")" = "$(printf %s "$2" | base64 -w0)" ]; } # FILE VALUE

record_passwords() { write_private "$PASSWORDS/$1" "$(known_passwords "$@")"; } # FILE VALUES

forget_passwords() { remove_for_good "$PASSWORDS/$1"; } # FILE

forget_passwords_of_containers() { if [ -e "$PASSWORDS/containers" ]; then change rm -rf "$PASSWORDS/containers"; fi; }
