# --- the answers of the sites, for install.sh --visit ----------------------------------------------------------------
# Owns the requests that `rancher-gen status` and `deploy` send through this node's proxy.

# Prints the status, `none` if there is no answer, `unchecked`, or `elsewhere` for the address of another proxy. Other checks judge the certificate.
request_site() { # ADDRESS PORT http|https HOST PATH
    local request addresses status=''
    printf -v request 'GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: rancher-gen\r\nAccept: */*\r\nConnection: close\r\n\r\n' "$5" "$4"
    if [ "$1" != 127.0.0.1 ] && addresses=$(hostname -I) && [[ " $addresses " != *" $1 "* ]]; then
        status=elsewhere
    elif [ "$3" = http ]; then
        # shellcheck disable=SC2016 # the inner shell expands them
        read -r _ status _ < <(timeout 10 bash -c 'exec 3<>"/dev/tcp/$1/$2" && env printf %s "$3" >&3 && head -n1 <&3' - "$1" "$2" "$request")
    elif command -v openssl >/dev/null; then
        read -r _ status _ < <(printf %s "$request" | SSL_CERT_FILE=/dev/null timeout 10 openssl s_client -quiet -connect "$1:$2" -servername "$4")
    else
        status=unchecked
    fi
    status=${status%$'\r'}
    echo "${status:-none}"
}

# All requests run at once, so that sites that hang share one time limit.
request_sites() { # REQUESTS
    local address port scheme host path number=0
    while read -r address port scheme host path; do
        echo "$number $(request_site "$address" "$port" "$scheme" "$host" "$path")" &
        number=$((number + 1))
    done <<<"$1"
}

visit_sites() { # REQUESTS
    local status
    if ! live; then die "--visit is for the running host, without --root"; fi
    while read -r _ status; do
        say "$status"
        report_text site-statuses "$status"
    done < <(request_sites "$1" 2>/dev/null 4>&- 5>&- | sort -n)
}
