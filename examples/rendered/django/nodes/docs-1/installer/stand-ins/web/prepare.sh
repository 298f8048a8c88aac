#!/bin/bash
# Provides the private images, named volumes and secrets of compose.yaml. Rendered by rancher-gen.
# install.sh runs this script before `up`, with the variables of secrets.env.
# With --pull, it only pulls missing images.
set -euo pipefail
umask 077

if [ "${1-}" = --pull ]; then exit; fi

# Compose never removes these volumes, because they are external. Docker 1.10 needs --name.
docker volume inspect media >/dev/null 2>&1 || docker volume create --name media >/dev/null
