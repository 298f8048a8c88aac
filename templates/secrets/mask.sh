# Owns the masking of secrets in the output of other programs. rancher-gen/src/deploy/secrets/mask.rs does the same for builds.

# Appends a command for sed to `commands` of the caller. Programs encode different signs, so each sign can have any of its forms.
add_mask() { # TEXT
    local byte code hex forms pattern=''
    # A very short text would garble the output.
    if [ "${#1}" -lt 4 ]; then return; fi
    while IFS= read -r -d '' -n 1 byte; do
        if [[ $byte == [A-Za-z0-9] ]]; then pattern+=$byte && continue; fi
        printf -v code %d "'$byte"
        printf -v hex '[%x%X][%x%X]' "$((code >> 4 & 15))" "$((code >> 4 & 15))" "$((code & 15))" "$((code & 15))"
        forms="%(25)?$hex|\\\\+(u00|x)$hex"
        case $byte in
        ' ') forms+='|\+' ;;
        $'\t') forms+='|\\t' ;;
        \') forms+="|'\\\\''|&#?[0-9a-z]+;" ;;
        [\"\<\>\&]) forms+='|&#?[0-9a-z]+;' ;;
        +) forms+='|-' ;;
        /) forms+='|_' ;;
        esac
        # JSON can have the code of a whole character in place of its first byte, and nothing for the further ones.
        if ((code & 128)); then
            if ((code & 64)); then forms+='|(\\+u[0-9A-Fa-f]{4}){1,2}'; else forms+='|'; fi
        fi
        if [[ '.[\*^$+?(){}|/' == *"$byte"* ]]; then byte=\\$byte; fi
        pattern+="(\\\\*$byte|$forms)"
    done < <(printf %s "$1")
    # The index puts longer texts first, because one value can contain another.
    commands[(1 << 50) - (${#1} << 24) + ${#commands[@]}]="s/$pattern/***/g"
}

# The Base64 form depends on the number of bytes before the value, such as the user of an HTTP login.
add_base64_masks() { # VALUE
    local before encoded skipped
    for before in '' x xx; do
        encoded=$(printf %s "$before$1" | base64 -w0)
        # The signs at both ends also have bits of the neighbours.
        encoded=${encoded:0:(${#before} + ${#1}) * 8 / 6} skipped=$(((${#before} * 8 + 5) / 6))
        add_mask "${encoded:skipped}"
    done
}

# Copies standard input line by line, with *** for the values: as they are, and encoded for URLs, JSON, HTML, shells or Base64.
mask_values() { # VALUES...
    local LC_ALL=C value line commands=()
    for value; do
        while read -r line || [ -n "$line" ]; do add_mask "$line"; done < <(printf %s "$value")
        if [[ ${#value} -ge 8 && $value != *$'\n'* ]]; then add_base64_masks "$value"; fi
    done
    # Other users could read a script in the arguments.
    LC_ALL=C stdbuf -oL sed -E -f <(printf '%s\n' ${commands[@]+"${commands[@]}"})
}
