# --- kernel parameters ----------------------------------------------------------------------------------------------
# Owns the values of the running kernel.

# systemd skips an unknown name at boot without an error.
sysctls_exist() {
    local name
    for name in ${SYSCTLS[@]+"${SYSCTLS[@]%% *}"}; do
        [ -e "/proc/sys/${name//.//}" ] ||
            die "this kernel has no parameter $name, and no service was changed. Correct \`sysctls\`, or load its module, also in /etc/modules-load.d"
    done
}

has_sysctl() { # NAME VALUE
    [ "$(tr -s '\t' ' ' <"/proc/sys/${1//.//}")" = "$(tr -s ' ' <<<"$2")" ]
}

# systemd's own program reads all files in their order, so the node gets the value that it has after the next boot.
set_sysctls() {
    local row name value
    for row in ${SYSCTLS[@]+"${SYSCTLS[@]}"}; do
        read -r name value <<<"$row"
        if has_sysctl "$name" "$value"; then continue; fi
        run /lib/systemd/systemd-sysctl "--prefix=/${name//.//}"
        if [ -n "$DRY" ] || has_sysctl "$name" "$value"; then
            mark_changed
        else
            say "  note: $name is $(cat "/proc/sys/${name//.//}"), and not $value. A later file can set it: grep -rF $name /etc/sysctl.conf /etc/sysctl.d"
        fi
    done
}
