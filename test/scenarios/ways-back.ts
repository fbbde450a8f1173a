// Restores that are called off or undone, each with the command that Ordinal prints.
import { expect } from 'vitest';
import { follow } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import { TIMEOUT } from './backups.ts';
import { expireJobs } from './recoveries.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { sized } from './test-set.ts';

const inPlace = ({ location, namespace }: Stage) => [
  'restore',
  location,
  'sts/db',
  '--in-place',
  '-n',
  namespace.name,
];

/** Sends the signal when the stopped member gets this annotation. */
async function interrupt(stage: Stage, signal: NodeJS.Signals, mark: string) {
  const { cluster, db, namespace } = stage;
  const command = follow(
    [...ordinalWords, ...inPlace(stage)],
    cluster.api.variablesFor(inPlace(stage)),
  );
  try {
    const isMarked = () => db.pod(0)?.metadata.annotations?.[`ordinal.dev/${mark}`];
    await until(`db-0 is marked as ${mark}`, isMarked, { seconds: 300, everyMs: 2 });
  } finally {
    command.child.kill(signal);
    await command.ended;
  }
  await expireJobs(namespace);
}

/** Runs the command that follows these words in the output. */
function runAdvice({ cluster }: Stage, output: string, words: string) {
  const [, command] = new RegExp(`${words}[^:]*:\\s.*? (restore .*)`).exec(output) ?? [];
  if (!command) throw new Error(`there is no command after "${words}" in:\n${output}`);
  return cluster.api.ordinal([...command.split(' '), ...TIMEOUT]);
}

/** A signal can arrive while it is unpacked. The smallest disk, of 24 MiB, cannot hold it. */
const BALLAST = 'head -c 26000000 /dev/urandom >/data/ballast; sync /data/ballast';
const CRASHES_ON_OLD_FILES =
  'trap exit TERM; if [ -e /data/old ]; then sleep 2; exit 1; fi; sleep 86400 & wait';

export const wayBackScenarios: readonly Scenario[] = [
  {
    name: 'restore-abort',
    alsoWithRestic: true,
    withoutController: true,
    profiles: ['hardened'],
    images: ['node'],
    needsRealCluster: true,
    async run(stage) {
      const { cluster, db, namespace, location } = stage;
      const attempt = (...args: string[]) =>
        cluster.api.tryOrdinal([...args, '-n', namespace.name]);
      const expectPresentData = async () => {
        await db.running([0]);
        await db.expectData([0]);
        await db.shell(0, 'test ! -e /data/.ordinal-restore');
      };
      await db.start(1, { kind: 'StatefulSet', claims: { data: sized('128Mi') } });
      await db.shell(0, BALLAST);
      const [backup] = (await namespace.ordinal('backup', location, 'sts/db', ...TIMEOUT)).split(
        ':',
      );
      await db.writeData([0]);

      // restic unpacks nothing beside the old data, so its last harmless step is an earlier one.
      const beforeWriting = location.startsWith('restic:') ? 'restore-record' : 'unpacking';
      await counted('the interrupted restores', async () => {
        await interrupt(stage, 'SIGHUP', beforeWriting);
        await expectPresentData();

        await interrupt(stage, 'SIGKILL', beforeWriting);
        const untouched = new RegExp(`${backup}.*untouched`, 's');
        expect((await attempt('audit')).stdout).toMatch(untouched);
        const why = await attempt('why', 'sts/db');
        expect(why.stdout).toMatch(untouched);
        await runAdvice(stage, why.stdout, 'To call it off');
        await expectPresentData();

        await interrupt(stage, 'SIGKILL', 'filled-from');
        const refused = await cluster.api.tryOrdinal([...inPlace(stage), '--abort']);
        expect(refused.code).toBe(1);
        await runAdvice(stage, refused.stdout, 'To return to');
      });
      await expectPresentData();

      await runAdvice(
        stage,
        (await attempt('restore', location, 'sts/db', '--ordinal=0')).stdout,
        'To undo',
      );
      await expectPresentData();

      await namespace.kubectl('delete', 'sts/db', 'pvc/data-db-0');
      await db.start(1, { claims: { data: sized('10Mi') } });
      const preview = await cluster.api.tryOrdinal([...inPlace(stage), '--dry-run']);
      expect(preview).toMatchObject({ code: 1, stderr: expect.stringContaining('is too small') });
    },
  },
  {
    name: 'restore-crashes',
    alsoWithRestic: true,
    withoutController: true,
    profiles: ['hardened'],
    images: ['node'],
    async run(stage) {
      const { cluster, db, namespace, location } = stage;
      await db.start(1, {
        kind: 'StatefulSet',
        container: { command: ['sh', '-c', CRASHES_ON_OLD_FILES] },
      });
      await db.shell(0, 'touch /data/old; sync');
      await namespace.ordinal('backup', location, 'sts/db', ...TIMEOUT);
      await db.shell(0, 'rm /data/old');
      await db.writeData([0]);
      const { code, stderr } = await cluster.api.tryOrdinal([...inPlace(stage), '--min-ready=30s']);
      expect({ code, stderr }).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('keep crashing'),
      });
      await runAdvice(stage, stderr, 'To undo');
      await db.expectData([0]);
    },
  },
];
