# --- active members --------------------------------------------------------------------------------------------------
# Owns the question which member of a service is the active one, and which targets HAProxy has.

# Prints the status of an HTTP request. A server with TLS can demand a client certificate, so it gets its own if it has one.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
http_status() { # NAME PORT PATH [HOST]
    local status='' client=() request="GET $3 HTTP/1.0"$'\r\n'"Host: ${4:-$ADDRESSES}"$'\r\n\r\n'
    read -r _ status _ < <(timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/$2" && env printf %s "$3" >&3 && head -n1 <&3' - "$ADDRESSES" "$2" "$request" 2>/dev/null)
    if [[ $status != [2-5][0-9][0-9]* || $status == 400* ]]; then
        if [ -e "$CERTIFICATES/$1/tls.key" ]; then client=(-cert "$CERTIFICATES/$1/tls.crt" -key "$CERTIFICATES/$1/tls.key"); fi
        read -r _ status _ < <(printf %s "$request" | SSL_CERT_FILE=/dev/null timeout 3 openssl s_client -quiet -connect "$ADDRESSES:$2" ${client[@]+"${client[@]}"} 2>/dev/null)
    fi
    echo "${status%$'\r'}"
}

# Reports the containers and processes that are the active member of their service. A row of ACTIVE has the name, and then
# a virtual address, a port, a port with a path and perhaps a host, or `command` and a command for the shell.
# shellcheck disable=SC2016 # the inner bash expands the text in single quotes
report_active() {
    local row name place path host
    for row in ${ACTIVE[@]+"${ACTIVE[@]}"}; do
        read -r name place path <<<"$row"
        if [[ $place == *.* ]]; then
            [ -n "$(ip -o address show to "$place/32")" ]
        elif [ "$place" = command ]; then
            if is_process "$name"; then timeout 10 sh -c "$path"; else ! docker_is_stopped && run_in_container 10 "$name" sh -c "$path"; fi </dev/null >/dev/null 2>&1
        elif [ -z "$path" ]; then
            timeout 3 bash -c ': 3<>"/dev/tcp/$1/$2"' - "$ADDRESSES" "$place" 2>/dev/null
        else
            read -r path host <<<"$path"
            [ "$(http_status "$name" "$place" "$path" "$host")" = 200 ]
        fi && report_text active "$name"
    done
}

report_targets() {
    local address
    if [ ! -S "$HAPROXY_SOCKET" ]; then return; fi
    for address in $(haproxy_targets | cut -d' ' -f2 | sort -u); do
        report_text targets "$address"
        if is_drained "$address"; then report_text drained "$address"; fi
    done
}
