# shellcheck shell=bash
# Builds a Debian system from which the machines of the tests boot: $OUT/root, with systemd and ssh, and $OUT/key for its root user.
. "$TOP/tests/recipes/common.sh"
ROOT=$OUT/root

# The machines have no internet, so install.sh gets the packages in AVAILABLE from a repository on their disk.
build_system() { # SUITE "INSTALLED..." "AVAILABLE..."
    local file unit
    # PostgreSQL creates no cluster of its own, and mmdebstrap starts no service.
    # shellcheck disable=SC2016 # mmdebstrap's shell expands it
    AVAILABLE=$3 mmdebstrap --quiet --variant=minbase \
        --include="systemd systemd-sysv dbus openssh-server iproute2 iptables ipset procps python3 ca-certificates $2" \
        --dpkgopt=force-unsafe-io --dpkgopt=path-exclude=/usr/share/{doc,man,locale,info}/'*' \
        --setup-hook='mkdir -p "$1/etc/postgresql-common" && echo "create_main_cluster = false" >"$1/etc/postgresql-common/createcluster.conf"' \
        --customize-hook='mkdir -p "$1/var/packages/partial" &&
            APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq -o "Dir::Cache::archives=$1/var/packages" install --download-only $AVAILABLE' \
        "$1" "$ROOT" "deb $(debian_mirror) $1 main"
    # Many machines install a package, so it is decompressed once, here.
    for file in "$ROOT"/var/packages/*.deb; do
        dpkg-deb -R "$file" package && rm "$file"
        dpkg-deb -Znone -b package "$ROOT/var/packages/$(sed -n 's/^Package: //p' package/DEBIAN/control).deb" >/dev/null
        rm -r package
    done
    for file in "$ROOT"/var/packages/*.deb; do
        dpkg-deb -f "$file"
        printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "${file##*/}" "$(stat -c %s "$file")" "$(sha256sum <"$file" | cut -d' ' -f1)"
    done >"$ROOT/var/packages/Packages"
    echo 'deb [trusted=yes] file:/var/packages ./' >"$ROOT/etc/apt/sources.list"
    # These units change settings of the whole machine, or wait for hardware.
    for unit in systemd-{sysctl,modules-load,udevd,udev-trigger,networkd-wait-online,timesyncd,logind,binfmt}.service \
        apt-daily.timer apt-daily-upgrade.timer proc-sys-fs-binfmt_misc.automount sys-kernel-{debug,tracing}.mount \
        dev-{hugepages,mqueue}.mount getty.target; do
        mask "$unit"
    done
    # They look for disks, consoles and init scripts at each `systemctl daemon-reload`.
    rm "$ROOT"/lib/systemd/system-generators/systemd-*
    # Docker and other Go programs have a small heap, so by default they spend much of their time collecting garbage.
    echo GOGC=400 >>"$ROOT/etc/environment"
    printf '[Manager]\nDefaultEnvironment=GOGC=400\n' | install -D -m 644 /dev/stdin "$ROOT/etc/systemd/system.conf.d/go.conf"
    ssh-keygen -q -t ed25519 -N '' -f "$OUT/key"
    install -D -m 600 "$OUT/key.pub" "$ROOT/root/.ssh/authorized_keys"
    mkdir "$OUT/docker"
}

mask() { ln -sf /dev/null "$ROOT/etc/systemd/system/$1"; }
