#!/bin/bash
# The entrypoint of the test image `mongodb`. It behaves as that of the official image in these respects, and has none of its options:
# the server listens on all addresses, and if it starts as root, it gets its directories and continues as mongodb.
set -euo pipefail
[ "$1" = mongod ] || exec "$@"
[ "$(id -u)" = 0 ] || exec "$@" --bind_ip_all

chown --recursive mongodb /data/db /data/configdb
exec setpriv --reuid mongodb --regid mongodb --init-groups "$@" --bind_ip_all
