# --- the files of sshd -----------------------------------------------------------------------------------------------
# Owns their reading. `sshd -T` prints the values for one connection, but neither their origin nor the `Match` blocks.

SSHD_CONFIG=/etc/ssh/sshd_config
PASSWORD_SETTING='^(password|kbdinteractive|challengeresponse)authentication '

# Prints the lines in the order in which sshd reads them: FILE, `global` or `match`, and the setting with its keyword in lower case.
# The setting `-` marks the place of the drop-in, also before it exists. Source: sshd_config(5), `Include`.
sshd_lines() { # [FILE SCOPE DEPTH]
    local file=${1-$SSHD_CONFIG} scope=${2-global} depth=${3-0} keyword value pattern patterns included
    if [ "$file" = "$SSHD_DROP_IN" ]; then echo "$file$TAB$scope$TAB-"; fi
    if [ ! -f "$file" ] || [ "$depth" -gt 16 ]; then return 0; fi
    while IFS=$' \t=\r' read -r keyword value || [ -n "$keyword" ]; do
        keyword=${keyword,,} value=${value%%[[:space:]]#*} value=${value//[\"$'\r']/}
        case $keyword in
        '' | \#*) continue ;;
        match) scope=match ;;
        esac
        echo "$file$TAB$scope$TAB$keyword $value"
        if [ "$keyword" != include ]; then continue; fi
        read -ra patterns <<<"$value"
        for pattern in ${patterns[@]+"${patterns[@]}"}; do
            if [[ $pattern != /* ]]; then pattern=${SSHD_CONFIG%/*}/$pattern; fi
            while IFS= read -r included; do sshd_lines "$included" "$scope" "$((depth + 1))"; done < <(included_files "$pattern" | sort -u)
        done
    done <"$file"
}

included_files() { # PATTERN
    compgen -G "$1"
    # shellcheck disable=SC2053 # it is a pattern
    if [[ $SSHD_DROP_IN == $1 ]]; then echo "$SSHD_DROP_IN"; fi
}

sshd_includes_drop_in() { has_line "$(sshd_lines)" "$SSHD_DROP_IN${TAB}global$TAB-"; }

# Like `sshd_settings`, as they will be with the drop-in. sshd takes the first value of each setting, and reads its options first.
restricted_sshd_settings() { # [OPTIONS]
    local earlier
    mapfile -t earlier < <(sshd_lines | awk -F"$TAB" -v setting="$PASSWORD_SETTING" '
        $3 == "-" { is_later = 1 }
        !is_later && $2 == "global" && $3 ~ setting { print "-o" $3 }')
    sshd_settings "$@" ${earlier[@]+"${earlier[@]}"} "${ONLY_KEYS[@]/#/-o}"
}

# Prints the files whose lines turn passwords on. Outside of `Match` blocks, only the first line of a setting counts.
files_with_passwords() { # global|match
    sshd_lines | awk -F"$TAB" -v scope="$1" -v setting="$PASSWORD_SETTING" '
        $2 != scope || scope == "global" && is_set[substr($3, 1, index($3, " "))]++ { next }
        tolower($3) ~ setting "yes" || scope == "match" && $3 ~ /^authenticationmethods( | .* )(any|password|keyboard)/ {
            if (!is_named[$1]++) files = files (files ? " and " : "") $1
        }
        END { print files }'
}

# Prints values for `sshd -C`, without the user: a connection from outside, and one for each pattern that a `Match` line has for it.
sample_connections() { # SETTINGS
    local settings=$1
    sshd_lines | cut -f3 | awk -v port="$(sshd_values "$settings" port | head -n 1)" '
        function example(criterion, pattern) {
            sub(/\/.*/, "", pattern)
            gsub(/[*?]/, "1", pattern)
            if (criterion ~ /address/ && pattern !~ /:/) while (split(pattern, bytes, ".") < 4) pattern = pattern ".1"
            return pattern
        }
        function reset() { value["host"] = "client.invalid"; value["address"] = value["localaddress"] = "192.0.2.1"; value["localport"] = port ? port : 22 }
        function sample() { print "host=" value["host"] ",addr=" value["address"] ",laddr=" value["localaddress"] ",lport=" value["localport"] }
        BEGIN { reset(); sample() }
        $1 == "match" {
            reset()
            gsub(/=/, " ")
            for (field = 2; field < NF; field += 2) {
                criterion = tolower($field)
                if (!(criterion in value)) continue
                # The first pattern comes last, so that it stays for the next criterion.
                for (position = split($(field + 1), patterns, ","); position > 0; position--) {
                    if (patterns[position] ~ /^!/) continue
                    value[criterion] = example(criterion, patterns[position])
                    sample()
                }
            }
        }' | sort -u
}
