#!/bin/bash
# Prepares a node for Systems Manager. Rendered by rancher-gen; setup.tf has the same text as user data.
#
#   setup.sh          install the AWS CLI, the agent of Systems Manager and the programs of the firewall; change nothing else
#   setup.sh BUNDLE   then install the node from its bundle in S3; this is the first boot
set -euo pipefail
export AWS_DEFAULT_REGION=eu-central-1 DEBIAN_FRONTEND=noninteractive HOME=/root
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin:/snap/bin
AGENT=https://s3.eu-central-1.amazonaws.com/amazon-ssm-eu-central-1/latest
work=$(mktemp -d /var/tmp/rancher-gen.XXXXXX)
trap 'rm -rf "$work"' EXIT

has() { command -v "$1" >/dev/null 2>&1; }

# Asks nothing, and waits up to five minutes for another apt, such as the system's daily update.
# DPkg::Lock::Timeout covers neither the lock of the package lists nor that of the downloads. dnf and yum wait by themselves.
apt_get() { # ARGUMENTS
    local errors status end=$((SECONDS + 300))
    while :; do
        status=0
        { errors=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 "$@" 2>&1 >&3 3>&-) || status=$?; } 3>&1
        if [ "$status" = 0 ] || [[ $errors != *'Could not get lock'* ]] || [ "$SECONDS" -ge "$end" ]; then break; fi
        sleep 2
    done
    if [ -n "$errors" ]; then printf '%s\n' "$errors" >&2; fi
    return "$status"
}

# The standard input can be this script.
install_package() { # NAME or FILE
    if has apt-get; then
        apt_get -qq update
        apt_get -qq install "$1"
    else
        yum -q -y install "$1"
    fi </dev/null
}

need() { has "$1" || install_package "$1"; }

download() { # URL FILE
    need curl
    curl -fsSL --connect-timeout 20 -o "$2" "$1" && return
    echo "cannot download $1: the node needs HTTPS to the internet" >&2
    exit 1
}

# The public key of the AWS CLI Team: FB5D B77F D5C1 18B8 0511 ADA8 A631 0ACC 4672 475C.
CLI_KEY='
mQINBF2Cr7UBEADJZHcgusOJl7ENSyumXh85z0TRV0xJorM2B/JL0kHOyigQluUG
ZMLhENaG0bYatdrKP+3H91lvK050pXwnO/R7fB/FSTouki4ciIx5OuLlnJZIxSzx
PqGl0mkxImLNbGWoi6Lto0LYxqHN2iQtzlwTVmq9733zd3XfcXrZ3+LblHAgEt5G
TfNxEKJ8soPLyWmwDH6HWCnjZ/aIQRBTIQ05uVeEoYxSh6wOai7ss/KveoSNBbYz
gbdzoqI2Y8cgH2nbfgp3DSasaLZEdCSsIsK1u05CinE7k2qZ7KgKAUIcT/cR/grk
C6VwsnDU0OUCideXcQ8WeHutqvgZH1JgKDbznoIzeQHJD238GEu+eKhRHcz8/jeG
94zkcgJOz3KbZGYMiTh277Fvj9zzvZsbMBCedV1BTg3TqgvdX4bdkhf5cH+7NtWO
lrFj6UwAsGukBTAOxC0l/dnSmZhJ7Z1KmEWilro/gOrjtOxqRQutlIqG22TaqoPG
fYVN+en3Zwbt97kcgZDwqbuykNt64oZWc4XKCa3mprEGC3IbJTBFqglXmZ7l9ywG
EEUJYOlb2XrSuPWml39beWdKM8kzr1OjnlOm6+lpTRCBfo0wa9F8YZRhHPAkwKkX
XDeOGpWRj4ohOx0d2GWkyV5xyN14p2tQOCdOODmz80yUTgRpPVQUtOEhXQARAQAB
tCFBV1MgQ0xJIFRlYW0gPGF3cy1jbGlAYW1hem9uLmNvbT6JAlQEEwEIAD4CGwMF
CwkIBwIGFQoJCAsCBBYCAwECHgECF4AWIQT7Xbd/1cEYuAURraimMQrMRnJHXAUC
aGveYQUJDMpiLAAKCRCmMQrMRnJHXKBYD/9Ab0qQdGiO5hObchG8xh8Rpb4Mjyf6
0JrVo6m8GNjNj6BHkSc8fuTQJ/FaEhaQxj3pjZ3GXPrXjIIVChmICLlFuRXYzrXc
Pw0lniybypsZEVai5kO0tCNBCCFuMN9RsmmRG8mf7lC4FSTbUDmxG/QlYK+0IV/l
uJkzxWa+rySkdpm0JdqumjegNRgObdXHAQDWlubWQHWyZyIQ2B4U7AxqSpcdJp6I
S4Zds4wVLd1WE5pquYQ8vS2cNlDm4QNg8wTj58e3lKN47hXHMIb6CHxRnb947oJa
pg189LLPR5koh+EorNkA1wu5mAJtJvy5YMsppy2y/kIjp3lyY6AmPT1posgGk70Z
CmToEZ5rbd7ARExtlh76A0cabMDFlEHDIK8RNUOSRr7L64+KxOUegKBfQHb9dADY
qqiKqpCbKgvtWlds909Ms74JBgr2KwZCSY1HaOxnIr4CY43QRqAq5YHOay/mU+6w
hhmdF18vpyK0vfkvvGresWtSXbag7Hkt3XjaEw76BzxQH21EBDqU8WJVjHgU6ru+
DJTs+SxgJbaT3hb/vyjlw0lK+hFfhWKRwgOXH8vqducF95NRSUxtS4fpqxWVaw3Q
V2OWSjbne99A5EPEySzryFTKbMGwaTlAwMCwYevt4YT6eb7NmFhTx0Fis4TalUs+
j+c7Kg92pDx2uQ==
'

# AWS extends the key's expiry date from time to time, and gpgv ignores that date.
check_signature() { # FILE, with its signature in FILE.sig
    base64 -d <<<"$CLI_KEY" >"$1.gpg"
    gpgv --keyring "$1.gpg" "$1.sig" "$1" && return
    echo "the AWS CLI does not have the signature of AWS, so it was not installed. If AWS has a new key, update rancher-gen" >&2
    exit 1
}

# Ubuntu has the agent as a snap. An agent that cannot reach AWS at its start sleeps for up to an hour, unless it restarts.
agent=$(systemctl list-unit-files | grep -o '^[^ ]*amazon-ssm-agent\.service' | sed -n 1p) || true
if [ -z "$agent" ]; then
    case $(uname -m) in aarch64) processor=arm64 ;; *) processor=amd64 ;; esac
    if has apt-get; then system=debian file=amazon-ssm-agent.deb; else system=linux file=amazon-ssm-agent.rpm; fi
    download "$AGENT/${system}_$processor/$file" "$work/$file"
    install_package "$work/$file"
    agent=amazon-ssm-agent.service
fi
systemctl -q enable "$agent"
systemctl start "$agent"

if ! has aws; then
    need unzip
    has gpgv || if has apt-get; then install_package gpgv; else install_package gnupg2; fi
    for ending in zip zip.sig; do download "https://awscli.amazonaws.com/awscli-exe-linux-$(uname -m).$ending" "$work/aws.$ending"; done
    check_signature "$work/aws.zip"
    unzip -q "$work/aws.zip" -d "$work"
    "$work/aws/install" --update
fi
need iptables
need ipset

if [ "$#" = 0 ]; then
    systemctl restart "$agent"
    echo "This node is ready for deployments."
    exit
fi
state=/var/lib/rancher-gen
# Once containers are installed, only a deployment brings another version: it does not change all nodes at once.
if [ ! -e $state/node ] || [ ! -e $state/first-boot ]; then
    if ! aws s3 cp --only-show-errors "$1" - | gunzip >"$work/bundle.sh"; then
        echo "cannot read $1. Terraform uploads it if the rendered folder \`nodes\` is beside its own folder" >&2
        exit 1
    fi
    # The role and the network work now.
    if [ ! -e $state/first-boot ]; then systemctl restart "$agent"; fi
    bash "$work/bundle.sh" $state/first-boot
fi
$state/first-boot/terraform/node.sh first-boot
