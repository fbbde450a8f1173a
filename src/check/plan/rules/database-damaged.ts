// A SQLite database that was sound must stay so, and must keep its tables.
import { fileChanges } from '../file-changes.ts';
import type { History, SqliteState } from '../history.ts';
import { firstFew, type Rule } from './rule.ts';

export const databaseDamaged: Rule = (history) =>
  fileChanges(history).flatMap(({ before, after, stored, present }) =>
    before.sqlite.flatMap((old) => {
      const key = stored.find(({ path }) => path === old.path)?.key;
      const path = present.find((file) => file.key === key)?.path;
      const now = after.flatMap(({ sqlite }) => sqlite).find((one) => one.path === path);
      // A database that is gone is a lost file.
      const damage = now && old.error === undefined ? damageOf(history, old, now) : undefined;
      if (!damage) return [];
      const message = `The SQLite database ${path} of ${before.member} ${damage.problem}.`;
      return { reason: 'database-damaged', message, evidence: damage.evidence };
    }),
  );

function damageOf({ isFromPrevious }: History, old: SqliteState, now: SqliteState) {
  if (now.error !== undefined)
    return { problem: 'fails its integrity check', evidence: [now.error] };
  const names = Object.keys(old.tables);
  const missing = names.filter((name) => !Object.hasOwn(now.tables, name));
  // A migration may drop some tables.
  if (missing.length > (isFromPrevious ? names.length / 2 : 0)) {
    const evidence = firstFew(
      missing.map((name) => `table ${name} is missing`),
      'tables',
    );
    return { problem: `has lost ${missing.length} of its ${names.length} tables`, evidence };
  }
  const filled = names.filter((name) => old.tables[name]);
  if (filled.length === 0 || Object.values(now.tables).some(Boolean)) return undefined;
  const evidence = firstFew(
    filled.map((name) => `table ${name} is empty`),
    'tables',
  );
  return { problem: 'has lost all its rows', evidence };
}
