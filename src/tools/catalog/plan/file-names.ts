// The names by which the files of a database are recognized, whatever image has written them.

/**
 * PostgreSQL, MySQL and MongoDB write these files once, when they initialize their data. It is a
 * pattern that awk reads too.
 */
export const INITIALIZATION_FILE_PATTERN = String.raw`PG_VERSION|auto\.cnf|WiredTiger`;

/** Matches the paths of the write-ahead logs of etcd, PostgreSQL and MySQL. */
export const WRITE_AHEAD_LOG = /\.wal$|\/([\dA-F]{24}|ib_logfile\d+|#ib_redo\d+)$/;

/** Matches the paths of files that only a database writes. */
export const DATABASE_FILE = new RegExp(
  String.raw`/(${INITIALIZATION_FILE_PATTERN}|pg_control|ibdata1|aria_log_control|WiredTiger[^/]+|meta\.properties|MANIFEST-\d+|segments_\w+|[^/]+\.(rdb|aof|wal|sst|ibd|wt))$`,
);
