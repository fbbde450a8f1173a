#!/bin/bash
# The entrypoint of the test image `stock-mariadb`. It behaves as that of the official image in these respects, and has none of its options:
# it starts as root and continues as mysql, and it initializes an empty data directory only with a MARIADB_ROOT_PASSWORD.
set -euo pipefail
[ "$1" = mariadbd ] || exec "$@"

if [ "$(id -u)" = 0 ]; then
  chown --recursive mysql /var/lib/mysql /run/mysqld
  exec setpriv --reuid mysql --regid mysql --init-groups "$0" "$@"
fi

if [ ! -d /var/lib/mysql/mysql ]; then
  password=${MARIADB_ROOT_PASSWORD:?a new database needs a password}
  mariadb-install-db --skip-test-db --skip-name-resolve
  printf '%s\n' 'FLUSH PRIVILEGES;' "ALTER USER root@localhost IDENTIFIED BY '$password';" | mariadbd --bootstrap
fi
exec "$@"
