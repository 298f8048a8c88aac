# --- failed units ---------------------------------------------------------------------------------------------------
# Owns the explanation of a unit that does not start.

# Prints the failed units that a unit requires, directly or through other inactive ones.
failed_dependencies() { # UNIT
    local found=("$1") required next unit
    for ((next = 0; next < ${#found[@]}; next++)); do
        # systemctl can quote a name with a backslash, such as a mount's name.
        required=$(systemctl show -p Requires -- "${found[next]}" 2>/dev/null | sed 's/"//g; s/\\\\/\\/g')
        for unit in ${required#Requires=}; do
            if [[ " ${found[*]} " == *" $unit "* ]] || systemctl -q is-active -- "$unit"; then continue; fi
            found+=("$unit")
            if [[ $(property "$unit" SubState) =~ ^(failed|auto-restart) ]]; then echo "$unit"; fi
        done
    done
}

show_journal() { # UNIT OPTIONS of journalctl
    journalctl --sync 2>/dev/null
    journalctl -u "$@" -o cat --no-pager 2>&1 | tail -n 20 | without_secrets | sed 's/^/    /' >&2
}

explain_dependencies() { # UNIT
    local unit
    for unit in $(failed_dependencies "$1"); do
        echo "install.sh: $1 requires $unit, which has failed. Its last lines:" >&2
        # It can have failed during the boot, before this run.
        show_journal "$unit" -b -n 20
    done
}

explain_unit() { # UNIT
    echo "install.sh: $1 failed. Its last lines:" >&2
    show_journal "$1" --since "$BEGAN"
    explain_dependencies "$1"
}

unit_failed() { # UNIT
    explain_unit "$1"
    advise
}
