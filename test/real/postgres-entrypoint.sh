#!/bin/bash
# The entrypoint of the test image `postgres`. It behaves as that of the official image in these respects, and has none of its options:
# it starts as root and continues as postgres, it initializes an empty PGDATA only with a POSTGRES_PASSWORD, and it then asks
# all clients but local ones for that password.
set -euo pipefail
[ "$1" = postgres ] || exec "$@"

if [ "$(id -u)" = 0 ]; then
  install --directory --mode 700 "$PGDATA"
  chown --recursive postgres "$PGDATA" /var/run/postgresql
  HOME=/var/lib/postgresql exec setpriv --reuid postgres --regid postgres --init-groups "$0" "$@"
fi

if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --username postgres --pwfile <(echo "${POSTGRES_PASSWORD:?a new database needs a password}")
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  # The official image runs its initialization scripts on such a server, which a probe must not take for the real one.
  pg_ctl start --options "-c listen_addresses=''"
  pg_ctl stop
fi
exec "$@"
