# --- texts -----------------------------------------------------------------------------------------------------------
# Owns the search for a line, digests, and the comparison of times and versions.

has_line() { [[ $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # TEXT LINE

# For a short file, this is much faster than the start of grep.
file_has_line() { # FILE LINE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    has_line "$text" "$2"
}

digest() { # FILE
    local line
    line=$(sha256sum <"$1")
    echo "${line%% *}"
}

# The texts are on no command line, because printf is part of the shell.
digest_of() { # TEXTS
    local line
    line=$(printf '%s\0' "$@" | sha256sum)
    echo "${line%% *}"
}

is_older() { # TIME SECONDS
    local now
    printf -v now '%(%s)T' -1
    [ "$((now - $(date -d "$1" +%s)))" -ge "$2" ]
}

is_ahead() { # TIME
    local now
    printf -v now '%(%s)T' -1
    [ "$1" -gt "$((now + CLOCK_TOLERANCE))" ]
}

# The clocks of two nodes can differ by so many seconds without a report.
CLOCK_TOLERANCE=600

first_version() { # TEXT
    if [[ $1 =~ [0-9]+\.[0-9]+\.[0-9]+ ]]; then echo "${BASH_REMATCH[0]}"; fi
}

place_of() { # FOLDER|VOLUME
    if [[ $1 == /* ]]; then echo "$1"; else echo "the volume $1"; fi
}

# IPv6 ranges are compared as text.
ranges_overlap() { # RANGE RANGE
    local range a b c d length shortest=32 starts=()
    if [[ $1$2 == *:* ]]; then
        [ "$1" = "$2" ]
        return
    fi
    for range; do
        IFS=./ read -r a b c d length <<<"$range"
        starts+=($((a << 24 | b << 16 | c << 8 | d)))
        shortest=$((length < shortest ? length : shortest))
    done
    [ $(((starts[0] ^ starts[1]) >> (32 - shortest))) = 0 ]
}

# Prints a short file without the start of a program, and nothing for a missing one.
print_file() { # FILE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    printf %s "$text"
}

prefixed() { # PREFIX for each line of the standard input
    local line
    while IFS= read -r line; do printf '%s%s\n' "$1" "$line"; done
}
