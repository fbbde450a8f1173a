#!/bin/bash
# The entrypoint of the test image `notes`, a program that the catalog does not know. It keeps its SQLite database open, so
# the newest rows are only in the write-ahead log, and it listens on a port when the database exists.
set -euo pipefail
trap 'exit 0' TERM
cd /var/lib/notes
exec 3> >(exec sqlite3 notes.db)
echo 'pragma journal_mode = wal; create table if not exists ledger (mark text, id int);' >&3
echo '.shell busybox httpd -p 8080 -h /run' >&3
sleep infinity &
wait $!
