#!/bin/sh
# Starts the program in this folder. Rendered by rancher-gen.
exec /usr/bin/python3 -BEs "${0%/*}" "$@"
