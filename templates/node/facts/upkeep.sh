# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the answers about sshd, the clock, waiting updates, and processes that run replaced files. `init --from` also runs this file.

CONTROL_GROUPS=/sys/fs/cgroup PROCESS_FILES=/proc

# Succeeds if a user can log in who has a password, and with `publickey` also a key. Source: sshd_config(5), `AuthenticationMethods`.
sshd_admits() { # SETTINGS from `sshd -T`; [publickey]
    local settings=$'\n'$1$'\n' usable=" ${2-} " lists='publickey password keyboard-interactive' list method
    if [[ $settings == *$'\npasswordauthentication yes\n'* ]]; then usable+='password '; fi
    # With PAM, keyboard-interactive asks for the password too. Before OpenSSH 8.7, it is called challenge-response.
    if [[ $settings == *$'\nusepam yes\n'* && $settings =~ $'\n'(kbdinteractive|challengeresponse)'authentication yes' ]]; then
        usable+='keyboard-interactive '
    fi
    if [[ $settings =~ $'\nauthenticationmethods '([^$'\n']*) && ${BASH_REMATCH[1]} != any ]]; then lists=${BASH_REMATCH[1]}; fi
    for list in $lists; do
        for method in ${list//,/ }; do [[ $usable == *" ${method%%:*} "* ]] || continue 2; done
        return 0
    done
    return 1
}

# A password as the second factor is no way in.
sshd_accepts_passwords() { sshd_admits "$(sshd -T 2>/dev/null)"; }

# Prints a port of sshd that the firewall opens to all addresses, if a password is enough there.
public_port_with_passwords() {
    local key port
    sshd_accepts_passwords || return 1
    while read -r key port; do
        if [ "$key" = port ] && grep -qs -- "^-A RANCHER-GEN-HOST -p tcp --dport $port " "$ETC"/iptables/rules.v[46]; then
            echo "$port"
            return 0
        fi
    done < <(sshd -T 2>/dev/null)
    return 1
}

# A container has the clock of its host.
has_unsynchronised_clock() {
    ! systemd-detect-virt -cq 2>/dev/null && [ "$(timeout 5 timedatectl show -p NTPSynchronized 2>/dev/null)" = NTPSynchronized=no ]
}

# Prints PACKAGE and its new VERSION, as far as the lists of apt know them. It downloads nothing.
waiting_security_updates() {
    local simulation
    command -v apt-get >/dev/null 2>&1 || return 0
    simulation=$(timeout 20 apt-get -s -o Debug::NoLocking=1 dist-upgrade 2>/dev/null) || return 1
    awk '$1 == "Inst" && tolower($0) ~ /\(.*-security/ { sub(/^[^(]*\(/, $2 " "); print $1, $2 }' <<<"$simulation"
}

# Prints a program or a library that an update has replaced since the start of a unit.
replaced_file_of() { # UNIT
    local unit=$1 group process maps=()
    group=$(property "$unit" ControlGroup)
    [ -n "$group" ] && [ -r "$CONTROL_GROUPS$group/cgroup.procs" ] || return 1
    while read -r process; do maps+=("$PROCESS_FILES/$process/maps"); done <"$CONTROL_GROUPS$group/cgroup.procs"
    # awk would stop at a process that has ended meanwhile.
    cat /dev/null ${maps[@]+"${maps[@]}"} 2>/dev/null |
        awk '$2 ~ /x/ && $NF == "(deleted)" && $6 ~ /^\/(usr|lib|lib64|opt|s?bin)\// { print $6; found = 1; exit } END { exit !found }'
}

# Prints NAME and such a file, for each host process and each part of Docker that has one.
replaced_files() {
    local name path
    for name in $INSTALLED_PROCESSES; do
        if path=$(replaced_file_of "$(process_setting "$ETC" "$name" unit)"); then echo "$name $path"; fi
    done
    for name in ${INSTALLED_CONTAINERS:+docker containerd}; do
        if path=$(replaced_file_of "$name.service"); then echo "$name $path"; fi
    done
}

runs_replaced_files() { [ -n "$(replaced_files)" ]; }
