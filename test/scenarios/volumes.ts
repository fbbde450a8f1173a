// Scenarios of changes to the members' volumes.
import { persistentVolumes } from 'ordinalset';
import { expect } from 'vitest';
import { claimEditScenarios } from './claim-edits.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import { sized, type TestSet } from './test-set.ts';

/** The size of the file system as the member sees it, or 0 while the member restarts. */
async function megabytes(db: TestSet, ordinal: number): Promise<number> {
  const size = await db.shell(ordinal, 'stat -f -c "%b %S" /data').catch(() => '0 0');
  const [blocks = 0, blockSize = 0] = size.split(' ').map(Number);
  return (blocks * blockSize) / 2 ** 20;
}

export const volumeScenarios: readonly Scenario[] = [
  ...claimEditScenarios,
  {
    name: 'larger-volumes',
    rows: ['Expand (resize) the volumes'],
    async run({ cluster, db, namespace }) {
      await db.start(1);
      const before = db.identities([0]);
      const volume = namespace.claim('data-db-0')?.spec?.volumeName;
      expect(await megabytes(db, 0)).toBeLessThan(33);
      await db.apply({ claims: { data: sized('96Mi') } });
      await namespace.until('the volume has grown', async () => (await megabytes(db, 0)) > 64);
      await db.settled([0]);
      expect(namespace.claim('data-db-0')?.spec?.volumeName).toBe(volume);
      // On some machines, a small volume of the embedded cluster grows only while it is not in use.
      if (cluster.kind === 'real') expect(db.identities([0])).toEqual(before);
    },
  },
  {
    name: 'volume-growth',
    rows: ['Expand volumes before they are full'],
    async run({ db, namespace }) {
      await db.start(2);
      const before = await megabytes(db, 0);
      await db.shell(0, 'dd if=/dev/zero of=/data/ballast bs=1M count=22 2>&1; sync /data/ballast');
      await db.apply({ spec: { volumeGrowth: { limit: '40Mi' } } });
      await namespace.until('the volume has grown', async () => (await megabytes(db, 0)) > before);
      await db.settled([0, 1]);
      const requests = namespace.claimNames().map((name) => namespace.claim(name)?.spec?.resources);
      expect(requests).toEqual([sized('40Mi').resources, sized('32Mi').resources]);
    },
  },
  {
    name: 'claim-templates',
    rows: ['Add or remove a volume'],
    async run({ db, namespace }) {
      await db.start(1);
      await db.apply({ claims: { data: {}, logs: {} } });
      await db.settled([0]);
      await db.shell(0, 'grep " /logs " /proc/mounts; touch /logs/one');
      expect(namespace.claim('logs-db-0')?.status?.phase).toBe('Bound');

      await db.apply({ claims: { data: {} } });
      await db.settled([0]);
      expect(await db.shell(0, 'cat /proc/mounts')).not.toContain(' /logs ');
      expect(db.stops).toEqual(['db-0', 'db-0']);
    },
  },
  {
    name: 'storage-class',
    rows: ['Migrate the data to another StorageClass'],
    images: ['node'],
    async run({ cluster, db, namespace }) {
      await db.start(2);
      const old = namespace.claimNames().map((name) => namespace.claim(name)?.spec?.volumeName);
      const claims = { data: { storageClassName: cluster.localClass } };
      await counted('the migration', async () => {
        await db.apply({ claims, spec: { volumeMigration: {} } });
        await namespace.until('the first member has stopped', () => db.stops.length > 0);
        await cluster.restartController?.();
        const classes = () =>
          namespace.claimNames().map((name) => namespace.claim(name)?.spec?.storageClassName);
        const wanted = [cluster.localClass, cluster.localClass];
        await namespace.until('both PVCs have the class', () => classes().join() === wanted.join());
        await db.settled([0, 1]);
        expect(db.stops).toEqual(['db-1', 'db-0']);
        await namespace.until('the old volumes are deleted', async () => {
          const { items } = await namespace.client.resource(persistentVolumes).list();
          return !items.some(({ metadata }) => old.includes(metadata.name));
        });
      });
      expect(namespace.podNames()).toEqual(['db-0', 'db-1']);
    },
  },
];
