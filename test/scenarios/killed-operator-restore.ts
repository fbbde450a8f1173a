// A restore in place deletes the PVCs of an operator's members that the backup lacks. Their data
// must come back with the printed undo, also if the restore was killed before and after that.
import { expect } from 'vitest';
import { follow } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import { mongodbIn } from './mongodb.ts';
import { expireJobs } from './recoveries.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';

const PODS = ['shop-0', 'shop-1'];
const TIMEOUT = '--timeout=6m';

async function killWhen({ cluster, namespace }: Stage, args: string[], isDue: () => unknown) {
  const command = follow([...ordinalWords, ...args], cluster.api.variablesFor(args));
  const { child, ended } = command;
  const output = () => command.output();
  try {
    const isOver = () => Boolean(isDue()) || child.exitCode !== null;
    await until('the restore is that far', isOver, { seconds: 400, everyMs: 5, show: output });
  } finally {
    child.kill('SIGKILL');
    await ended;
  }
  expect(child.signalCode, output()).toBe('SIGKILL');
  await expireJobs(namespace);
}

async function run(stage: Stage): Promise<void> {
  const { cluster, namespace, location } = stage;
  const db = await mongodbIn(namespace).create({ members: 1 });
  const insert = async (id: number) =>
    db.at((await db.ready()).primary, (run) => db.insert(run, id));
  const inPods = (script: string) =>
    Promise.all(PODS.map((pod) => namespace.shell(pod, script, 'mongod')));
  const contents = async () => [await db.rows(), await inPods('cat /data/db/note || true')];
  await insert(1);
  await namespace.ordinal('backup', location, 'mongodb/shop', TIMEOUT);
  await db.change({ members: 2 });
  await insert(2);
  // Replication cannot bring this file back.
  await inPods('hostname >/data/db/note');

  const restore = [
    'restore',
    location,
    'mongodb/shop',
    '--in-place',
    TIMEOUT,
    '-n',
    namespace.name,
  ];
  const surplus = () => namespace.claim('data-shop-1')?.metadata;
  const uid = surplus()?.uid;
  await killWhen(
    stage,
    restore,
    () => namespace.pod('shop-0')?.metadata.annotations?.['ordinal.dev/filled-from'],
  );
  await killWhen(stage, restore, () => surplus()?.deletionTimestamp ?? surplus()?.uid !== uid);
  const output = await cluster.api.ordinal(restore);
  expect(await contents()).toEqual([[1], ['', '']]);

  const [, undo = ''] = /To undo[^:]*:\s.*? (restore .*)/.exec(output) ?? [];
  expect(undo, output).toContain('--in-place');
  await cluster.api.ordinal([...undo.split(' '), TIMEOUT]);
  expect(await contents()).toEqual([[1, 2], PODS]);
}

export const killedOperatorRestoreScenario: Scenario = {
  name: 'mongodb-restore-killed',
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  alsoWithRestic: true,
  timeoutMs: 1_800_000,
  images: ['node', 'mongodb'],
  run: (stage) => withoutLedger(() => run(stage)),
};
