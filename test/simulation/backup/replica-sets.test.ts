// A PostgreSQL whose primary is the set `db`, and whose replica is the set `read`.
import { describe, expect, test } from 'vitest';
import type { BackupOptions } from '../../../src/tools/backup/create/backup-options.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { manifestsOf, standbyOf } from '../../sound/sound-sets.ts';
import {
  addressOf,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const NAMESPACE = { set: 'namespace/default' };
const COPY = { ...NAMESPACE, newNamespace: 'staging' };

const withReplica = (story: (app: SmallApplication) => Promise<void>) => () =>
  play(async (app) => {
    for (const object of manifestsOf('pg-read-set')) {
      await app.site.create({
        ...object,
        metadata: { ...object.metadata, namespace: 'default' },
      });
    }
    await app.settle();
    await app.write('17', 'PG_VERSION');
    await story(app);
  });

/** The members in the order in which they get a snapshot or are stopped, and what is left out. */
async function backUp(app: SmallApplication, options: Partial<BackupOptions>, faults?: Faults) {
  const order: string[] = [];
  let leftOut: string[] = [];
  const admit: Faults['admit'] = (request) => {
    const { method, path, body, query } = request;
    const isCopy = /volumesnapshots$|eviction$/.test(path) && method === 'POST';
    const text = JSON.stringify([query, body]);
    if (isCopy && !text.includes('dryRun')) order.push(/(db|read)-0/.exec(text)![1]!);
    faults?.admit?.(request);
  };
  const outcome = await app.run(
    async ({ cluster, work }) => {
      const result = await backup(cluster, { to: app.location, ...NAMESPACE, ...options, ...work });
      leftOut = result.leftOut.map(({ what }) => what);
    },
    { admit },
  );
  expect(outcome).toMatch(/^ok/);
  // The pending successor of a stopped pod is evicted too.
  return { order: order.filter((name, index) => name !== order[index - 1]), leftOut };
}

describe.skipIf(!hasGnuTar)('a backup', () => {
  for (const withoutSnapshots of [false, true]) {
    const way = withoutSnapshots ? 'with stops' : 'with snapshots';
    test(
      `${way} copies the primary last`,
      withReplica(async (app) => {
        expect(await backUp(app, { withoutSnapshots })).toEqual({
          order: ['read', 'db'],
          leftOut: [],
        });
      }),
    );
  }

  test(
    'keeps the copy of the primary if the replica fails, and takes no newer one of the replica',
    withReplica(async (app) => {
      const faults = forbid(/^POST \S+\/eviction .*read-0/);
      const { order, leftOut } = await backUp(app, { withoutSnapshots: true }, faults);
      expect(order).toEqual(['read', 'db']);
      expect(leftOut).toEqual([expect.stringContaining('data-read-0')]);
    }),
  );

  test(
    "takes the primary's snapshot if the replica gets none",
    withReplica(async (app) => {
      expect(await backUp(app, {}, forbid(/^POST \S+\/volumesnapshots .*read-0/))).toEqual({
        order: ['read', 'db'],
        leftOut: [expect.stringContaining('data-read-0')],
      });
    }),
  );

  test(
    "stops a primary without snapshots only after its replica's snapshot",
    withReplica(async (app) => {
      await app.denySnapshots();
      const stopped: string[] = [];
      app.site.onStop = ({ metadata }) => stopped.push(metadata.name!);
      expect(await backUp(app, { allowDowntime: true })).toEqual({
        order: ['read', 'db'],
        leftOut: [],
      });
      expect(stopped.filter((name) => /^(db|read)-0$/.test(name))).toEqual(['db-0']);
    }),
  );
});

describe.skipIf(!hasGnuTar)('a restore in place of only the primary', () => {
  test(
    'names the restore of an earlier backup that has the replica too',
    withReplica(async (app) => {
      await app.backUp(NAMESPACE);
      await app.backUp();
      const outcome = await app.restore({ inPlace: true });
      expect(await app.read()).toBe('new');
      const [, from = ''] =
        /together with `.*? restore (\S+) namespace\/default /.exec(outcome) ?? [];
      expect(await app.restore({ from, ...NAMESPACE, inPlace: true }), outcome).toMatch(/^ok/);
      expect(await app.read()).toBe('old');
    }),
  );

  test(
    'otherwise says how to clone the replica, also after the consent',
    withReplica(async (app) => {
      await app.backUp();
      const cloning = 'clone the primary again with .*delete pvc data-read-0 .*delete pod read-0';
      expect(await app.restore({ inPlace: true })).toMatch(refusalWith(cloning));
      expect(await app.restore({ ordinal: 0 })).toMatch(refusalWith(cloning));
      const outcome = await app.restore({ inPlace: true, allowDataLoss: true });
      expect(outcome).toMatch(new RegExp(`^ok.*${cloning}`, 's'));
    }),
  );

  test(
    'needs no consent if the replicas are scaled to zero',
    withReplica(async (app) => {
      await app.site.patch(addressOf('StatefulSet', 'read', 'apps/v1'), { spec: { replicas: 0 } });
      await app.backUp();
      expect(await app.restore({ inPlace: true })).toMatch(/^ok/);
    }),
  );
});

describe.skipIf(!hasGnuTar)('the copy of a standby', () => {
  const backUpStandby = async (app: SmallApplication, host: string) => {
    for (const [file, text] of Object.entries(standbyOf(host))) await app.write(text, file);
    await app.backUp(NAMESPACE);
  };
  const REFUSED = refusalWith('would replicate from the original');

  test.for(['db.default', 'db-0.db.default.svc', '10-244-0-7.default.pod.cluster.local'])(
    'is refused if its primary is %s, until the printed NetworkPolicy exists',
    (host) =>
      withReplica(async (app) => {
        await backUpStandby(app, host);
        await app.site.create({
          apiVersion: 'v1',
          kind: 'Namespace',
          metadata: { name: 'staging' },
        });
        // Here both sets have a standby.
        for (let sets = 2; sets > 0; sets--) {
          const outcome = await app.restore(COPY);
          expect(outcome).toMatch(REFUSED);
          await app.site.create(JSON.parse(/again: (\{.*\})/.exec(outcome)![1]!) as object);
        }
        expect(await app.restore(COPY)).toMatch(/^ok/);
      })(),
  );

  test(
    'gets a warning instead with --may-reach-original',
    withReplica(async (app) => {
      await backUpStandby(app, 'db.default.svc');
      expect(await app.restore({ ...COPY, mayReachOriginal: true })).toMatch(
        /^ok.*may connect to the primary of the original/s,
      );
    }),
  );

  test.for(['db-0.db', 'pg.default.example.com', 'db.other.svc', '127.0.0.1'])(
    'is allowed if its primary is %s',
    (host) =>
      withReplica(async (app) => {
        await backUpStandby(app, host);
        expect(await app.restore(COPY)).toMatch(/^ok(?!.*may connect)/s);
      })(),
  );
});
