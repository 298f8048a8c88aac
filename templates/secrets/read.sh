# Owns the reading of files with secrets, and the values to mask in logs.
# Shares: ENTRY_LINES ENTRY_NAMES SECRET_LINES SECRET_PROBLEMS SECRET_VALUES

# By the name of a secret: its value, and a line that systemd and shells both read as this value.
declare -A SECRET_VALUES=() SECRET_LINES=()
# The entries of the files in their order: the name, or nothing for a comment, and the text.
ENTRY_NAMES=() ENTRY_LINES=()
# All values, also the replaced ones, which a log can still contain.
ALL_VALUES=()
# A line for each unreadable file and each ambiguous entry. It never quotes the entry.
SECRET_PROBLEMS=''

unescape() { # TEXT SIGNS: sets VALUE to the text without the backslashes before these signs, and without continued line ends
    local sign part
    VALUE=$1
    if [[ $1 != *\\* ]]; then return; fi
    {
        IFS= read -r -d "\\" VALUE
        while IFS= read -r -d '' -n 1 sign; do
            # shellcheck disable=SC2053 # SIGNS is a pattern
            if [ "$sign" = $'\n' ]; then sign=''; elif [[ $sign != $2 ]]; then sign=\\$sign; fi
            IFS= read -r -d "\\" part
            VALUE+=$sign$part
        done
    } < <(printf %s "$1")
}

# Reads a value as systemd does. IS_PORTABLE is set if shells and all versions of systemd read the text in the same way.
# shellcheck disable=SC2016 # the patterns match a dollar sign
read_value() { # TEXT: sets VALUE or PROBLEM; fails if a quote is still open
    local after='' double='^"(([^"\]|\\.)*)"(.*)$' single="^'([^']*)'(.*)\$" portable='^"([^"\$`]|\\["\$`])*"$'
    case $1 in
    \"*)
        [[ $1 =~ $double ]] || return 1
        after=${BASH_REMATCH[3]}
        unescape "${BASH_REMATCH[1]}" '["\\$`]'
        if [[ $1 =~ $portable ]]; then IS_PORTABLE=yes; fi
        ;;
    \'*)
        [[ $1 =~ $single ]] || return 1
        VALUE=${BASH_REMATCH[1]} after=${BASH_REMATCH[2]}
        if [[ $1 != *\\* ]]; then IS_PORTABLE=yes; fi
        ;;
    *[[:blank:]]\#*) PROBLEM='it is unclear whether # starts a comment. Put the value in quotes, or the comment on a line of its own' ;;
    *\\ | *\\[[:alnum:]]*) PROBLEM='a backslash would be lost. Put the value in single quotes' ;;
    *)
        unescape "$1" '?'
        if [[ $1 != *[[:blank:]\"\'\$\`\\\;\&\|\<\>\(\)~]* ]]; then IS_PORTABLE=yes; fi
        ;;
    esac
    if [ -n "$after" ]; then PROBLEM='text follows the closing quote. Check the quotes, and put a comment on a line of its own'; fi
}

trimmed() { # TEXT: sets TRIMMED to the text without blanks at its end
    TRIMMED=$1
    while [[ $TRIMMED == *[[:blank:]] ]]; do TRIMMED=${TRIMMED%?}; done
}

read_secrets() { # FILE: a later entry of a name wins
    local LC_ALL=C line number=0 first name text exported VALUE PROBLEM IS_PORTABLE TRIMMED FILLED
    local -A earlier=()
    local entry='^[[:blank:]]*(export[[:blank:]]+)?([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*)$' comment='^[[:blank:]]*([#;](.*))?$'
    if [ ! -r "$1" ]; then
        SECRET_PROBLEMS+="  $1: it is missing, or this user may not read it"$'\n'
        return
    fi
    if command -v iconv >/dev/null && ! iconv -f UTF-8 -t UTF-8 "$1" >/dev/null 2>&1; then
        SECRET_PROBLEMS+="  $1: it cannot be read as UTF-8. Save it with this encoding"$'\n'
        return
    fi
    while IFS= read -r line || [ -n "$line" ]; do
        number=$((number + 1)) line=${line%$'\r'} name='' PROBLEM='' IS_PORTABLE=''
        first=$number line=${line#$'\xef\xbb\xbf'} text=$line
        if [[ $line =~ $comment ]]; then
            if [[ ${BASH_REMATCH[1]} == \;* ]]; then line="#${BASH_REMATCH[2]}"; fi
            if [[ $line == *\\ ]]; then PROBLEM='old versions of systemd continue this comment on the next line. Remove the last backslash'; fi
        elif [[ $line =~ $entry ]]; then
            exported=${BASH_REMATCH[1]} name=${BASH_REMATCH[2]} text=${BASH_REMATCH[3]}
            # Shells read `A= # x` as an empty value and a comment.
            if [[ ${line#*=} == [[:blank:]]* && $text == \#* ]]; then text=" $text"; fi
            until trimmed "$text" && read_value "$TRIMMED"; do
                # Only a line with a quote can end the value.
                while IFS= read -r line || [ -n "$line" ]; do
                    number=$((number + 1)) text+=$'\n'${line%$'\r'}
                    if [[ $line == *"${text:0:1}"* ]]; then continue 2; fi
                done
                PROBLEM='the quote is not closed'
                break
            done
            line=$name=$TRIMMED
            if [ -z "$PROBLEM" ] && [ -n "$exported" ] && [ "${earlier[$name]-$VALUE}" != "$VALUE" ]; then
                PROBLEM='systemd ignores a line with export, and uses the earlier value of this name. Remove one of the two'
            fi
        else
            PROBLEM='expected NAME=VALUE. A value of several lines needs quotes'
        fi
        if [[ $text == *$'\r'* ]]; then PROBLEM='it contains a carriage return. Save the file with LF line endings'; fi
        if [ -n "$PROBLEM" ]; then
            SECRET_PROBLEMS+="  $1:$first: $PROBLEM"$'\n'
            continue
        fi
        if [ -n "$name" ]; then
            if [ -z "$IS_PORTABLE" ]; then FILLED='' && encode quoted "$VALUE" && line=$name=$FILLED; fi
            # shellcheck disable=SC2034 # only install.sh writes the lines
            SECRET_VALUES[$name]=$VALUE SECRET_LINES[$name]=$line earlier[$name]=$VALUE
            ALL_VALUES+=("$VALUE")
        fi
        ENTRY_NAMES+=("$name") ENTRY_LINES+=("$line")
    done <"$1"
}

# Copies standard input without the values of secrets, for the output of other programs.
# If a secret cannot be read, it prints that error instead.
without_secrets() {
    local text part
    text=$(cat)
    if [ -z "$text" ]; then return; fi
    # An action such as a restart has had no other reason to read the secrets.
    if [[ ${#ALL_VALUES[@]} == 0 && -e ${SECRETS_FILE-} ]]; then read_secrets "$SECRETS_FILE"; fi
    if [ -n "$SECRET_PROBLEMS" ]; then
        read -r part < <(printf %s "$SECRET_PROBLEMS")
        echo "not shown, because the secrets to mask cannot be read: $part"
        return
    fi
    printf '%s\n' "$text" | mask_values ${ALL_VALUES[@]+"${ALL_VALUES[@]}"}
}
