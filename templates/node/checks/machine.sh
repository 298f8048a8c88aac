# --- copies of this node ---------------------------------------------------------------------------------------------
# Owns the check that this is the machine that was installed.

check_machine() {
    is_other_machine || return 0
    broken_promise machine - "$DIFFERENCE, so it can be a copy. It makes no backups, and sends neither alerts nor the heartbeat" \
        'Switch a copy off. To use this machine, write its address into a file, and run' "$(operator_command deploy)" repairs
}
