# --- the upkeep of the operating system ------------------------------------------------------------------------------
# Owns the answers about sshd, the clock, waiting updates, and processes that run replaced files. `init --from` also runs this file.

CONTROL_GROUPS=/sys/fs/cgroup PROCESS_FILES=/proc

# Prints the settings with their keywords in lower case, as sshd did before OpenSSH 10.4. Fails if they do not tell about passwords.
sshd_settings() { # [OPTIONS]
    sshd -T "$@" 2>/dev/null | awk '{ $1 = tolower($1); is_known[$1] = 1; print }
        END { exit !(is_known["passwordauthentication"] && is_known["kbdinteractiveauthentication"]) }'
}

sshd_values() { sed -n "s/^$2 //p" <<<"$1"; } # SETTINGS KEYWORD

# Succeeds if a user can log in who has a password, and with `publickey` also a key. Source: sshd_config(5), `AuthenticationMethods`.
sshd_admits() { # SETTINGS [publickey]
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

# A password as the second factor is no way in. Returns 2 if sshd cannot tell.
sshd_accepts_passwords() {
    local settings
    settings=$(sshd_settings) || return 2
    sshd_admits "$settings"
}

# Prints a port of sshd that the firewall opens to all addresses.
public_port_of_sshd() { # SETTINGS
    local port
    for port in $(sshd_values "$1" port); do
        if grep -qs -- "^-A RANCHER-GEN-HOST -p tcp --dport $port " "$ETC"/iptables/*.v[46]; then echo "$port" && return; fi
    done
    return 1
}

# A container has the clock of its host.
has_unsynchronised_clock() {
    ! systemd-detect-virt -cq 2>/dev/null && [ "$(timeout 5 timedatectl show -p NTPSynchronized 2>/dev/null)" = NTPSynchronized=no ]
}

# Prints PACKAGE and VERSION, for each version from these archives that an upgrade would install or skip over. It downloads nothing.
waiting_updates() { # PATTERN for the `release` line of an archive in `apt-cache policy`, in lower case
    local simulation packages archives versions
    command -v apt-get >/dev/null 2>&1 || return 0
    simulation=$(timeout 20 apt-get -s -o Debug::NoLocking=1 dist-upgrade 2>/dev/null) || return 1
    mapfile -t packages < <(awk '$1 == "Inst" && $3 ~ /^\[/ { print $2 }' <<<"$simulation")
    if [ "${#packages[@]}" = 0 ]; then return 0; fi
    archives=$(timeout 20 apt-cache policy 2>/dev/null) || return 1
    versions=$(timeout 20 apt-cache policy "${packages[@]}" 2>/dev/null) || return 1 # never empty
    # The table of a package begins with the highest version, and has `***` at the installed one.
    printf '%s\n' "$archives" "$versions" | awk -v pattern="$1" '
        function archive_of(line) { sub(/^ *-?[0-9]+ /, "", line); return line }
        $1 == "release" && tolower($0) ~ pattern { counts[archive_of(previous)] = 1 }
        { previous = $0 }
        /^[^ ]+:$/ { package = substr($1, 1, length($1) - 1); is_waiting = 0 }
        $1 == "Candidate:" { candidate = $2 "" }
        $1 == "***" { is_waiting = 0 }
        /^     [^ ]+ -?[0-9]+( |$)/ && $2 !~ /[^-0-9]/ { version = $1 ""; if (version == candidate) is_waiting = 1 }
        is_waiting && (archive_of($0) in counts) && !seen[package, version]++ { print package, version }'
}

# Prints the names of the packages.
waiting_security_updates() {
    local updates
    updates=$(waiting_updates -security) || return 1
    printf %s "$updates" | awk '!seen[$1]++ { print $1 }'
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
