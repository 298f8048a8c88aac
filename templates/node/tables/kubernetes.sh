# --- kubernetes.conf -------------------------------------------------------------------------------------------------
# Owns the questions that every node asks about it.

wants_kubernetes() { live && [ -e "$HERE/kubernetes.conf" ]; }

kubernetes_unit() { process_setting "$ETC" "$KUBERNETES" unit; }

installed_setting() ( # NAME: its values in the installed kubernetes.conf, a line each
    local name="$1[@]"
    # shellcheck source=/dev/null
    . "$ETC/kubernetes.conf" 2>/dev/null && printf '%s\n' "${!name}"
)
