#!/bin/bash
# Makes the test machine 10.50.1.80 stand in for RDS and ElastiCache. Both servers accept only TLS, with /srv/tls.crt.
set -euo pipefail
cd /srv
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:10.50.1.80 \
    -keyout tls.key -out tls.crt
chown postgres . tls.key
systemd-run redis-server --protected-mode no --port 0 --tls-port 6379 --tls-auth-clients no \
    --tls-cert-file /srv/tls.crt --tls-key-file /srv/tls.key

bin=/usr/lib/postgresql/15/bin
runuser -u postgres -- $bin/initdb -N -U rdsadmin data
printf '%s\n' 'local all all trust' 'hostssl all all all scram-sha-256' >data/pg_hba.conf
systemd-run --uid postgres --service-type notify \
    $bin/postgres -D /srv/data -h 10.50.1.80 -c ssl=on -c ssl_cert_file=/srv/tls.crt -c ssl_key_file=/srv/tls.key
# The administrator has the rights that RDS gives it.
psql -U rdsadmin postgres -c "CREATE ROLE postgres LOGIN CREATEDB CREATEROLE PASSWORD 'managed'"
