#!/bin/bash
# The entrypoint of the test image `clickhouse`. If it starts as root, it gives the data directory to clickhouse and continues
# as that user, as that of the official image does.
set -euo pipefail
set -- clickhouse-server --config-file=/etc/clickhouse-server/config.xml "$@"
[ "$(id -u)" = 0 ] || exec "$@"

chown --recursive clickhouse:clickhouse /var/lib/clickhouse
exec setpriv --reuid clickhouse --regid clickhouse --init-groups "$@"
