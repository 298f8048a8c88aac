# --- fences ----------------------------------------------------------------------------------------------------------
# Owns the drop-ins that keep a service from starting until the next installation.

# Later names override earlier ones.
FENCE=zz-rancher-gen-moved.conf

write_fence() { # UNIT LINES
    write_file "$UNITS/$1.d/$FENCE" '# Data has moved from this node to another one. The next installation removes this file.' "${@:2}"
}
