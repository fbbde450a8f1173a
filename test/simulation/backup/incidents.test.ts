// A deleted object, an upgrade, a namespace in deletion and empty volumes, as a restore meets them.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Secret } from '../../../src/core/api/generated/types.ts';
import { controllerReference, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import type { RestoreResult } from '../../../src/tools/backup/restore/creation/restore-result.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import {
  addressOf,
  containersOf,
  hasGnuTar,
  onceAt,
  play,
  refusalWith,
  setOf,
  type SmallApplication,
} from './small-application.ts';

const WHOLE = { set: 'namespace/default' };
const IN_PLACE = { inPlace: true };
const INGRESS = {
  ...addressOf('Ingress', 'front', 'networking.k8s.io/v1'),
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
};
const SECRET = { ...addressOf('Secret', 'login'), stringData: { password: 'first' } };

const podUids = ({ site }: SmallApplication) =>
  site.pods
    .filter((pod) => /^(db|other)-\d$/.test(nameOf(pod)))
    .map(uidOf)
    .toSorted();

const backupsOf = ({ location }: SmallApplication) =>
  readdirSync(location)
    .filter((name) => /^\d/.test(name))
    .toSorted();

async function resultOf(app: SmallApplication, options: Partial<RestoreOptions>) {
  let result: RestoreResult | undefined;
  const outcome = await app.run(async ({ cluster, work }) => {
    result = await restore(cluster, { from: app.location, ...options, ...work });
  });
  expect(outcome).toMatch(/^ok/);
  return result!;
}

describe.skipIf(!hasGnuTar)('one deleted object', () => {
  test('comes from the newest backup that has it, and the data stays', () =>
    play(async (app) => {
      await app.start();
      await app.site.create(INGRESS);
      await app.backUp(WHOLE);
      await app.backUp(WHOLE);
      await app.remove(INGRESS);
      await app.backUp(WHOLE);
      const pods = podUids(app);
      const wanted = { from: app.location, set: 'Ingress.networking.k8s.io/front' };
      await app.run(async ({ cluster }) => {
        expect((await previewRestore(cluster, wanted)).objects).toMatchObject([
          { action: 'create' },
        ]);
      });
      expect(await app.site.get(INGRESS)).toBeUndefined();
      expect(await resultOf(app, { set: 'ing/front' })).toMatchObject({
        backup: backupsOf(app)[1],
        made: 1,
      });
      expect(await app.site.get(INGRESS)).toMatchObject(INGRESS);
      expect([await app.read(), podUids(app)]).toEqual(['new', pods]);
      expect(await app.restore({ set: 'ing/back' })).toMatch(
        refusalWith('no backup of this cluster has'),
      );
      expect(await app.restore({ set: 'ing/front', ...IN_PLACE })).toMatch(
        refusalWith('omit --in-place'),
      );
    }));

  test('is never overwritten, and is left to its controller', () =>
    play(async (app) => {
      await app.start();
      const owned = addressOf('ConfigMap', 'generated');
      const ownerReferences = [controllerReference((await app.site.get(app.set))!)];
      await app.site.create({ ...owned, metadata: { ...owned.metadata, ownerReferences } });
      await app.site.create(SECRET);
      await app.backUp(WHOLE);
      const existing = async () => (await resultOf(app, { set: 'secret/login' })).existing;
      expect((await existing())?.state).toBe('exists, and is the same as in the backup');
      await app.site.patch(SECRET, { stringData: { password: 'second' } });
      expect((await existing())?.state).toBe(
        'exists, and differs from the backup in data.password',
      );
      expect((await existing())?.advice).toMatch(/delete secret\/login .*--cascade=orphan/);
      expect(((await app.site.get(SECRET)) as Secret).data).toEqual({ password: btoa('second') });
      await app.remove(owned);
      expect(await app.restore({ set: 'cm/generated' })).toMatch(
        refusalWith('controlled by StatefulSet db'),
      );
      expect(await app.site.get(owned)).toBeUndefined();
    }));

  test('is named by the restores that do not create it', () =>
    play(async (app) => {
      await app.start();
      await app.site.create(INGRESS);
      await app.backUp(WHOLE);
      await app.remove(INGRESS);
      const advice =
        /Ingress default\/front; .* run `ordinal restore \S+ ingress\/front -n default`/;
      expect(await app.restore(WHOLE)).toMatch(refusalWith(advice.source));
      await app.remove(app.set);
      // Another spelling of a set still means the set with its volumes.
      expect(await app.restore({ set: 'StatefulSet/db' })).toMatch(
        refusalWith('statefulset/db -n default --exclude-kind=PersistentVolumeClaim'),
      );
      expect(await app.restore({ excludeKind: ['PersistentVolumeClaim'] })).toMatch(/^ok/);
      expect([app.images(), await app.read()]).toEqual(['db:1', 'new']);
      expect(await app.restore({ ...WHOLE, ...IN_PLACE })).toMatch(advice);
    }));

  // A released version has written these files. Never regenerate them.
  test('comes from a backup of each released plain format, and from an encrypted one', () =>
    play(async (app) => {
      const testing = join(import.meta.dirname, '../../../src/tools/backup/testing');
      const identityFiles = [join(testing, 'released-formats.key')];
      for (const [index, name] of ['db', 'raw', 'db', 'db'].entries()) {
        const from = join(testing, `format-${index + 1}-service.tar`);
        const service = addressOf('Service', name);
        await resultOf(app, { from, set: `svc/${name}`, identityFiles });
        expect(await app.site.get(service)).toMatchObject({ spec: { selector: { app: name } } });
        await app.remove(service);
      }
    }));
});

describe.skipIf(!hasGnuTar)('a restore in place after an upgrade', () => {
  test('asks before it stops a pod, and prints the rollback; its undo only says so', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      expect(await app.restore(IN_PLACE)).not.toContain('images');
      await app.edit({ template: { spec: { containers: containersOf('db:2') } } });
      const pods = podUids(app);
      expect(await app.restore({ ...IN_PLACE, confirm: async () => false })).toMatch(
        refusalWith('declined'),
      );
      expect(podUids(app)).toEqual(pods);
      expect(await app.restore(IN_PLACE)).toMatch(
        refusalWith('higher major version.*`ordinal rollout undo statefulset/db --to-revision=1'),
      );
      expect(await app.restore({ ...IN_PLACE, allowDataLoss: true })).toMatch(
        /^ok.* has db:2, but had db:1 .*`ordinal rollout undo statefulset\/db --to-revision=1 -n default`/,
      );
      const from = join(app.location, backupsOf(app)[1]!);
      const undone = await app.restore({ from, ...IN_PLACE, confirm: async () => false });
      expect(undone).toMatch(/^ok: the images stay as they are: .* had db:1 in the backup;/);
      expect(undone).not.toContain('rollout undo');
    }));
});

describe.skipIf(!hasGnuTar)('a namespace that is being deleted', () => {
  test('is named with what it waits for, also to a user who may not read it', () =>
    play(async (app) => {
      const shop = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'shop', finalizers: ['example.com/keep'] },
      };
      await app.start();
      await app.backUp();
      await app.site.create(shop);
      await app.remove(shop);
      const copy = { newNamespace: 'shop' };
      expect(await app.restore(copy)).toMatch(refusalWith('still being deleted.*example.com/keep'));
      const admit = ({ path }: { path: string }) => {
        if (/namespaces\/[^/]+$/.test(path)) throw statusError('Forbidden', 'not for this user');
      };
      expect(await app.restore(copy, { admit })).toMatch(refusalWith('still being deleted'));
    }));
});

describe.skipIf(!hasGnuTar)('a restore in place of empty PVCs', () => {
  const backUpAsItIs = async (app: SmallApplication) =>
    expect(
      await app.run(({ cluster, work }) =>
        backup(cluster, { to: app.location, ...WHOLE, ...work }),
      ),
    ).toMatch(/^ok/);
  const put = async ({ site }: SmallApplication, claim: string, text: string) =>
    writeFileSync(join(await site.directoryOf('default', claim), 'table'), text);

  test('leaves their workload running, and restores the others', () =>
    play(async (app) => {
      const other = setOf({ spec: { replicas: 2 } });
      other.metadata.name = 'other';
      other.spec.selector.matchLabels.app = 'other';
      await app.site.create(other);
      await app.start();
      await put(app, 'data-db-0', 'old');
      await backUpAsItIs(app);
      await put(app, 'data-db-0', 'new');
      const uid = async () => uidOf((await app.site.get(addressOf('Pod', 'other-1')))!);
      const before = await uid();
      const spared = /^ok.*StatefulSet default\/other is left running/;
      expect(await app.restore({ ...WHOLE, ...IN_PLACE })).toMatch(spared);
      expect(await app.restore({ set: 'sts/other', ...IN_PLACE })).toMatch(spared);
      expect(await app.restore({ set: 'sts/other', ordinal: 1 })).toMatch(spared);
      expect([await app.read(), await uid()]).toEqual(['old', before]);
    }));

  test.for([
    { title: 'one member has a file now', image: 'db:1', later: 'data-db-1' },
    { title: 'one member has a file in the backup', image: 'db:1', earlier: 'data-db-1' },
    { title: 'its program writes when it stops', image: 'redis:7' },
  ])('stops the whole set if $title', ({ image, earlier, later }) =>
    play(async (app) => {
      await app.start({ spec: { replicas: 2 }, pod: { containers: containersOf(image) } });
      if (earlier) await put(app, earlier, 'old');
      await backUpAsItIs(app);
      if (later) await put(app, later, 'new');
      const before = podUids(app);
      expect(await app.restore({ set: 'pvc/data-db-0', ...IN_PLACE })).not.toContain(
        'left running',
      );
      expect(await app.restore(IN_PLACE)).toMatch(/^ok/);
      expect(podUids(app).filter((uid) => before.includes(uid))).toEqual([]);
    }),
  );
});

test.skipIf(!hasGnuTar)('a verification in the wrong namespace gets no advice for a restore', () =>
  play(async (app) => {
    await app.start();
    await app.backUp();
    const wanted = { from: app.location, set: 'sts/db' };
    const outcome = await app.run(({ cluster, work }) =>
      verifyBackup({ ...cluster, namespace: 'shop' }, { ...wanted, ...work }),
    );
    expect(outcome).toMatch(/; namespace default has backups of that name; use -n default$/);
  }),
);

test.skipIf(!hasGnuTar)(
  'a backup file keeps the last backup after which all members were ready',
  () =>
    play(async (app) => {
      const to = join(app.stage.directory, 'db.tar');
      const files = () => readdirSync(app.stage.directory).filter((name) => name.endsWith('.tar'));
      const setReady = async (status: string) =>
        await app.site.patch(
          addressOf('Pod', 'db-0'),
          { status: { conditions: [{ type: 'Ready', status }] } },
          '/status',
        );
      await app.start();
      await app.backUp({ to });
      await app.backUp({ to });
      expect(files()).toEqual(['db.tar']);
      await setReady('False');
      await app.backUp({ to });
      const both = files();
      expect(both).toHaveLength(2);
      await app.backUp({ to, keep: 1 });
      expect(files()).toEqual(both);
      await setReady('True');
      await app.backUp({ to, keep: 1 });
      expect(files()).toEqual(['db.tar']);
    }),
);

test.skipIf(!hasGnuTar)(
  'a crashing member is not taken for ready just after a backup has restarted it',
  () =>
    play(async (app) => {
      const to = join(app.stage.directory, 'db.tar');
      const files = () => readdirSync(app.stage.directory).filter((name) => name.endsWith('.tar'));
      await app.start();
      await app.backUp({ to, withoutSnapshots: true });
      await app.backUp({ to, withoutSnapshots: true });
      expect(files()).toEqual(['db.tar']);
      const status = { conditions: [{ type: 'Ready', status: 'False' }] };
      await app.site.patch(addressOf('Pod', 'db-0'), { status }, '/status');
      // Its successor is ready at once, as a container without a probe is until it crashes.
      await app.backUp(
        { to, withoutSnapshots: true },
        onceAt(/^after DELETE .*\/jobs\//, app.settle),
      );
      expect(files()).toHaveLength(2);
    }),
);

test.skipIf(!hasGnuTar)('a restore names the last backup after which the members were ready', () =>
  play(async (app) => {
    const restored = async () => {
      return await app.run(({ cluster, work }) =>
        previewRestore(cluster, { from: app.location, set: 'sts/db', ...work }),
      );
    };
    await app.start();
    await app.backUp();
    expect(await restored()).not.toContain('were not ready');
    const status = { conditions: [{ type: 'Ready', status: 'False' }] };
    await app.site.patch(addressOf('Pod', 'db-0'), { status }, '/status');
    await app.backUp();
    const [good, bad] = backupsOf(app);
    expect(await restored()).toMatch(new RegExp(`not ready after the backup ${bad}.* ${good}`));
  }),
);
