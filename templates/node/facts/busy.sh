# --- busy servers ---------------------------------------------------------------------------------------------------
# Owns the patience with a health check that times out.

# `health_of` sets it if a check has timed out.
IS_BUSY=''

# A server whose workers are all occupied answers its probe late. Before it is given up or restarted, it gets time to finish its requests.
unless_busy() { # CHECK...: repeats the check while it only times out
    local until=$((SECONDS + PATIENCE))
    while true; do
        IS_BUSY=''
        if "$@"; then return 0; fi
        if [ -z "$IS_BUSY" ] || [ "$SECONDS" -ge "$until" ]; then return 1; fi
    done
}
