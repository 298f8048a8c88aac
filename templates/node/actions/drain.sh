# --- install.sh --drain and --undrain --------------------------------------------------------------------------------
# Owns the check of their operands.

drain_option() { # ADDRESS SECONDS
    if ! live || [[ ! "$*" =~ ^[0-9]+(\.[0-9]+){3}\ (0|[1-9][0-9]*)$ ]]; then usage; fi
    if [ "$ACTION" = drain ]; then drain_node "$1" "$2"; else undrain_node "$1" "$2"; fi
}
