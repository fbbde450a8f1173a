// Scenarios of a user who applies a wrong manifest.
import { findCondition } from 'ordinalset';
import { expect } from 'vitest';
import { RESTORED_INVALID } from '../../src/core/api/ordinal/mistakes-policy.ts';
import { TIMEOUT } from './backups.ts';
import { CORRECT_EDITS, editedSet, MISTAKES, verdictsOn } from './mistaken-edits.ts';
import type { Scenario } from './scenario.ts';
import type { TestSet } from './test-set.ts';

const stallOf = ({ namespace, name }: TestSet) =>
  findCondition(namespace.set(name)?.status?.conditions, 'Stalled')?.message ?? '';

async function losePod(db: TestSet, ordinal: number): Promise<void> {
  const { uid } = db.pod(ordinal)!.metadata;
  await db.namespace.kubectl('delete', 'pod', db.podName(ordinal), '--wait=false');
  await db.namespace.until(
    'the pod is replaced',
    () => (db.pod(ordinal)?.metadata.uid ?? uid) !== uid,
  );
  await db.running([0, 1]);
}

const RENAMED = {
  claims: { datadir: {} },
  container: { volumeMounts: [{ name: 'datadir', mountPath: '/data' }] },
};

/** Stores the rename as a cluster without the admission policy does. */
async function storeRename({ namespace, name, word }: TestSet): Promise<void> {
  const spec = JSON.stringify(namespace.set(name)?.spec).replaceAll(
    '"name":"data"',
    '"name":"datadir"',
  );
  const patch = {
    metadata: { annotations: { [RESTORED_INVALID]: 'true' } },
    spec: JSON.parse(spec),
  };
  await namespace.kubectl('patch', word, '--type=merge', '-p', JSON.stringify(patch));
  await namespace.kubectl('annotate', word, `${RESTORED_INVALID}-`);
}

export const mistakeScenarios: readonly Scenario[] = [
  {
    name: 'refused-mistakes',
    profiles: ['plain'],
    onlyInFullRun: true,
    async run({ namespace: { client, name } }) {
      for (const [title, edit, field] of MISTAKES) {
        expect(await verdictsOn(client, editedSet(name, edit)), title).toEqual({
          StatefulSet: expect.any(String),
          OrdinalSet: expect.stringContaining(field),
        });
      }
      for (const [title, edit] of CORRECT_EDITS) {
        expect(await verdictsOn(client, editedSet(name, edit)), title).toEqual({});
      }
    },
  },
  {
    name: 'renamed-template',
    profiles: ['hardened'],
    images: ['node'],
    async run({ cluster, db, namespace, directory, otherNamespace }) {
      await db.start(2);
      const other = db.identities([1]);
      await expect(db.apply(RENAMED)).rejects.toThrow('accept-empty-volumes=data:datadir');
      await storeRename(db);
      await db.progress('InvalidSpec');
      await cluster.restartController?.();
      await losePod(db, 0);
      await db.expectData([0, 1]);
      expect(await namespace.ordinal('why', db.word)).toContain(
        'accept-empty-volumes=data:datadir',
      );

      const copy = db.copyIn(await otherNamespace());
      await namespace.ordinal('backup', directory, db.word, ...TIMEOUT);
      await namespace.ordinal(
        'restore',
        directory,
        db.word,
        '--new-namespace',
        copy.namespace.name,
        ...TIMEOUT,
      );
      await copy.running([0, 1]);
      await copy.expectData([0, 1]);
      await storeRename(copy);
      await copy.progress('InvalidSpec');
      const [annotation = ''] = /\S+=data:\w+/.exec(stallOf(copy)) ?? [];
      await copy.namespace.kubectl('annotate', copy.word, annotation);
      await copy.progress('Complete');
      await copy.shell(0, 'test ! -e /data/files');

      await namespace.ordinal('adopt', db.word);
      await losePod(db, 0);
      await db.expectData([0, 1]);
      expect(db.identities([1])).toEqual(other);
    },
  },
  {
    name: 'refused-replacement',
    onlyInFullRun: true,
    profiles: ['hardened'],
    async run({ db }) {
      await db.start(2);
      const other = db.identities([1]);
      await db.apply({ version: '2', pod: { hostPID: true } });
      await db.progress('UpdateRefused');
      expect(stallOf(db)).toContain('PodSecurity');
      await losePod(db, 0);
      expect([await db.versions([0, 1]), db.identities([1])]).toEqual([['1', '1'], other]);
      await db.apply({ pod: {} });
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['2', '2']);
    },
  },
  {
    name: 'adopt-during-rollout',
    onlyInFullRun: true,
    profiles: ['hardened'],
    async run({ db, namespace }) {
      const spec = { updateStrategy: { rollingUpdate: { partition: 1 } } };
      await db.start(2, { kind: 'StatefulSet', spec });
      await db.apply({ version: '2' });
      await namespace.kubectl('rollout', 'status', db.word, '--timeout=180s');
      for (const word of ['sts/db', 'oset/db']) {
        await namespace.ordinal('adopt', word);
        await losePod(db, 0);
        await losePod(db, 1);
        expect(await db.versions([0, 1]), `after adopt ${word}`).toEqual(['1', '2']);
      }
    },
  },
];
