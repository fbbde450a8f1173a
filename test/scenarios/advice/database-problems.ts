// Problems that come from what an application does with its data and its credentials.
import { join } from 'node:path';
import { secrets } from 'ordinalset';
import { expect } from 'vitest';
import { TIMEOUT } from '../backups.ts';
import { mongodbIn, startMongodb } from '../mongodb.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { SLEEP } from '../test-set.ts';
import { allRun } from './set-problems.ts';
import { IN_ORDER, probing, STS, type Problem } from './situation.ts';
import { paste, untilWhy } from './user.ts';

/** Each version converts the data to its own format, and refuses a later one. */
const CONVERTS = `[ "$(cat /data/format || echo 0)" -le $VERSION ] || { echo unknown format; exit 1; }
  echo $VERSION >/data/format; sync /data/format; ${SLEEP}`;

async function upgradeAndRollBack({ db, namespace, directory }: Stage, isBackedUp = false) {
  const container = {
    command: ['sh', '-c', CONVERTS],
    ...probing('grep -x $VERSION /data/format'),
  };
  await db.start(2, { ...STS, container, spec: IN_ORDER });
  if (isBackedUp) await namespace.ordinal('backup', join(directory, 'SOURCE'), db.word, ...TIMEOUT);
  await db.apply({ version: '2' });
  await db.settled([0, 1]);
  await namespace.kubectl('rollout', 'undo', db.word);
}

const ROLLED_BACK = {
  reasons: ['DataOfNewerVersion'],
  says: [/used by a newer version/, /go forward/, /restore a backup/],
};

export const databaseProblems: readonly Problem[] = [
  {
    name: 'rollback-forward',
    ...ROLLED_BACK,
    cause: upgradeAndRollBack,
    declines: /restore/,
    solved: allRun('2'),
  },
  {
    name: 'rollback-restore',
    ...ROLLED_BACK,
    images: ['node'],
    cause: (stage) => upgradeAndRollBack(stage, true),
    declines: /go forward/,
    solved: allRun('1'),
  },
];

/** An operator has its commands in its message, so this one is not a row like the others. */
export const passwordWithNewline: Scenario = {
  name: 'mongodb-password',
  runsAlone: true,
  images: ['mongodb'],
  async run(stage) {
    const { namespace } = stage;
    const shop = await startMongodb(namespace);
    const { primary } = await shop.ready();
    await shop.at(primary, (run) => shop.insert(run, 1));
    const name = { namespace: namespace.name, name: 'shop-user-admin' };
    const body = { stringData: { password: 'from "echo" $1\n' } };
    await namespace.client.resource(secrets).patch(name, { type: 'merge', body });

    const { text } = await untilWhy(stage, 'mongodb/shop', [
      'why names the Secret',
      (answer) => /Secret shop-user-admin.* admin .*newline/.test(answer.text),
    ]);
    expect(text).not.toContain('"echo"');
    await shop.says(/^InvalidPassword/, 'Stalled');
    await paste(stage, [/: `(kubectl .*)`/.exec(text)?.[1] ?? 'false']);
    await shop.ready();
    await shop.at(primary, (run) => shop.insert(run, 2), ['from "echo" $1', 'admin', 'admin']);
    expect(await shop.rows()).toEqual([1, 2]);
    expect(namespace.stops).toEqual([]);
  },
};

export const wrongClusterDomain: Scenario = {
  name: 'mongodb-cluster-domain',
  runsAlone: true,
  images: ['mongodb'],
  async run(stage) {
    const { namespace } = stage;
    await mongodbIn(namespace).create({ members: 1, clusterDomain: 'other.local' });
    await untilWhy(stage, 'mongodb/shop', [
      'why names the domain',
      ({ text }) => /spec\.clusterDomain, which is other\.local.* delete the MongoDB/.test(text),
    ]);
    await namespace.kubectl('delete', 'mongodb/shop', '--cascade=foreground');
    const shop = await mongodbIn(namespace).create({ members: 1 });
    const { primary } = await shop.ready();
    await shop.at(primary, (run) => shop.insert(run, 1));
    expect(await shop.rows()).toEqual([1]);
  },
};
