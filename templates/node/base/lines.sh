# --- texts -----------------------------------------------------------------------------------------------------------
# Owns the search for a line, digests, and the comparison of times and versions.

has_line() { [[ -n $2 && $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # TEXT LINE

# For a short file, this is much faster than the start of grep.
file_has_line() { # FILE LINE
    local FILE_TEXT
    read_file "$1"
    has_line "$FILE_TEXT" "$2"
}

find_digest() { # FILE: sets DIGEST
    DIGEST=$(sha256sum -- "$1")
    # A backslash marks an unusual name.
    DIGEST=${DIGEST#\\} DIGEST=${DIGEST%% *}
}

digest() { find_digest "$1" && echo "$DIGEST"; } # FILE

# The texts are on no command line, because printf is part of the shell.
find_digest_of() { find_digest <(printf '%s\0' "$@"); } # TEXTS

digest_of() { find_digest_of "$@" && echo "$DIGEST"; } # TEXTS

# Sets EPOCH to the seconds since 1970. The forms of Docker and systemd are calculated, in years that begin in March and so end with the leap day.
to_epoch() { # TIME
    local time=$1 year month day hour minute second
    if [[ $time == ???\ [1-9]???-??-??\ ??:??:??\ UTC ]]; then time=${time:4:10}T${time:15:8}Z; fi
    if [[ $time != [1-9]???-??-??T??:??:??*Z ]]; then
        EPOCH=$(date -d "$1" +%s)
        return
    fi
    IFS=-T: read -r year month day hour minute second <<<"${time:0:19}"
    month=$(((10#$month + 9) % 12)) year=$((year - month / 10))
    day=$((365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + 10#$day - 719469))
    EPOCH=$((day * 86400 + 10#$hour * 3600 + 10#$minute * 60 + 10#$second))
}

to_utc() { # TIME: sets UTC_TIME to the date and the time of day
    # shellcheck disable=SC2034 # not every script with this part prints a time
    if [[ $1 == ????-??-??T??:??:??*Z ]]; then UTC_TIME="${1:0:10} ${1:11:8}"; else UTC_TIME=$(date -ud "$1" '+%F %T'); fi
}

is_older() { # TIME SECONDS
    local now
    printf -v now '%(%s)T' -1
    to_epoch "$1" && [ "$((now - EPOCH))" -ge "$2" ]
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

# Sets FILE_TEXT to a short file without its last line break, or to nothing for a missing one. It starts no process.
read_file() { # FILE
    FILE_TEXT=''
    if [ -f "$1" ]; then IFS= read -rd '' FILE_TEXT <"$1"; fi
    FILE_TEXT=${FILE_TEXT%$'\n'}
}

# Prints a short file without the start of a program, and nothing for a missing one.
print_file() { # FILE
    local text=''
    if [ -f "$1" ]; then IFS= read -rd '' text <"$1"; fi
    printf %s "$text"
}

# Sets DISTINCT to the first occurrence of each word, a line each.
find_distinct() { # WORDS
    local word
    DISTINCT=''
    for word; do has_line "$DISTINCT" "$word" || DISTINCT+=${DISTINCT:+$'\n'}$word; done
}

prefixed() { # PREFIX for each line of the standard input
    local line
    while IFS= read -r line; do printf '%s%s\n' "$1" "$line"; done
}
