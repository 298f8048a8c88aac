# --- the keys of a user ----------------------------------------------------------------------------------------------
# Owns the question whether sshd accepts one of them. Source: sshd(8), "Authorized_keys file format" and "Files".

key_files_of() { # USER SETTINGS
    local user=$1 settings=$2 uid home path paths=()
    IFS=: read -r _ _ uid _ _ home _ < <(getent passwd "$user")
    read -ra paths < <(sshd_values "$settings" authorizedkeysfile)
    for path in ${paths[@]+"${paths[@]}"}; do
        path=${path//%h/"$home"} path=${path//%u/"$user"} path=${path//%U/"$uid"}
        if [[ $path != /* ]]; then path=$home/$path; fi
        if [ -f "$path" ] && [ -s "$path" ]; then echo "$path"; fi
    done
}

# Debian's sshd lets a group write whose only member is the user.
is_private_group() { # GROUP USER
    [[ -e /etc/debian_version && $1 == "$2" && $(getent group "$1") =~ :($2)?$ ]]
}

# Prints the first path from a file up to the home folder that `StrictModes` rejects.
unsafe_path_to() { # FILE USER
    local path user=$2 home owner group mode
    path=$(readlink -f "$1") home=$(readlink -f "$(getent passwd "$user" | cut -d: -f6)")
    while read -r owner group mode < <(stat -c '%U %G %a' "${path:-/}"); do
        if [[ $owner != root && $owner != "$user" ]] || ((8#$mode & 2)) || { ((8#$mode & 16)) && ! is_private_group "$group" "$user"; }; then
            echo "${path:-/}"
            return 0
        fi
        if [[ -z $path || $path == "$home" ]]; then break; fi
        path=${path%/*}
    done
    return 1
}

is_revoked_key() { # LINE SETTINGS
    local line=$1 list
    list=$(sshd_values "$2" revokedkeys)
    if [ "${list:-none}" = none ]; then return 1; fi
    # Without its list, sshd refuses all keys. The list is binary, or has a key on each line.
    if [ ! -r "$list" ] || [[ $(ssh-keygen -Qf "$list" /dev/stdin <<<"$line" 2>/dev/null) == *REVOKED* ]]; then return 0; fi
    [[ $line =~ AAAA[A-Za-z0-9+/]+ ]] && grep -qF -- "${BASH_REMATCH[0]}" "$list"
}

# Succeeds if a line gives a shell from everywhere, with no end. cloud-init writes a key with a forced command for root.
is_usable_key() { # LINE SETTINGS
    local line=$1 settings=$2 bits type least
    if [[ ${line,,} =~ (command|from|expiry-time)=\"|cert-authority[,[:space:]] ]]; then return 1; fi
    [[ $line =~ (^|[[:space:]])((sk|ssh|ecdsa)-[^[:space:]]+)[[:space:]]+AAAA ]] || return 1
    type=${BASH_REMATCH[2]}
    read -r bits _ < <(ssh-keygen -lf /dev/stdin <<<"$line" 2>/dev/null) || return 1
    if [ "$type" = ssh-rsa ]; then
        least=$(sshd_values "$settings" requiredrsasize) type='ssh-rsa|rsa-sha2-256|rsa-sha2-512'
        [ "$bits" -ge "${least:-1024}" ] || return 1
    fi
    # Before OpenSSH 8.5, the setting has the second name.
    [[ ,$(sshd_values "$settings" 'pubkeyaccepted\(algorithms\|keytypes\)'), =~ ,($type), ]] && ! is_revoked_key "$line" "$settings"
}

# Prints why a key is not certain to let a user in, and fails if it is.
why_no_key_works() { # USER SETTINGS
    local user=$1 settings=$2 reason="$1 has no key in ~$1/.ssh/authorized_keys" file path keys line
    if ! has_line "$settings" 'pubkeyauthentication yes'; then echo "$user may use no key, because of \`PubkeyAuthentication no\`" && return; fi
    while IFS= read -r file; do
        if ! has_line "$settings" 'strictmodes no' && path=$(unsafe_path_to "$file" "$user"); then
            reason="sshd ignores the keys of $user, because another user owns $path or can write there"
        # sshd opens the file as that user.
        elif ! keys=$(chroot --userspec="$user" / cat "$file" 2>/dev/null); then
            reason="$user cannot read $file"
        else
            while IFS= read -r line; do
                if is_usable_key "$line" "$settings"; then return 1; fi
            done <<<"$keys"
            reason="each key in $file is restricted, damaged, revoked, or of a type or size that sshd refuses"
        fi
    done < <(key_files_of "$user" "$settings")
    echo "$reason"
}

# A command or an authority can know keys that no file has.
has_other_source_of_keys() { # SETTINGS
    sshd_values "$1" '\(authorizedkeyscommand\|trustedusercakeys\)' | grep -qvx none
}
