// Scenarios of `ordinal backup` and `ordinal restore`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { volumeSnapshots } from 'ordinalset';
import { expect } from 'vitest';
import { budget } from './audit.ts';
import type { Scenario } from './scenario.ts';
import { sized, type TestSet } from './test-set.ts';

export const TIMEOUT = ['--timeout', '3m'];

export async function deleteWithClaims({
  namespace,
  word,
}: Pick<TestSet, 'namespace' | 'word'>): Promise<void> {
  await namespace.kubectl('delete', word, '--timeout=120s');
  await namespace.kubectl('delete', 'pvc', '--all', '--timeout=120s');
  await namespace.until('no PVC is left', () => namespace.claimNames().length === 0);
}

/** Waits until a command has removed its helper pods, copies and snapshots. */
async function cleanedUp({ namespace }: TestSet, claims: readonly string[]): Promise<void> {
  await namespace.until('only the members and their PVCs are left', async () => {
    const snapshots = namespace.client.resource(volumeSnapshots);
    return (
      namespace.podNames().join() === 'db-0,db-1' &&
      namespace.claimNames().join() === claims.join() &&
      (await snapshots.list({ namespace: namespace.name })).items.length === 0
    );
  });
}

export const backupScenarios: readonly Scenario[] = [
  {
    name: 'backup-restore',
    alsoWithoutController: true,
    images: ['node'],
    async run({ db, namespace, directory }) {
      await db.start(2, { claims: { data: {}, logs: sized('64Mi') } });
      await db.shell(1, 'echo second volume >/logs/one; sync /logs/one');
      const before = db.identities([0, 1]);
      const claims = namespace.claimNames();
      const identity = await generateIdentity();
      const keyFile = join(directory, 'key.txt');
      writeFileSync(keyFile, identity);
      const backup = ['backup', directory, db.word, ...TIMEOUT];
      backup.push('--recipient', await identityToRecipient(identity));
      const large =
        'head -c 17900000 /dev/urandom >/logs/large; sync /logs/large; sha256sum </logs/large';
      const checksum = await db.shell(1, large);
      await namespace.ordinal(...backup);
      await db.writeData([0, 1]);
      expect(await namespace.ordinal(...backup)).toMatch(/MB of data \([\d.]+ k?B new\)/);
      expect(db.identities([0, 1])).toEqual(before);
      await cleanedUp(db, claims);

      await deleteWithClaims(db);
      const restore = ['restore', directory, db.word, ...TIMEOUT];
      await expect(namespace.ordinal(...restore)).rejects.toThrow('is encrypted');
      await namespace.ordinal(...restore, '--identity', keyFile);
      await db.running([0, 1]);
      await db.expectData([0, 1]);
      expect(await db.shell(1, 'sha256sum </logs/large')).toBe(checksum);
      expect(await db.shell(1, 'cat /logs/one')).toBe('second volume');
      await cleanedUp(db, claims);
    },
  },
  {
    name: 'restore-in-part',
    alsoWithRestic: true,
    alsoWithoutController: true,
    images: ['node'],
    async run({ db, namespace, location, otherNamespace }) {
      await db.start(2);
      await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
      const saved = db.copyIn(namespace);
      const copy = db.copyIn(await otherNamespace());
      await db.writeData([0, 1]);
      await db.shell(1, 'touch /data/later');
      const other = db.identities([0]);

      const restore = ['restore', location, db.word, ...TIMEOUT];
      await namespace.ordinal(...restore, '--new-namespace', copy.namespace.name);
      await copy.running([0, 1]);
      await copy.expectData([0, 1]);
      await db.expectData([0, 1]);

      await namespace.ordinal(...restore, '--ordinal', '1');
      await db.running([0, 1]);
      await saved.expectData([1]);
      await db.shell(1, 'test ! -e /data/later');
      await db.expectData([0]);
      expect(db.identities([0])).toEqual(other);
    },
  },
  {
    name: 'without-snapshots',
    alsoWithRestic: true,
    alsoWithoutController: true,
    images: ['node'],
    async run({ cluster, db, namespace, location }) {
      const claims = { data: { storageClassName: cluster.localClass } };
      const hasOwnBudget = namespace.setKind === 'OrdinalSet';
      if (!hasOwnBudget) await namespace.apply([budget(1)]);
      await db.start(2, { claims, spec: hasOwnBudget ? { minAvailable: 1 } : {} });
      const backup = ['backup', location, db.word, ...TIMEOUT];
      if (cluster.kind === 'real') {
        await expect(namespace.ordinal(...backup)).rejects.toThrow('--without-snapshots');
        expect(db.stops).toEqual([]);
      }
      await namespace.ordinal(...backup, '--without-snapshots');
      await db.running([0, 1]);
      await db.expectData([0, 1]);
      const stops = namespace.stops.filter(({ pod }) => db.stops.includes(pod));
      expect(stops.map(({ ready }) => ready.filter((pod) => /^db-\d$/.test(pod)).length)).toEqual([
        1, 1,
      ]);

      await deleteWithClaims(db);
      await namespace.ordinal('restore', location, db.word, ...TIMEOUT);
      await db.running([0, 1]);
      await db.expectData([0, 1]);
    },
  },
];
