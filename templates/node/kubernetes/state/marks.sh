# --- the records of Kubernetes ---------------------------------------------------------------------------------------
# Owns their folder.

K8S_STATE=$STATE/kubernetes

create_kubernetes_records() { change mkdir -p "$K8S_STATE" || cannot_write "$K8S_STATE"; }

# The marks of unfinished work: the server is `stopped` for a restore, or is `leaving`. Only the existence of the file counts.
has_kubernetes_mark() { [ -e "$K8S_STATE/$1" ]; } # MARK

set_kubernetes_mark() { put_setting "$K8S_STATE/$1" yes; } # MARK

forget_kubernetes_mark() { remove_file "$K8S_STATE/$1"; } # MARK

# The cluster's token, from its rotation until this server has restarted with it.
has_new_token() { [ -e "$K8S_STATE/new-token" ]; }

new_token() { print_file "$K8S_STATE/new-token"; }

record_new_token() { write_private "$K8S_STATE/new-token" "$1"; } # TOKEN

forget_new_token() { remove_file "$K8S_STATE/new-token"; }

file_for_former_token() { echo "$K8S_STATE/token-until-$(date -u +%Y%m%d-%H%M%S)"; }

restore_log() { echo "$K8S_STATE/restore.log"; }

network_manager_record() { echo "$K8S_STATE/network-manager"; }

# A downloaded release has a folder with the name of its version. `program` appears there when all checks have passed.
folder_of_releases() { echo "$K8S_STATE"; }

release_folder() { echo "$K8S_STATE/$K8S_VERSION"; }

checked_program() { echo "$(release_folder)/program"; }

has_checked_release() { [ -e "$(checked_program)" ]; }

keep_checked_program() { { change sync "$1" && change mv "$1" "$(checked_program)"; } || cannot_write "$(checked_program)"; } # FILE

forget_releases() { change rm -rf "$K8S_STATE"/v[0-9]*; }
