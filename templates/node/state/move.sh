# --- the stops for a copy of data ------------------------------------------------------------------------------------
# Owns the lists of what has to start again.

# USER<tab>FOLDER for each container or unit that is stopped during a copy.
STOPPED=$STATE/stopped-for-move
# The jobs whose timers are stopped during a copy.
PAUSED=$STATE/paused-for-move
# FINGERPRINT<tab>FOLDER for each folder at the start of its copy. A reboot can start its users, and removes this file.
SENT=/run/rancher-gen-sent

add_stopped_user() { append_lines "$STOPPED" "$1$TAB$2"; } # USER FOLDER

has_stopped_users() { [ -e "$STOPPED" ]; }

stopped_users() { cut -f1 "$STOPPED" | sort -u; }

was_stopped_for_copy() { grep -qswF "$1" "$STOPPED"; } # USER

# A line without a folder counts for every folder.
# shellcheck disable=SC2016 # awk expands it
forget_users_of() { folder=$1 filter_lines "$STOPPED" awk -F"$TAB" 'NF > 1 && $2 != ENVIRON["folder"]'; } # FOLDER

forget_stopped_users() { remove_file "$STOPPED"; }

add_sent() { append_lines "$SENT" "$1$TAB$2"; } # FINGERPRINT FOLDER

sent_fingerprint() { folder=$1 awk -F"$TAB" '$2 == ENVIRON["folder"] { sum = $1 } END { print sum }' "$SENT" 2>/dev/null; } # FOLDER

has_restarted_since_copy() { [ ! -e "$SENT" ] && grep -qs . "$STOPPED"; }

forget_sent() { remove_file "$SENT"; }

add_paused_job() { append_lines "$PAUSED" "$1"; } # JOB

has_paused_jobs() { [ -e "$ROOT$PAUSED" ]; }

paused_jobs() { print_file "$PAUSED"; }

is_paused() { file_has_line "$PAUSED" "$1"; } # JOB

forget_paused_job() { filter_lines "$PAUSED" sed "/^$1\$/d"; } # JOB

forget_paused_jobs() { remove_file "$PAUSED"; }
