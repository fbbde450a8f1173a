// Backups and in-place restores as steps of a sequence. The database is asked for each write, so no
// ledger counts its files.
import type { Ids } from '../../../src/tools/check/plan/id-ranges.ts';
import { until } from '../../e2e/support/until.ts';
import { withoutLedger } from '../scenario-ledger.ts';
import type { Database, StepContext, Steps } from './steps.ts';
import type { Writer } from './writer.ts';

export interface RestoredDatabase extends Database {
  readonly writer: Writer;
}

interface Backup {
  readonly replicas: number;
  /** The writes that were acknowledged before it began. */
  readonly writes: Ids;
}

const lastBackups = new WeakMap<Database, Backup>();

function ordinal(context: StepContext, verb: string, ...flags: string[]) {
  const { namespace, location, db } = context;
  const run = () => namespace.ordinal(verb, location, db.word, ...flags);
  return context.betweenFaults(() => withoutLedger(run));
}

export const backups: Steps<RestoredDatabase> = {
  async backup(context) {
    const { database } = context;
    const writes = await database.writer.acknowledged();
    await ordinal(context, 'backup');
    lastBackups.set(database, { replicas: database.members().length, writes });
  },
};

export const restores: Steps<RestoredDatabase> = {
  /** As the restore advises, the set first gets the members that the backup has. */
  async 'restore-in-place'(context) {
    const { database } = context;
    const { replicas, writes } = lastBackups.get(database)!;
    await database.scale(replicas);
    await database.update('1');
    await until('the set has those members', () => database.isSettled(), {
      seconds: 600,
      everyMs: 500,
    });
    await ordinal(context, 'restore', '--in-place');
    await database.writer.returnTo(writes);
  },
};
