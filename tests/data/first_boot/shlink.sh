#!/bin/bash
# Builds a stand-in for Shlink's image, with the same user and variables. It serves the answers of both databases.
set -euo pipefail
cd "$(mktemp -d)"
cat >docker-entrypoint.sh <<'END'
set -e
cd /tmp
mkdir -p rest
PGPASSWORD=$(cat "$DB_PASSWORD_FILE") psql -qAt -h "$DB_HOST" -U "$DB_USER" shlink \
    -c 'CREATE TABLE IF NOT EXISTS links (url text); SELECT user' >index.html
redis-cli --insecure -u "rediss:${REDIS_SERVERS#tls:}" ping >>index.html
touch rest/health
exec python3 -m http.server 8080
END
id=$(docker create --user 1001 lab/servers:1 true)
docker cp docker-entrypoint.sh "$id:/"
docker commit "$id" lab/shlink:1
docker rm "$id"
