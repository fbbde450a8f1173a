// Backups and restores of databases whose data is not, or not all, on their PVCs.
import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import type {
  BackupOptions,
  BackupResult,
} from '../../../src/tools/backup/create/backup-options.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { isUsableBackup } from '../../../src/tools/backup/format/backup-description.ts';
import { namespaceScope } from '../../../src/tools/backup/format/backup-format.ts';
import { backupViewForScope } from '../../../src/tools/backup/format/scope-view.ts';
import { listBackups } from '../../../src/tools/backup/read/read-backup.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import type { Command } from './command.ts';
import {
  addressOf,
  CLAIM,
  containersOf,
  forbid,
  setOf,
  type Faults,
  hasGnuTar,
  play,
  refusalWith,
  type SmallApplication,
} from './small-application.ts';

const POD = addressOf('Pod', 'db-0');
const ACCEPTED = { 'lint.ordinal.dev/accept-data-not-on-pvc': 'test data' };
const ON_NODE = { name: 'node', mountPath: '/var/lib/postgresql/data' };
const STOPPING = { withoutSnapshots: true };
const NOT_STORED = /^ok: .*the database is not in the backup.* in \/var\/lib\/postgresql\/data/;

const running = (image: string, more = {}) => ({
  pod: { containers: [{ ...containersOf(image)[0], ...more }] },
});
const uidOfPod = async ({ site }: SmallApplication) => (await site.get(POD))?.metadata.uid;
const backUp = (app: SmallApplication, options: Partial<BackupOptions> = {}) =>
  app.run(({ cluster, work }) =>
    backup(cluster, { to: app.location, set: 'sts/db', ...options, ...work }),
  );

/** The look compares the times of files with that of the container's start. */
async function markStarted({ site }: SmallApplication): Promise<void> {
  const { status } = (await site.get(POD)) as Pod;
  const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
  const containerStatuses = [{ ...status!.containerStatuses![0], state }];
  await site.patch(POD, { status: { containerStatuses } }, '/status');
}

async function resultOf(app: SmallApplication, options: Partial<BackupOptions>, faults?: Faults) {
  let result: BackupResult | undefined;
  const wanted = { to: app.location, set: 'sts/db', ...options };
  const text = await app.run(async ({ cluster, work }) => {
    result = await backup(cluster, { ...wanted, ...work });
  }, faults);
  expect(text).toMatch(/^ok/);
  return result!;
}

const lacking = async (...args: Parameters<typeof resultOf>) =>
  (await resultOf(...args)).leftOut.map(({ what }) => what);
const LACKS_DATABASE = ['the database of PVC default/data-db-0'];

describe.skipIf(!hasGnuTar)('a backup without its database', () => {
  test.for(['postgres:17', 'quay.io/coreos/etcd:v3.6.0'])('is partial: %s', (image) =>
    play(async (app) => {
      await app.start(running(image));
      expect([await lacking(app, {}), await lacking(app, STOPPING)]).toEqual([
        LACKS_DATABASE,
        LACKS_DATABASE,
      ]);
    }),
  );

  test('is partial with other files on the PVC only if the look succeeds', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      await markStarted(app);
      await app.write('not a file of the database');
      expect(await lacking(app, {})).toEqual(LACKS_DATABASE);
      let jobs = 0;
      const refuseFirstJob: Faults['admit'] = (request) => {
        if (request.method === 'POST' && request.path.endsWith('/jobs') && jobs++ === 0)
          throw statusError('Forbidden', 'not now');
      };
      expect(await lacking(app, {}, { admit: refuseFirstJob })).toEqual([]);
    }));

  test.for<[string, object, object?, object?]>([
    ['a guess', running('postgres:17', { command: ['/manager'] })],
    ['an unknown program', running('notes:1')],
    ['a Redis, which may not have saved yet', running('redis:7')],
    ['an excluded PVC', running('postgres:17'), { 'ordinal.dev/exclude-from-backup': 'true' }],
    ['an accepted finding', running('postgres:17'), {}, ACCEPTED],
  ])('is complete with %s', ([, shape, ofClaim = {}, ofSet = {}]) =>
    play(async (app) => {
      await app.start(shape);
      await markStarted(app);
      await app.site.patch(CLAIM, { metadata: { annotations: ofClaim } });
      await app.site.patch(app.set, { metadata: { annotations: ofSet } });
      expect(await lacking(app, {})).toEqual([]);
    }),
  );

  test('leaves the other namespaces complete', () =>
    play(async (app) => {
      await app.site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } });
      await app.site.create({ ...setOf(), metadata: { namespace: 'shop', name: 'db' } });
      await app.start(running('postgres:17'));
      await resultOf(app, { set: undefined });
      const [stored] = await listBackups((await openLocation(app.location, {})).place);
      const isComplete = (scope: string) => isUsableBackup(backupViewForScope(stored!, scope));
      const scopes = ['default.db', namespaceScope('default'), 'shop.db', namespaceScope('shop')];
      expect(scopes.map(isComplete)).toEqual([false, false, true, true]);
    }));

  test('on a hostPath concerns only its application and its namespace', () =>
    play(async (app) => {
      const { spec } = setOf(running('postgres:17', { volumeMounts: [ON_NODE] }));
      Object.assign(spec.template.spec, { volumes: [{ name: 'node', hostPath: { path: '/pg' } }] });
      const labels = { app: 'pg' };
      const template = { ...spec.template, metadata: { labels } };
      const deployment = addressOf('Deployment', 'pg', 'apps/v1');
      await app.site.create({
        ...deployment,
        spec: { selector: { matchLabels: labels }, template },
      });
      await app.start();
      expect(await lacking(app, { set: undefined })).toEqual([
        'the database of Deployment default/pg',
      ]);
      const [stored] = await listBackups((await openLocation(app.location, {})).place);
      const isComplete = (scope: string) => isUsableBackup(backupViewForScope(stored!, scope));
      const lacks = ['default.deployment.pg', namespaceScope('default')];
      const others = ['default.db', 'default.release.other', namespaceScope('kube-public'), 'all'];
      expect([...lacks, ...others].filter(isComplete)).toEqual(others);
      await app.site.patch(deployment, { metadata: { annotations: ACCEPTED } });
      expect(await lacking(app, { set: undefined })).toEqual([]);
    }));

  test('is partial once the transaction log has been seen in the container', () =>
    play(async (app) => {
      await app.start(running('zookeeper:3.9'));
      await markStarted(app);
      await app.write('1', 'myid');
      const uid = await uidOfPod(app);
      app.site.search = () => '/datalog\nend-of-search';
      expect(await lacking(app, {})).toEqual([]);
      app.site.search = () => '/datalog\n./version-2/log.1\nend-of-search';
      expect(await lacking(app, STOPPING)).toEqual(LACKS_DATABASE);
      expect(await uidOfPod(app)).toBe(uid);
    }));

  test.for(['backups', 'db.tar'])('keeps the last complete one in %s', (name) =>
    play(async (app) => {
      const options = { to: join(app.stage.directory, name), keep: 1 };
      await app.start(running('postgres:17'));
      await markStarted(app);
      await app.write('17', 'PG_VERSION');
      const complete = await resultOf(app, options);
      utimesSync(join(await app.site.directoryOf('default', 'data-db-0'), 'PG_VERSION'), 1, 1);
      await resultOf(app, options);
      const last = await resultOf(app, options);
      const { place } = await openLocation(options.to, {});
      expect(await place.list()).toEqual([complete.name, last.name]);
    }),
  );
});

describe.skipIf(!hasGnuTar)('a database that is outside its PVC', () => {
  test('keeps running through backups, a verification and a refused restore', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      const uid = await uidOfPod(app);
      expect(await backUp(app)).toMatch(NOT_STORED);
      expect(await backUp(app, STOPPING)).toMatch(NOT_STORED);
      const verified = await app.run(({ cluster, work }) =>
        verifyBackup(cluster, { from: app.location, withoutIsolation: true, ...work }),
      );
      expect(verified).toMatch(refusalWith('could not be verified: the backup has no file'));
      for (const options of [{ inPlace: true }, { ordinal: 0 }])
        expect(await app.restore(options)).toMatch(
          refusalWith('db-0 loses its data.*--allow-data'),
        );
      expect(await uidOfPod(app)).toBe(uid);
      expect(await app.restore({ inPlace: true, allowDataLoss: true })).toMatch(NOT_STORED);
    }));

  test('is not stopped although its finding is accepted, which only ends the warning', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      await app.site.patch(app.set, { metadata: { annotations: ACCEPTED } });
      const uid = await uidOfPod(app);
      expect(await backUp(app, STOPPING)).toMatch(/^ok: (?!.*not in the backup)/);
      expect(await uidOfPod(app)).toBe(uid);
    }));

  test('is believed to be on its PVC only if it has written files there since its start', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      await markStarted(app);
      await app.write('17', 'PG_VERSION');
      const file = join(await app.site.directoryOf('default', 'data-db-0'), 'PG_VERSION');
      utimesSync(file, 1, 1);
      expect(await backUp(app, STOPPING)).toMatch(NOT_STORED);
      await app.write('17', 'PG_VERSION');
      expect(await backUp(app, STOPPING)).toMatch(/^ok: stopping pod default\/db-0/);
    }));

  test('is not stopped behind a sidecar with its image, or behind another server', () =>
    play(async (app) => {
      const dumps = { name: 'dump', image: 'postgres:17', command: ['/nightly.sh'] };
      const containers = [
        dumps,
        { name: 'cache', image: 'redis:7' },
        ...containersOf('postgres:17'),
      ];
      await app.start({ pod: { containers } });
      await app.write('not a file of the database');
      const uid = await uidOfPod(app);
      expect(await backUp(app, STOPPING)).toMatch(NOT_STORED);
      expect(await uidOfPod(app)).toBe(uid);
    }));

  test('is restored without a question if a look finds its files, which a dry run does not take', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      await markStarted(app);
      await app.write('17', 'PG_VERSION');
      await app.backUp();
      const options = { from: app.location, set: 'sts/db', inPlace: true };
      const preview = ({ cluster, work }: Command) =>
        previewRestore(cluster, { ...options, ...work });
      const unseen = refusalWith('only the manifests were judged');
      const requests: string[] = [];
      const admit: Faults['admit'] = ({ method, path }) => void requests.push(`${method} ${path}`);
      expect(await app.run(preview, { admit })).toMatch(unseen);
      expect(requests.filter((request) => /^POST .*(jobs|pods)$/.test(request))).toEqual([]);
      expect(await app.restore({ inPlace: true }, forbid(/^POST .*jobs/))).toMatch(unseen);
      expect([await app.restore({ inPlace: true }), await app.read()]).toEqual([
        expect.stringMatching(/^ok/),
        'old',
      ]);
    }));

  test('only by a guess is stopped, with a warning, if its PVC has files', () =>
    play(async (app) => {
      await app.start(running('postgres:17', { command: ['/manager'] }));
      await app.write('rows');
      expect(await backUp(app, STOPPING)).toMatch(
        /^ok: .*probably not in the backup.*stopping pod/,
      );
    }));
});

describe.skipIf(!hasGnuTar)('a backup of Redis', () => {
  test('warns of unsaved keys only if the server has no save points', () =>
    play(async (app) => {
      await app.start(running('redis:7'));
      expect(await backUp(app)).toBe('ok: ');
      await app.edit(setOf(running('redis:7', { args: ['--save', ''] })).spec);
      expect(await backUp(app)).toMatch(
        /^ok: warning: Redis in StatefulSet default\/db.*appendonly/,
      );
    }));

  test('does not stop a server that would forget its keys', () =>
    play(async (app) => {
      const env = [{ name: 'PRETEND', value: 'locked' }];
      await app.start(running('redis:7', { args: ['--save', ''], env }));
      await app.write('older keys', 'dump.rdb');
      const uid = await uidOfPod(app);
      expect(await backUp(app, STOPPING)).toMatch(/^ok: warning: Redis.*no save points/);
      expect(await uidOfPod(app)).toBe(uid);
    }));

  test.for(['full', 'locked,not-first'])('is partial, and does not stop a server: %s', (value) =>
    play(async (app) => {
      await app.start(
        running('redis:7', { command: ['/start.sh'], env: [{ name: 'PRETEND', value }] }),
      );
      await app.write('keys', 'dump.rdb');
      const uid = await uidOfPod(app);
      expect(await lacking(app, STOPPING)).toEqual(['the latest writes of PVC default/data-db-0']);
      expect(await uidOfPod(app)).toBe(uid);
      await app.write('keys', 'appendonly.aof');
      expect(await lacking(app, STOPPING)).toHaveLength(value === 'full' ? 1 : 0);
    }),
  );

  const pretending = (value: string) => ({ env: [{ name: 'PRETEND', value }] });

  test.for([
    ['has an unknown password', pretending('locked')],
    ['also has no shell', pretending('locked,no-shell')],
    ['refuses BGSAVE', { args: ['--rename-command', 'BGSAVE', ''] }],
  ] as const)('is complete only if it stops a server that %s', ([, container]) =>
    play(async (app) => {
      await app.start(running('redis:7', container));
      await app.write('keys', 'dump.rdb');
      const uid = await uidOfPod(app);
      expect(await lacking(app, {})).toEqual(['the latest writes of PVC default/data-db-0']);
      expect(await lacking(app, STOPPING)).toEqual([]);
      expect(await uidOfPod(app)).not.toBe(uid);
    }),
  );

  test.for<[string, boolean]>([
    ['DB saved on disk\nBackground saving error', false],
    ['Background saving terminated by signal 9', false],
    ['Background saving error\nDB saved on disk', true],
  ])('stops a server that cannot be asked, and has logged %j: %s', ([log, isStopped]) =>
    play(async (app) => {
      await app.start(running('redis:7', pretending('locked')));
      await app.write('keys', 'dump.rdb');
      app.site.logs.set('default/db-0', log);
      const uid = await uidOfPod(app);
      expect(await lacking(app, STOPPING)).toHaveLength(isStopped ? 0 : 1);
      expect((await uidOfPod(app)) !== uid).toBe(isStopped);
    }),
  );

  test('is partial if a server that saves only when it stops is killed', () =>
    play(async (app) => {
      await app.start(running('redis:7', pretending('locked')));
      await app.write('keys', 'dump.rdb');
      const interfere = async (step: string) => {
        if (!/^before POST .*db-0\/eviction/.test(step)) return;
        const [shown] = ((await app.site.get(POD)) as Pod).status?.containerStatuses ?? [];
        const state = { running: null, terminated: { exitCode: 137, reason: 'Error' } };
        const containerStatuses = shown ? [{ ...shown, state }] : [];
        await app.site.patch(POD, { status: { containerStatuses } }, '/status');
      };
      const { leftOut } = await resultOf(app, STOPPING, { interfere });
      expect(leftOut).toMatchObject([{ reason: expect.stringContaining('exited with code 137') }]);
    }));
});

test.skipIf(!hasGnuTar).for<[string, boolean]>([
  ['/data', true],
  ['/store', false],
])('a Redis in an unknown image with an empty PVC at %s is stopped: %s', ([mountPath, isStopped]) =>
  play(async (app) => {
    const volumeMounts = [{ name: 'data', mountPath }];
    await app.start(running('sessions:1', { command: ['redis-server'], volumeMounts }));
    const uid = await uidOfPod(app);
    const text = await backUp(app, STOPPING);
    expect([(await uidOfPod(app)) !== uid, text.includes('CONFIG GET dir')]).toEqual([
      isStopped,
      !isStopped,
    ]);
  }),
);

test.skipIf(!hasGnuTar)(
  'a server that is down does not hide a second one that a stop would erase',
  () =>
    play(async (app) => {
      const [first] = containersOf('postgres:17');
      await app.start({ pod: { containers: [first, { ...first, name: 'second' }] } });
      const { status } = (await app.site.get(POD)) as Pod;
      const [shown] = status!.containerStatuses!;
      const containerStatuses = [
        { ...shown, name: first!.name, state: { waiting: { reason: 'CrashLoopBackOff' } } },
        { ...shown, name: 'second', state: { running: { startedAt: '2020-01-01T00:00:00Z' } } },
      ];
      await app.site.patch(POD, { status: { containerStatuses } }, '/status');
      await app.write('not a file of the database');
      const before = await uidOfPod(app);
      expect(await backUp(app, STOPPING)).toMatch(/^ok/);
      expect(await uidOfPod(app)).toBe(before);
    }),
);
