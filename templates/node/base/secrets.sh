# --- values of secrets and certificates ------------------------------------------------------------------------------
# Owns nothing: these scripts are shared with the programs that have no layers.

. secrets/insert.sh

. secrets/variable.sh

. secrets/mask.sh

. secrets/read.sh

. certificates/names.sh

value_of_secret() { # NAME
    printf '%s\n' "${SECRET_VALUES[$1]-}"
}

run_with_secrets() ( # COMMAND...
    local row values=(HOME=/root)
    # A secret can have the name of a variable of this script, so all values are read first.
    for row in ${SECRETS[@]+"${SECRETS[@]}"}; do values+=("${row#* }=${SECRET_VALUES[${row#* }]-}"); done
    set -- "$#" "$@" "${values[@]}" # never empty
    unset row values
    export "${@:$1+2}"
    "${@:2:$1}"
)
