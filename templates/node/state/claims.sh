# --- the claims to data ----------------------------------------------------------------------------------------------
# Owns the lists of the folders that services use or have left. Their lines are SERVICE<tab>FOLDER.

# The data of the installed services.
USED_DATA=$STATE/data
# The data that earlier services have left, until a deployment has reached all nodes.
LEFT_DATA=$STATE/left

# This text replaces the folder for a service that has no other data.
ANONYMOUS='an anonymous volume'

claims() { used_data && left_data; }

is_claimed() { has_line "$(claims | cut -f2)" "$1"; } # FOLDER

claimed_folders() { claims | cut -f2 | grep -vxF "$ANONYMOUS" | sort -u; }

# shellcheck disable=SC2016 # awk expands it
drop_claims() { # FOLDER [SERVICE]
    local record
    forget_identity "$1"
    for record in "$LEFT_DATA" "$USED_DATA"; do
        folder=$1 service=${2-} filter_lines "$record" awk -F"$TAB" '$2 != ENVIRON["folder"] || ENVIRON["service"] != "" && $1 != ENVIRON["service"]'
    done
}

has_left_data() { [ -e "$LEFT_DATA" ]; }

has_used_data() { [ -e "$USED_DATA" ]; }

used_data() { print_file "$USED_DATA"; }

left_data() { print_file "$LEFT_DATA"; }

write_used_data() { if [ -n "$1" ]; then put_setting "$USED_DATA" "$1"; else remove_file "$USED_DATA"; fi; } # LINES

add_left_data() { file_has_line "$LEFT_DATA" "$1$TAB$2" || append_lines "$LEFT_DATA" "$1$TAB$2"; } # SERVICE FOLDER

forget_left_data() { remove_file "$LEFT_DATA"; }
