# --- copies of this node ---------------------------------------------------------------------------------------------
# Owns the check that this is the machine that was installed.

check_machine() {
    is_other_machine || return 0
    broken_promise machine - "$DIFFERENCE, so it can be a copy. It makes no backups, and sends neither alerts nor the heartbeat" \
        'If it is the original, check its network. Switch a copy off. To use the machine as it is, write its address into a file, and run' "$(operator_command deploy)" repairs
}
