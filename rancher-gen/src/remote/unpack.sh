# shellcheck shell=bash
# A minimal system of the Red Hat family lacks tar until the installer adds it, but has the Python of dnf.
unpack() { # FOLDER
    local python
    if command -v tar >/dev/null && command -v gzip >/dev/null; then
        tar -C "$1" -mxzf -
    elif python=$(command -v python3 || command -v /usr/libexec/platform-python); then
        "$python" -I -W ignore -c 'import sys, tarfile, time
archive = tarfile.open(fileobj=sys.stdin.buffer, mode="r|gz")
for member in archive:
    member.mtime = time.time()
    archive.extract(member, sys.argv[1])' "$1"
    else
        echo "it has neither tar with gzip nor Python. Install the packages tar and gzip there" >&2 && false
    fi
}
