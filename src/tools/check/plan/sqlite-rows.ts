// Compares the rows of SQLite tables. Applications change some tables when they start, so a change
// is reported only if it looks like data loss.
import type { MemberFiles, SqliteState, TableRows } from './history.ts';

/** Tables whose rows expire or are consumed. */
const TRANSIENT_TABLE =
  /(^|[^a-z])(session|lock|cache|queue|job|task|token|te?mp|log|lease|event|heartbeat|nonce)s?($|[^a-z])/;
/**
 * Up to this many changed rows are tolerated, because an application may rewrite a few rows at each
 * start, such as a counter and a process ID.
 */
const REWRITTEN_ROWS_MAX = 2;

const isTransient = (table: string) =>
  TRANSIENT_TABLE.test(table.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase());

const isSame = (left: TableRows, right: TableRows | undefined) =>
  left.count === right?.count && left.digests.join() === right.digests.join();

/** Leaves out the rows of the tables that have changed since an `earlier` listing. */
export function withUnchangedTablesOnly(
  now: MemberFiles,
  earlier: readonly MemberFiles[],
): MemberFiles {
  const databases = earlier.find(({ member }) => member === now.member)?.sqlite ?? [];
  const sqlite = now.sqlite.map((database) => {
    const { rows: old = {} } = databases.find(({ path }) => path === database.path) ?? {};
    const still = Object.entries(database.rows ?? {}).filter(
      ([table, rows]) => Object.hasOwn(old, table) && isSame(rows, old[table]),
    );
    return { ...database, rows: Object.fromEntries(still) };
  });
  return { ...now, sqlite };
}

export interface TableChange {
  readonly table: string;
  readonly count: number;
  /** How many of its rows are gone, or have other values. */
  readonly gone: number;
  readonly isLoss: boolean;
}

/** One entry for each table that was compared. */
export function tableChanges(old: SqliteState, now: SqliteState): TableChange[] {
  const later = new Map(Object.entries(now.rows ?? {}));
  return Object.entries(old.rows ?? {})
    .filter(([table]) => now.rows && Object.hasOwn(now.tables, table) && !isTransient(table))
    .map(([table, before]) => {
      const after = later.get(table) ?? { count: 0, digests: [] };
      const known = new Set(before.digests);
      const present = new Set(after.digests);
      const differing = before.digests.filter((digest) => !present.has(digest)).length;
      const fewer = before.count - after.count;
      // In a large table only the first rows have digests. After a deletion, later rows move into
      // that range, and must not be taken for new rows.
      const moved = before.count > before.digests.length ? Math.max(fewer, 0) : 0;
      const hasNewRows = after.digests.filter((digest) => !known.has(digest)).length > moved;
      const isMost = differing > REWRITTEN_ROWS_MAX && 2 * differing > before.digests.length;
      const isLoss = isMost || (fewer > 0 && !hasNewRows);
      return { table, count: before.count, gone: Math.max(differing, fewer), isLoss };
    });
}
