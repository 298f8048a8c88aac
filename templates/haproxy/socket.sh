# Source of the commands and their columns: HAProxy Management Guide 2.6, "Unix Socket commands".
# Shares: HAPROXY_SOCKET
HAPROXY_SOCKET=/run/haproxy.sock

# Bash cannot open a Unix socket. Debian and Ubuntu always have Perl, and systems with dnf have Python.
# A command can contain a private key, so it is on no command line.
ask_haproxy() { # COMMAND
    if [ -e /etc/debian_version ] || perl -e 1 2>/dev/null; then
        # Loading the module Socket would take most of the time. On Linux, AF_UNIX and SOCK_STREAM are both 1.
        perl -e '$SIG{ALRM} = sub { exit 124 }; alarm 10; socket(S, 1, 1, 0) && connect(S, pack("S Z108", 1, shift)) or exit 1;
            syswrite(S, join("", <STDIN>)); print while <S>' "$HAPROXY_SOCKET"
    else
        timeout 10 "$(command -v python3 || echo /usr/libexec/platform-python)" -c 'import socket, sys
with socket.socket(socket.AF_UNIX) as s:
    s.connect(sys.argv[1])
    s.sendall(sys.stdin.buffer.read())
    print(s.makefile().read())' "$HAPROXY_SOCKET" 2>/dev/null
    fi <<<"$1"
}
