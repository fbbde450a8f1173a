// A SQLite database that was intact must stay so, and must keep its tables and their rows.
import { fileChanges, type FileChange } from '../file-changes.ts';
import type { History, SqliteState } from '../history.ts';
import { tableChanges, type TableChange } from '../sqlite-rows.ts';
import { truncateLines, mergeVerdicts, NOT_APPLIED, type Rule, type Verdict } from './rule.ts';

export const databaseDamaged: Rule = (history) =>
  mergeVerdicts(
    fileChanges(history).flatMap((change) =>
      change.before.sqlite.map((old) => verdictOn(history, change, old)),
    ),
  );

function verdictOn(history: History, change: FileChange, old: SqliteState): Verdict {
  const { before, after, stored, present } = change;
  const key = stored.find(({ path }) => path === old.path)?.key;
  const path = present.find((file) => file.key === key)?.path;
  const now = after
    .flatMap(({ sqlite }) => sqlite)
    .find((sqliteState) => sqliteState.path === path);
  // A database file that is gone is reported by `files-lost` instead.
  if (!now || old.error !== undefined) return NOT_APPLIED;
  // A migration may rewrite any row.
  const tables = history.isFromPrevious ? [] : tableChanges(old, now);
  const damage = damageOf(history, old, now) ?? lostRows(tables);
  const name = `The SQLite database ${path} of ${before.member}`;
  const changed = tables.filter(({ gone }) => gone > 0).map(rowsText);
  const rows = tables.reduce((sum, { count }) => sum + count, 0);
  return {
    findings: damage
      ? [
          {
            reason: 'database-damaged',
            message: `${name} ${damage.problem}.`,
            evidence: damage.evidence,
          },
        ]
      : [],
    compared: [
      { what: 'sqlite-databases', store: before.group, count: 1 },
      { what: 'sqlite-rows', store: before.group, count: rows },
    ],
    notes:
      damage || changed.length === 0
        ? []
        : [
            `${name} has changed, probably because the application started: ${truncateLines(changed, 'tables').join('; ')}.`,
          ],
  };
}

const rowsText = ({ table, count, gone }: TableChange) =>
  `${gone} of the ${count} rows of table ${table} are missing or different`;

function lostRows(tables: readonly TableChange[]) {
  const lines = tables.filter(({ isLoss }) => isLoss).map(rowsText);
  if (lines.length === 0) return undefined;
  const problem = 'has lost rows of tables that the running application did not change';
  return { problem, evidence: truncateLines(lines, 'tables') };
}

function damageOf({ isFromPrevious }: History, old: SqliteState, now: SqliteState) {
  if (now.error !== undefined)
    return { problem: 'fails its integrity check', evidence: [now.error] };
  const names = Object.keys(old.tables);
  const missing = names.filter((name) => !Object.hasOwn(now.tables, name));
  // A migration may drop some tables.
  if (missing.length > (isFromPrevious ? names.length / 2 : 0)) {
    const evidence = truncateLines(
      missing.map((name) => `table ${name} is missing`),
      'tables',
    );
    return { problem: `has lost ${missing.length} of its ${names.length} tables`, evidence };
  }
  const filled = names.filter((name) => old.tables[name]);
  if (filled.length === 0 || Object.values(now.tables).some(Boolean)) return undefined;
  const evidence = truncateLines(
    filled.map((name) => `table ${name} is empty`),
    'tables',
  );
  return { problem: 'has lost all its rows', evidence };
}
