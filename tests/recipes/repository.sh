# shellcheck shell=bash
. "$TOP/tests/recipes/common.sh"

# Makes $OUT a repository for `Cluster::offer`. The machines install packages faster without compression.
offer_packages() { # PACKAGE...
    local name
    apt-get -qq update
    apt-get -qq -o APT::Sandbox::User=root download "$@"
    for name; do
        dpkg-deb -R "$name"_*.deb "$name.unpacked"
        dpkg-deb -Znone -b "$name.unpacked" "$OUT/$name.deb" >/dev/null
        dpkg-deb -f "$OUT/$name.deb"
        printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$name.deb" "$(stat -c %s "$OUT/$name.deb")" "$(sha256sum <"$OUT/$name.deb" | cut -d' ' -f1)"
    done >"$OUT/Packages"
}
