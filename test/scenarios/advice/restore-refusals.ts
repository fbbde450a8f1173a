// The advice with which a restore refuses, for copies and for members that must not stop. The rule
// for all rows runs each refused command again.
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../backups.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { TestSet } from '../test-set.ts';
import { memberRefusals } from './member-refusals.ts';
import { followRefusal } from './other-commands.ts';
import { STS } from './situation.ts';

/** Returns the arguments that restore this backup. */
async function backUp({ db, namespace, directory }: Stage, ...options: string[]) {
  const source = join(directory, 'SOURCE');
  await namespace.ordinal('backup', source, db.word, ...TIMEOUT, ...options);
  return ['restore', source, db.word, ...TIMEOUT];
}

const refresh = (name: string, isDeleted: boolean): Scenario => ({
  name,
  images: ['node'],
  async run(stage) {
    const { db, namespace } = stage;
    const staging = await stage.otherNamespace();
    const original = (await db.start(1, STS)).identities([0]);
    const copying = [...(await backUp(stage)), '--new-namespace', staging.name];
    await namespace.ordinal(...copying);
    await db.copyIn(staging).running([0]);
    await db.copyIn(staging).writeData([0]);
    if (isDeleted) await staging.kubectl('delete', db.word, '--cascade=foreground');
    else {
      await db.writeData([0]);
      await backUp(stage);
    }
    const backedUp = db.copyIn(staging);
    await db.writeData([0]);
    await followRefusal(stage, ...copying);
    await backedUp.expectData([0]);
    await db.expectData([0]);
    expect(db.identities([0])).toEqual(original);
  },
});

const renamedCopy: Scenario = {
  name: 'renamed-copy',
  images: ['node'],
  async run(stage) {
    const { db, namespace } = stage;
    await db.start(1, STS);
    const copying = [...(await backUp(stage)), '--new-name', 'old'];
    await namespace.ordinal(...copying);
    await new TestSet(namespace, 'old').running([0]);
    await backUp(stage);
    await followRefusal(stage, ...copying);
    expect(namespace.claimNames()).toEqual(['data-db-0']);
  },
};

const cordonedMember: Scenario = {
  name: 'cordoned-member',
  images: ['node'],
  runsAlone: true,
  async run(stage) {
    const { cluster, db, afterwards } = stage;
    await db.start(1, { ...STS, claims: { data: { storageClassName: cluster.localClass } } });
    const restoring = [...(await backUp(stage, '--without-snapshots')), '--in-place'];
    const node = db.pod(0)?.spec?.nodeName ?? '';
    const before = db.identities([0]);
    afterwards(() => cluster.api.kubectl(['uncordon', node]));
    await cluster.api.kubectl(['cordon', node]);
    await followRefusal(stage, ...restoring);
    expect(db.identities([0])).toEqual(before);
  },
};

export const restoreRefusals = [
  refresh('refresh', false),
  refresh('refresh-deleted-set', true),
  renamedCopy,
  cordonedMember,
  ...memberRefusals,
];
