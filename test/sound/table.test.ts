// No guard stops a script that works on a sound set, and each still stops the nearest unsound one.
import { describe, expect, test } from 'vitest';
import { hasGnuTar } from '../simulation/backup/small-application.ts';
import { COLUMN_NAMES, outcomesOf, type ColumnName } from './columns.ts';
import { manifestsOf, ROUTINE, ROWS_OF_TABLE, SOUND_SETS, type Expected } from './sound-sets.ts';
import { BACKUP_TWINS } from './twins/backups.ts';
import { MOVE_TWINS } from './twins/moves.ts';
import { RESTORE_TWINS } from './twins/restores.ts';
import { STOP_TWINS } from './twins/stops.ts';

const TWINS = { ...BACKUP_TWINS, ...RESTORE_TWINS, ...MOVE_TWINS, ...STOP_TWINS };

type Cell = readonly [column: ColumnName, text: string];

const covers = ({ columns, text }: Expected, [column, message]: Cell) =>
  columns.includes(column) && text.test(message);

/** The cells that nothing explains, and the explanations that no cell needs. */
function mismatchesOf(cells: readonly Cell[], expected: readonly Expected[] = []): string[] {
  const unexplained = cells.filter((cell) => !expected.some((entry) => covers(entry, cell)));
  const unused = expected.flatMap((entry) =>
    entry.columns
      .filter((column) => !cells.some((cell) => cell[0] === column && covers(entry, cell)))
      .map((column) => `${column} lacks ${entry.text}`),
  );
  return [...unexplained.map((cell) => cell.join(': ')), ...unused];
}

describe.skipIf(!hasGnuTar)('a script', () => {
  test.for(SOUND_SETS)('passes every guard with the sound set %s', async (name) => {
    const row = ROWS_OF_TABLE[name] ?? {};
    const outcomes = [
      ...(await outcomesOf({ ...row, manifests: manifestsOf(name) }, COLUMN_NAMES)),
    ];
    const refusals = outcomes.flatMap(([column, { refusal }]): Cell[] =>
      refusal === undefined ? [] : [[column, refusal]],
    );
    const warnings = outcomes
      .flatMap(([column, outcome]) => outcome.warnings.map((text): Cell => [column, text]))
      .filter((cell) => !ROUTINE.some((entry) => covers(entry, cell)));
    expect({
      refusals: mismatchesOf(refusals, row.refusals),
      warnings: mismatchesOf(warnings, row.warnings),
    }).toEqual({ refusals: [], warnings: [] });
  });

  test.for(Object.entries(TWINS))('is stopped with %s', async ([, twin]) => {
    const columns = COLUMN_NAMES.filter((column) => column in twin.refusals);
    const outcomes = await outcomesOf(twin, columns);
    for (const column of columns) {
      const { refusal = 'passes', warnings } = outcomes.get(column)!;
      expect(refusal, column).toMatch(twin.refusals[column]!);
      if (twin.warning) expect(warnings.join('\n'), column).toMatch(twin.warning);
      expect([refusal, ...warnings].join('\n'), column).not.toContain('hidden');
    }
  });
});
