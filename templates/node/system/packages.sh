# --- the package managers --------------------------------------------------------------------------------------------
# Owns the questions to apt, dnf and rpm, and their calls.

. install/apt.sh

APT=(apt_get -q)

# The newest package version that is the engine of the topology: for 20.10, 20.10.24+dfsg1-1 or 5:20.10.24~3-0~debian.
apt_version() { # PACKAGE
    apt-cache madison "$1" 2>/dev/null | cut -d'|' -f2 | tr -d ' ' | grep -E "^([0-9]+:)?${ENGINE//./\\.}([^0-9]|\$)" | head -n1
}

package_for() { if command -v apt-get >/dev/null 2>&1; then echo "$1"; else echo "$2"; fi; } # NAME with apt, NAME with dnf

download() { # URL FILE
    if command -v curl >/dev/null 2>&1; then curl -fsSL -o "$2" "$1"; else wget -qO "$2" "$1"; fi
}

has_package() { # NAME, which another package can provide; DEBIAN_PACKAGES
    # Not every system has a package of these.
    if [[ $1 == lego || $1 == restic ]] && command -v "$1" >/dev/null 2>&1; then return; fi
    if [ -n "$2" ]; then [[ $2 == *" $1 "* ]]; else rpm -q --whatprovides "$1" >/dev/null 2>&1; fi
}

# Succeeds if a configuration file is as its package brought it. Sources: dpkg-query(1), ucf(1), rpm(8) `--dump`.
is_package_default() { # TARGET
    local sum
    sum=$(md5sum <"$ROOT$1" 2>/dev/null | cut -d' ' -f1)
    dpkg-query --admindir="$ROOT/var/lib/dpkg" -W -f '${Conffiles}\n' 2>/dev/null | grep -qxF " $1 $sum" ||
        grep -qsxF "$sum  $1" "$ROOT/var/lib/ucf/hashfile" ||
        rpm --root "${ROOT:-/}" -qcf --dump "$1" 2>/dev/null | grep -F "$1 " | grep -qF " $(digest "$ROOT$1") "
}

lacks_kernel_modules() { [ -n "$KERNEL_MODULES" ] && ! modprobe -nq xt_addrtype; }

lacks_nvme_tool() { [ -e "$HERE/disk.sh" ] && [ -e /dev/nvme0 ] && ! command -v nvme >/dev/null 2>&1; }
