// Restores of a set with `whenScaled: Delete`, whose PVCs are deleted by any scale-down.
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import { sized } from './test-set.ts';

const COMMON = {
  withoutController: true,
  profiles: ['hardened'],
  images: ['node'],
  onlyInFullRun: true,
} as const;
const spec = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };

/** No blocker can stop a pod with `nodeName`, so the restore has to scale the set to zero. */
const suspendedSet: Scenario = {
  ...COMMON,
  name: 'restore-suspends-set',
  async run({ cluster: { api }, db, namespace, location }) {
    await namespace.apply([
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'uploads' },
        spec: { accessModes: ['ReadWriteOnce'], ...sized('24Mi') },
      },
    ]);
    const volumes = [{ name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } }];
    const volumeMounts = ['data', 'uploads'].map((name) => ({ name, mountPath: `/${name}` }));
    await db.start(1, { spec, pod: { volumes }, container: { volumeMounts } });
    await db.apply({ pod: { volumes, nodeName: db.pod(0)?.spec?.nodeName } });
    await db.settled([0]);
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    const stored = db.copyIn(namespace);
    await db.writeData([0]);

    const restore = ['restore', location, db.word, '--in-place', '--suspend', ...TIMEOUT];
    const refused = await api.tryOrdinal([...restore, '-n', namespace.name]);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('whenScaled') });
    await db.settled([0]);

    const [, advice = ''] = /^ +kubectl (patch .*)/m.exec(refused.stderr) ?? [];
    await api.kubectl(advice.replaceAll("'", '').split(' '));
    await namespace.ordinal(...restore);
    await stored.running([0]);
    await stored.expectData([0]);
  },
};

/** The steps of "The set has more members than the backup" in the guide. */
const grownSet: Scenario = {
  ...COMMON,
  name: 'restore-grown-set',
  async run({ cluster: { api }, db, namespace, location }) {
    const backUp = async () =>
      `${location}/${(await namespace.ordinal('backup', location, db.word, ...TIMEOUT)).split(':')[0]}`;
    const inPlace = (source: string) =>
      api.tryOrdinal(['restore', source, db.word, '--in-place', ...TIMEOUT, '-n', namespace.name]);
    await db.start(1, { spec });
    const earlier = await backUp();
    const small = db.copyIn(namespace);
    await db.start(2, { spec });

    await counted('the advice', async () => {
      expect(await inPlace(earlier)).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/ backup`, scale these members away/),
      });
      const present = await backUp();
      await db.apply({ spec: { replicas: 1 } });
      await namespace.until('the PVC is deleted', () => !namespace.claim('data-db-1'));
      expect(await inPlace(earlier)).toMatchObject({ code: 0 });
      await small.expectData([0]);

      await db.apply({ spec: { replicas: 2 } });
      await db.running([0, 1]);
      expect(await inPlace(present)).toMatchObject({ code: 0 });
    });
    await db.expectData([0, 1]);
  },
};

export const scaleDownDeletesScenarios = [suspendedSet, grownSet];
