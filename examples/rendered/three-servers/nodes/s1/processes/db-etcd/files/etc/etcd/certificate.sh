#!/bin/bash
# Issues the certificate with which etcd or Patroni proves that it is a member. Rendered by rancher-gen.
#
#   certificate.sh USER ADDRESS
#
# The units run it before each start. All members have the key of the authority, which `rancher-gen deploy` copies between them.
# Each one derives the authority's certificate from that key, and these copies verify the same signatures.
set -euo pipefail

KEY=/var/lib/rancher-gen/member-key
user=$1 address=$2 folder=/run/rancher-gen-members/$1

if [ ! -s "$KEY" ]; then
    echo "certificate.sh: $KEY is missing. To copy it from another member, run: rancher-gen deploy" >&2
    exit 1
fi
install -d -m 755 "${folder%/*}" "$folder"
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

touch index
cat >openssl.cnf <<END
[ca]
default_ca = members
[members]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
# No wrong clock and no forgotten renewal stops the database. RFC 5280, 4.1.2.5 defines this end as "no expiry".
default_startdate = 700101000000Z
default_enddate = 99991231235959Z
[names]
commonName = supplied
[authority]
basicConstraints = critical, CA:true
keyUsage = critical, keyCertSign
[member]
keyUsage = critical, digitalSignature
extendedKeyUsage = serverAuth, clientAuth
subjectAltName = IP:$address, IP:127.0.0.1, DNS:localhost
END

sign() { # NAME KEY OPTIONS
    openssl req -new -key "$2" -subj "/CN=$1" -out request
    openssl ca -batch -notext -config openssl.cnf -keyfile "$KEY" -in request "${@:3}" 2>messages || { cat messages >&2 && exit 1; }
}

sign 'rancher-gen members' "$KEY" -selfsign -extensions authority >ca.crt
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out member.key
sign "$user" member.key -cert ca.crt -extensions member >member.crt

# PostgreSQL can outlive its Patroni. With one file, it never reads the key of another certificate.
cat member.crt member.key >member.pem
chown "$user:" member.pem
chmod 600 member.pem
chmod 644 ca.crt
mv -f ca.crt member.pem "$folder"
