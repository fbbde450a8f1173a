// Checks a copy of a SQLite database, and lists its tables with digests of their rows.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Database } from 'node-sqlite3-wasm';
import { errorMessage } from '../../../core/base/errors.ts';

interface SqliteReport {
  readonly error?: string;
  /** Whether each table has rows. */
  readonly tables: Record<string, boolean>;
  /** For each table that has rows: their number, and a digest of each of the first ones. */
  readonly rows?: Record<string, { readonly count: number; readonly digests: string[] }>;
}

/** The maximum number of row digests per table, because they are saved with each history. */
const DIGESTS_MAX = 1000;
/**
 * Matches timestamp columns. They are left out of the digests, because applications update them at
 * every start.
 */
const TIME_COLUMN = /(^|_)(at|on|ts)$|[a-z]At$|[tT]ime|[dD]ate|[mM]odified|[eE]xpir|^(last|next)/;

/** `parts` are the main file and its journals in base64, by suffix. They are put below `folder`. */
export async function sqliteState(
  parts: Readonly<Record<string, string>>,
  folder: string,
): Promise<SqliteReport> {
  const library = await import('node-sqlite3-wasm');
  // The bundle loads it with `require`, which gives no default export.
  const { Database: Sqlite } =
    'Database' in library
      ? library
      : (library as { default: { Database: typeof Database } }).default;
  const directory = mkdtempSync(join(folder, 'sqlite-'));
  const file = join(directory, 'copy');
  let database: Database | undefined;
  try {
    for (const suffix of ['', '-wal', '-journal']) {
      if (parts[suffix] !== undefined) writeFileSync(`${file}${suffix}`, parts[suffix], 'base64');
    }
    database = new Sqlite(file);
    // This SQLite build has no shared memory, so it can read a WAL only in exclusive locking mode.
    database.exec('PRAGMA locking_mode = EXCLUSIVE');
    return reportOf(database);
  } catch (error) {
    return { error: errorMessage(error), tables: {} };
  } finally {
    database?.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

function reportOf(database: Database): SqliteReport {
  const texts = (sql: string) =>
    database
      .all(sql)
      .flatMap((row) => Object.values(row).filter((value) => typeof value === 'string'));
  const [verdict = 'no result'] = texts('PRAGMA integrity_check(1)');
  if (verdict !== 'ok') return { error: verdict, tables: {} };
  // Virtual tables need modules that this build may lack.
  const names = texts(
    "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name NOT LIKE 'sqlite_%'",
  );
  const rows = names.map((name) => [name, rowsOf(database, name)] as const);
  return {
    tables: Object.fromEntries(rows.map(([name, { count }]) => [name, count > 0])),
    rows: Object.fromEntries(rows.filter(([, { count }]) => count > 0)),
  };
}

function rowsOf(database: Database, name: string) {
  const table = `"${name.replaceAll('"', '""')}"`;
  const count = Number(database.get(`SELECT count(*) AS count FROM ${table}`)?.['count']);
  try {
    const rows = database.all(`SELECT * FROM ${table} LIMIT ${DIGESTS_MAX}`);
    return { count, digests: rows.map(digestOf) };
  } catch {
    // A generated column may need a function of the application.
    return { count, digests: [] };
  }
}

function digestOf(row: object): string {
  const hash = createHash('sha256');
  for (const [column, value] of Object.entries(row)) {
    if (TIME_COLUMN.test(column)) continue;
    hash.update(value instanceof Uint8Array ? value : String(value)).update('\0');
  }
  return hash.digest('base64url').slice(0, 8);
}
