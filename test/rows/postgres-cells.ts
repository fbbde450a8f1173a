// The columns in which PostgreSQL recovers for longer than a copy must stay ready. Its TCP probe
// passes all that time.
import { expect } from 'vitest';
import { TIMEOUT } from '../scenarios/backups.ts';
import { backUp, type Backup } from './backup-cells.ts';
import { MEMBER, ROWS } from './stock-databases.ts';
import type { StockSet } from './stock-set.ts';
import { expectQuietSuccess, type Cell } from './verdicts.ts';

const PSQL = 'psql -h 127.0.0.1 -U postgres -qAt -c';

/** Takes a backup whose copy runs this command whenever its recovery asks for a file. */
async function backUpWithRecovery(set: StockSet, restoreCommand: string) {
  const change = (sql: string, shell: string) =>
    set.namespace.shell(MEMBER, `${PSQL} "${sql}" && ${shell}`);
  const signal = '"$PGDATA/recovery.signal"';
  await change(`alter system set restore_command = '${restoreCommand}'`, `touch ${signal} && sync`);
  try {
    const backup = await backUp(set);
    expectQuietSuccess(backup);
    return backup;
  } finally {
    await change('alter system reset restore_command', `rm ${signal}`);
  }
}

const verify = (set: StockSet, { folder }: Backup, ...options: string[]) =>
  set.ordinal('backup', 'verify', folder, set.word, '--without-isolation', ...options, ...TIMEOUT);

const slowRecovery: Cell = async (set) => {
  const backup = await backUpWithRecovery(set, 'sleep 8; false');
  const count = `${PSQL} "select count(*) from ledger where mark = '${backup.mark}'"`;
  expectQuietSuccess(await verify(set, backup, '--run', `test "$(${count})" = ${ROWS}`));
  return 'passes after the recovery';
};

const failingRecovery: Cell = async (set) => {
  // PostgreSQL gives up after such an exit code. By then it already answers queries.
  const command = 'case %f in *.history) exit 1;; esac; sleep 20; exit 200';
  const backup = await backUpWithRecovery(set, command);
  const outcome = await verify(set, backup);
  expect(outcome.succeeded, 'a copy that never finishes its recovery is verified').toBe(false);
  expect(outcome.text).toContain(`${MEMBER} exited with 1`);
  return 'does not pass';
};

export const POSTGRES_CELLS: Readonly<Record<string, Cell>> = {
  'verify-slow-recovery': slowRecovery,
  'verify-failing-recovery': failingRecovery,
};
