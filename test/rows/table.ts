// The table of stock databases and the commands that could lose their rows. Each row is a scenario
// with one set, on which the columns run one after another.
import { withoutLedger } from '../scenarios/scenario-ledger.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { BACKUP_CELLS, MOVE_CELL } from './backup-cells.ts';
import { POSTGRES_CELLS } from './postgres-cells.ts';
import { REDIS_CELLS } from './redis-cells.ts';
import { FURTHER_DATABASES, STOCK_DATABASES, type StockDatabase } from './stock-databases.ts';
import { StockSet, type Row } from './stock-set.ts';
import { STOP_CELLS } from './stop-cells.ts';
import { expectDirectoryNamed, expectQuietSuccess, type Cell } from './verdicts.ts';

const why: Cell = async (set) => {
  const outcome = await set.ordinal('why', set.word);
  if (set.isSound) expectQuietSuccess(outcome);
  else expectDirectoryNamed(set, outcome);
  return set.isSound ? 'is quiet' : 'names the directory';
};

const CELLS: Readonly<Record<string, Cell>> = {
  why,
  ...BACKUP_CELLS,
  ...STOP_CELLS,
  ...POSTGRES_CELLS,
  ...REDIS_CELLS,
  ...MOVE_CELL,
};

/** Throws if `ROWS_COLUMNS` has a name that is not a column. */
function selectedColumns(): [string, Cell][] {
  const known = Object.keys(CELLS);
  const names = process.env['ROWS_COLUMNS']?.split(',') ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`${unknown} is none of: ${known.join(', ')}`);
  return Object.entries(CELLS).filter(([name]) => names.includes(name));
}

const COLUMNS = selectedColumns();

/** The columns of the commands that protect a program which the catalog does not know. */
const FOR_ANY_PROGRAM = ['snapshot', 'without-snapshots', 'verify', 'move'];

function hasColumn({ isSound, row: { database } }: StockSet, column: string): boolean {
  if (column in POSTGRES_CELLS) return isSound && database.name === 'postgres-sidecar';
  if (column in REDIS_CELLS) return isSound && database === STOCK_DATABASES.redis;
  return isSound || !database.isUnknown || FOR_ANY_PROGRAM.includes(column);
}

/** Runs all columns even if some fail, and prints a line for each. */
async function runRow(set: StockSet, name: string): Promise<void> {
  const failed: string[] = [];
  const columns = COLUMNS.filter(([column]) => hasColumn(set, column));
  if (columns.length === 0) throw new Error('this row has none of the selected columns');
  await set.create();
  for (const [column, cell] of columns) {
    set.transcript = [];
    try {
      process.stdout.write(`ok ${name} ${column}: ${await cell(set)}\n`);
    } catch (error) {
      failed.push(column);
      process.stdout.write(
        [`FAILED ${name} ${column}: ${String(error)}`, ...set.transcript, ''].join('\n'),
      );
      if (column !== columns.at(-1)?.[0]) await set.repair();
    }
  }
  if (failed.length > 0) throw new Error(`these columns have failed: ${failed.join(', ')}`);
}

function scenarioOf(row: Row): Scenario {
  const name = `rows-${row.database.name}-${row.layout}`;
  return {
    name,
    group: 'rows',
    profiles: [row.profile],
    images: ['node', row.database.testImage],
    needsPeer: COLUMNS.some(([column]) => column in MOVE_CELL),
    timeoutMs: 3_600_000,
    run: (stage) => withoutLedger(() => runRow(new StockSet(row, stage), name)),
  };
}

/** Each database and each layout gets both kinds of set, and runs as root and as its own user. */
function rowsOf(database: StockDatabase, index: number): Row[] {
  const layouts = [
    { layout: 'sound', mountPath: database.directory },
    { layout: 'wrong-path', mountPath: database.wrongPath },
    { layout: 'unmounted' },
  ];
  return layouts.map((layout, position) => ({
    database,
    ...layout,
    kind: (index + position) % 2 === 0 ? 'OrdinalSet' : 'StatefulSet',
    profile: (Math.floor(index / 2) + position) % 2 === 0 ? 'hardened' : 'plain',
  }));
}

/** With containerd, the image's VOLUME covers a PVC that is mounted one directory above it. */
const covered = scenarioOf({
  database: STOCK_DATABASES.postgres,
  layout: 'covered',
  mountPath: '/var/lib/postgresql',
  kind: 'StatefulSet',
  profile: 'plain',
});

/** The row `sound` of Redis starts as root, and this one runs as a user without capabilities. */
const guardedRedis = scenarioOf({
  database: STOCK_DATABASES.redis,
  layout: 'guarded',
  mountPath: STOCK_DATABASES.redis.directory,
  kind: 'StatefulSet',
  profile: 'hardened',
});

export const rowScenarios: readonly Scenario[] = [
  ...Object.values(STOCK_DATABASES).flatMap(rowsOf).map(scenarioOf),
  ...FURTHER_DATABASES.flatMap(rowsOf)
    .filter(({ mountPath }) => mountPath)
    .map(scenarioOf),
  guardedRedis,
  { ...covered, needsRealCluster: true },
];
