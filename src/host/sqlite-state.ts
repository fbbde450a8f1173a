// Checks a copy of a SQLite database, and lists its tables.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Database } from 'node-sqlite3-wasm';
import { errorMessage } from '../base/errors.ts';

interface SqliteReport {
  readonly error?: string;
  /** Whether each table has rows. */
  readonly tables: Record<string, boolean>;
}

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
    // This build has no shared memory, without which only an exclusive lock can read a WAL.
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
  const hasRows = (name: string) =>
    database.get(`SELECT 1 FROM "${name.replaceAll('"', '""')}" LIMIT 1`) !== null;
  return { tables: Object.fromEntries(names.map((name) => [name, hasRows(name)])) };
}
