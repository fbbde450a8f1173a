#!/bin/bash
# The entrypoint of the test image `stock-redis`. As that of the official image, it passes options to the server, and if it
# starts as root, it gives the working directory to redis and continues as that user.
set -euo pipefail
[[ $1 != -* ]] || set -- redis-server "$@"
[ "$1" = redis-server ] && [ "$(id -u)" = 0 ] || exec "$@"

chown --recursive redis .
exec setpriv --reuid redis --regid redis --init-groups "$@"
