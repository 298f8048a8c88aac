# --- the second ports of sites ---------------------------------------------------------------------------------------
# Owns the folder second-ports. It has a file for each, with the first port and `alternates` or `temporary`.

# Sets FIRST_PORT and PORT_USAGE. It fails unless the installed firewall and proxy know the port as this folder does.
read_second_port() { # PORT
    read_file "$HERE/installer/second-ports/$1"
    read -r FIRST_PORT PORT_USAGE <<<"$FILE_TEXT"
    file_has_line "$ETC/second-ports/$1" "$FILE_TEXT"
}

ports_alternate() { file_has_line "$HERE/installer/second-ports/$2" "$1 alternates"; } # FIRST SECOND

report_second_ports() {
    local file
    for file in "$HERE"/installer/second-ports/*; do
        if [ -e "$file" ]; then report_item second-ports "${file##*/}"; fi
    done
}
