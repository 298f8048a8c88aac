#!/bin/bash
# Runs the rendered node.sh against PostgreSQL, MariaDB and the stand-in for AWS. The folder has the applied state.json.
# It runs as process 1 of its own namespaces, so it has no network, and its servers end with it.
#
#   users.sh AWS.PY POSTGRES_HOST MARIADB_HOST
set -euo pipefail
[ $$ = 1 ]
trap 'echo "failed at line $LINENO"; tail -n 20 ./*.log' ERR
PG=$2 MY=$3 AWS=10.50.1.70 BIN=/usr/lib/postgresql/15/bin
ADMIN='a$ "b" \c#' CHOSEN="it's \\n \"new\" \$x; \`ü\` \\"
export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=eu-west-1
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null LC_ALL=C.UTF-8

mount -t tmpfs none /run
mount -t tmpfs none /var/lib
mkdir bin /var/lib/{rancher-gen,pg,my} /run/postgresql
echo "127.0.0.1 localhost $PG $MY blog.vpc.internal" >hosts
mount --bind hosts /etc/hosts
ip link set lo up
for last in 70 11 21; do ip address add "10.50.1.$last/32" dev lo; done
client_is() { ip route replace local $AWS dev lo src "$1" table local; }

wrap() { printf '#!/bin/sh\necho %s "$*" >>%s/commands\nexec %s "$@"\n' "$1" "$PWD" "$2" | install /dev/stdin "bin/$1"; }
# The real CLI starts slowly. It serves the first call of each kind and all that fail, and a stub repeats the others.
install /dev/stdin cli <<END
#!/bin/sh
if ! mkdir "$PWD/seen-\$4" 2>/dev/null && python3 -IS "${1%/*}/cli_stub.py" "\$@" 2>/dev/null; then exit; fi
exec $(command -v aws) "\$@"
END
wrap aws "$PWD/cli --endpoint-url http://$AWS:4566"
wrap psql $BIN/psql
wrap mariadb /usr/bin/mariadb
wrap systemctl true
PATH=$PWD/bin:$PATH
printf %s "$ADMIN" | tee store.password >blog.password
python3 "$1" $AWS . >aws.log 2>&1 &

CA=/var/lib/rancher-gen/rds-ca.pem KEY=/var/lib/key
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$PG" -addext "subjectAltName=DNS:$PG,DNS:$MY" \
    -keyout $KEY -out $CA 2>/dev/null
chown postgres $KEY /var/lib/pg /run/postgresql
as_postgres() { (cd / && setpriv --reuid postgres --regid postgres --clear-groups "$@"); }
as_postgres $BIN/initdb -N -U rdsadmin /var/lib/pg >setup.log 2>&1
printf '%s\n' 'local all all trust' 'hostssl all all all scram-sha-256' >/var/lib/pg/pg_hba.conf
mariadb-install-db --no-defaults --datadir=/var/lib/my --skip-test-db --skip-name-resolve >>setup.log 2>&1
pg_root() { $BIN/psql -XqAt -v ON_ERROR_STOP=1 -U rdsadmin -d postgres "$@"; }
my_root() { /usr/bin/mariadb --no-defaults -N -S /run/my.sock "$@"; }

# The administrators have the rights that RDS gives them.
start_servers() {
    mariadbd --no-defaults --user=root --datadir=/var/lib/my --socket=/run/my.sock --skip-name-resolve \
        --ssl-cert=$CA --ssl-key=$KEY --require-secure-transport >mariadb.log 2>&1 &
    as_postgres $BIN/pg_ctl -D /var/lib/pg -o "-c ssl=on -c ssl_cert_file=$CA -c ssl_key_file=$KEY -c log_statement=all" start >postgres.log 2>&1
    pg_root -c "CREATE ROLE postgres LOGIN CREATEDB CREATEROLE PASSWORD '$ADMIN'"
    until my_root -e 'DO 1' 2>/dev/null; do sleep 0.2; done
    my_root -e "CREATE DATABASE myxblog; GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, RELOAD, PROCESS, REFERENCES, INDEX, ALTER,
        SHOW DATABASES, CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, CREATE USER,
        EVENT, TRIGGER ON *.* TO admin IDENTIFIED BY '${ADMIN//\\/\\\\}' WITH GRANT OPTION"
}

# Each node has its own /run. Its installer only records the secrets that it gets.
node() { # NUMBER STEP...
    local installer
    mkdir -p "run-$1"
    if [ ! -d "node-$1" ]; then
        base64 -d "10.50.1.$1.sh.gz" | gunzip | bash -s "node-$1"
        for installer in "node-$1"/nodes/*/install.sh; do printf '#!/bin/sh\ncp "%s" %s\n' "\$2" "$PWD/$1.env" >"$installer"; done
    fi
    unshare --mount sh -c "mount --bind run-$1 /run && exec node-$1/terraform/node.sh ${*:2}" 2>&1 | tee -a nodes.log
}
fails_with() { # TEXT COMMAND...
    local output
    if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then echo "expected a failure with $1: $output" && return 1; fi
}
value() { sed -n "s/^$2=//p" "$1.env"; }
pg_app() { PGPASSWORD=$1 $BIN/psql -XqAt "host=$(value 13 HOST_OF_STORE) user=Shop-1 dbname=order sslmode=verify-full sslrootcert=$CA" -c "$2"; }
my_app() { MYSQL_PWD=$1 /usr/bin/mariadb --no-defaults --ssl -N -h "$MY" -u my_blog my_blog -e "$2"; }
has_data() { [ "$(pg_app "$1" 'SELECT n FROM t')$(my_app "$1" 'SELECT n FROM t')" = 77 ]; }
set_password() { printf 'DB_PASSWORD=%q\n' "$1" >run-11/rancher-gen-update.env; }

echo 'A node waits for the apply.'
client_is 10.50.1.11
cp state.json applied.json
sed -i 's|nodes/databases/|later/|g' state.json
fails_with 'the database store is not ready' node 11 first-boot
cp applied.json state.json

echo 'Three nodes boot at once, and agree on one password.'
start_servers
booting=()
for one in 11 12 13; do
    node $one first-boot &
    booting+=($!)
done
for one in "${booting[@]}"; do wait "$one"; done
cmp 11.env 12.env
cmp 11.env 13.env
generated=$(value 11 DB_PASSWORD)
[ ${#generated} = 32 ]
for app in pg_app my_app; do $app "$generated" 'CREATE TABLE t (n int); INSERT INTO t VALUES (7)'; done
fails_with denied pg_app "$generated" 'CREATE DATABASE other'
fails_with denied my_app "$generated" 'USE myxblog'

echo 'An update without a change does not need the administrator.'
before=$(grep -c get-secret-value commands)
set_password "$generated"
node 11 install --open
[ "$(grep -c get-secret-value commands)" = "$before" ]

echo 'Neither a generated password nor a first boot locks clients out.'
set_password Generated-again
fails_with 'Shop-1 exists in store' node 11 install --open
printf %s "$CHOSEN" >chosen
overwrite() { aws ssm put-parameter --overwrite --name /rancher-gen/shop/DB_PASSWORD --value file://chosen; }
fails_with AccessDenied overwrite
client_is $AWS
overwrite
client_is 10.50.1.11
fails_with 'deploy again' node 12 first-boot
has_data "$generated"

echo 'An update sets a chosen password.'
cp 12.env run-11/rancher-gen-update.env
node 11 install --open
has_data "$CHOSEN"

echo 'A node without users gets its endpoint, and no secret of an administrator.'
client_is 10.50.1.21
node 21 first-boot
[[ $(cat 21.env) == HOST_OF_SESSIONS=primary_endpoint_address-* ]]
fails_with AccessDenied aws secretsmanager get-secret-value --secret-id "$(cut -d' ' -f3 node-11/terraform/database-store)"

echo 'A wrong certificate, another owner and a stopped server are reported.'
client_is 10.50.1.11
sed -i "s/$MY/blog.vpc.internal/" node-11/terraform/database-blog
fails_with 'TLS/SSL error' node 11 install --open
pg_root -c 'ALTER DATABASE "order" OWNER TO rdsadmin; GRANT CONNECT ON DATABASE "order" TO PUBLIC'
fails_with 'belongs to rdsadmin' node 11 install --open
as_postgres $BIN/pg_ctl -D /var/lib/pg stop
fails_with 'Connection refused' node 11 install --open

echo 'No command line or log has a password.'
fails_with '' grep -F -e "$generated" -e '"new"' -e '"b"' commands nodes.log
fails_with '' grep -F -e "$generated" -e '"new"' postgres.log
