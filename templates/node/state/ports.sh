# --- the present host ports of sites ---------------------------------------------------------------------------------
# Owns the file from which Compose reads them.

# RANCHER_GEN_PORT_FIRST=SECOND for each site that is at its second port. Other lines stay.
SITE_PORTS=/etc/rancher-gen/.env
PORT_VARIABLE=RANCHER_GEN_PORT_

record_site_port() { # FIRST-PORT PRESENT-PORT
    local line lines=''
    read_file "$SITE_PORTS"
    while IFS= read -r line; do
        if [[ -n $line && $line != "$PORT_VARIABLE$1="* ]]; then lines+=$line$'\n'; fi
    done <<<"$FILE_TEXT"
    if [ "$1" != "$2" ]; then lines+=$PORT_VARIABLE$1=$2$'\n'; fi
    put_list "$SITE_PORTS" "${lines%$'\n'}"
}

find_moved_sites() { # sets MOVED_SITES to FIRST=SECOND for each line
    local line
    MOVED_SITES=''
    read_file "$SITE_PORTS"
    while IFS= read -r line; do
        if [[ $line == "$PORT_VARIABLE"* ]]; then MOVED_SITES+=" ${line#"$PORT_VARIABLE"}"; fi
    done <<<"$FILE_TEXT"
}

forget_site_ports() {
    local site
    find_moved_sites
    for site in $MOVED_SITES; do record_site_port "${site%=*}" "${site%=*}"; done
}
