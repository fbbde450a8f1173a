// A backup is complete only if its snapshots have the data: flushed, and from one moment.
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import type { BackupOptions } from '../../../src/tools/backup/create/backup-options.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import {
  addressOf,
  CLAIM_SPEC,
  containersOf,
  hasGnuTar,
  play,
  type Faults,
  type SetShape,
  type SmallApplication,
} from './small-application.ts';

const POD = addressOf('Pod', 'db-0');

async function start(app: SmallApplication, shape: SetShape, file: string): Promise<void> {
  await app.start(shape);
  const { status } = (await app.site.get(POD)) as Pod;
  const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
  const containerStatuses = [{ ...status!.containerStatuses![0], state }];
  await app.site.patch(POD, { status: { containerStatuses } }, '/status');
  await app.write('rows', file);
}

async function backUp(app: SmallApplication, options: Partial<BackupOptions>, faults?: Faults) {
  const uidOfPod = async () => (await app.site.get(POD))?.metadata.uid;
  const before = await uidOfPod();
  let leftOut: string[] = [];
  const outcome = await app.run(async ({ cluster, work }) => {
    const result = await backup(cluster, { to: app.location, set: 'sts/db', ...options, ...work });
    leftOut = result.leftOut.map(({ what }) => what);
  }, faults);
  expect(outcome).toMatch(/^ok/);
  return { leftOut, outcome, wasStopped: before !== (await uidOfPod()) };
}

describe.skipIf(!hasGnuTar)('PostgreSQL with its log on a second PVC', () => {
  const DATA = '/var/lib/postgresql/data';
  const TORN = ['data', 'log'].map((name) => `a consistent copy of PVC default/${name}-db-0`);
  const WAL_DIR = [{ name: 'POSTGRES_INITDB_WALDIR', value: '/wal/pg' }];
  const withoutGroups: Faults = {
    admit({ method, path }) {
      if (method === 'POST' && path.includes('volumegroupsnapshots'))
        throw statusError('Forbidden', 'not for this user');
    },
  };
  const postgres = (app: SmallApplication, { env = WAL_DIR, logAt = '/wal', pod = {} } = {}) => {
    const volumeMounts = [
      { name: 'data', mountPath: DATA },
      { name: 'log', mountPath: logAt },
    ];
    const containers = [{ name: 'main', image: 'postgres:17.1', env, volumeMounts }];
    const volumeClaimTemplates = volumeMounts.map(({ name }) => ({
      metadata: { name },
      spec: CLAIM_SPEC,
    }));
    return start(
      app,
      { pod: { containers, ...pod }, spec: { volumeClaimTemplates } },
      'PG_VERSION',
    );
  };

  test('is complete with a group snapshot, and keeps running', () =>
    play(async (app) => {
      await postgres(app);
      for (const allowDowntime of [false, true])
        expect(await backUp(app, { allowDowntime })).toMatchObject({
          leftOut: [],
          wasStopped: false,
        });
    }));

  test('is partial with separate snapshots, and complete after the printed remedy', () =>
    play(async (app) => {
      await postgres(app);
      expect(await backUp(app, {}, withoutGroups)).toEqual({
        leftOut: TORN,
        outcome: expect.stringContaining('With --allow-downtime'),
        wasStopped: false,
      });
      const stopped = await backUp(app, { allowDowntime: true }, withoutGroups);
      expect(stopped).toMatchObject({ leftOut: [], wasStopped: true });
    }));

  test('gets its snapshots if it may not stop', () =>
    play(async (app) => {
      await postgres(app);
      await app.site.create({
        ...addressOf('PodDisruptionBudget', 'db', 'policy/v1'),
        spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'db' } } },
      });
      await app.settle();
      expect(await backUp(app, { allowDowntime: true }, withoutGroups)).toEqual({
        leftOut: TORN,
        outcome: expect.stringContaining('snapshots are taken instead of a stop'),
        wasStopped: false,
      });
    }));

  test('is complete while it is scaled to zero', () =>
    play(async (app) => {
      await postgres(app);
      await app.edit({ replicas: 0 });
      expect((await backUp(app, {}, withoutGroups)).leftOut).toEqual([]);
    }));

  test('is recognized by a mount at pg_wal', () =>
    play(async (app) => {
      await postgres(app, { env: [], logAt: `${DATA}/pg_wal` });
      expect((await backUp(app, {}, withoutGroups)).leftOut).toEqual(TORN);
    }));

  test('is recognized by the link pg_wal, also in an image without a shell', () =>
    play(async (app) => {
      await postgres(app, { env: [] });
      expect((await backUp(app, {}, withoutGroups)).leftOut).toEqual([]);
      symlinkSync('/wal/pg', join(await app.site.directoryOf('default', 'data-db-0'), 'pg_wal'));
      expect((await backUp(app, {}, withoutGroups)).leftOut).toEqual(TORN);
    }));
});

describe.skipIf(!hasGnuTar)('the dump of a Redis that does not flush it', () => {
  /** Returns the backup's result, and its flushes and requests for snapshots in their order. */
  async function stepsOf(app: SmallApplication, claim = {}) {
    await start(app, { pod: { containers: containersOf('redis:6.2') }, claim }, 'dump.rdb');
    const steps: string[] = [];
    const answer = app.site.sync;
    app.site.sync = (command) => (steps.push(command.join(' ')), answer(command));
    const result = await backUp(
      app,
      {},
      {
        onScript(script) {
          if (script.startsWith('sync')) steps.push(script);
        },
        admit({ method, path }) {
          if (method === 'POST' && path.endsWith('/volumesnapshots')) steps.push('snapshot');
        },
      },
    );
    return { ...result, steps: steps.slice(-2) };
  }

  test('is flushed in its pod before the snapshot', () =>
    play(async (app) => {
      const steps = ['sync -f /data', 'snapshot'];
      expect(await stepsOf(app)).toMatchObject({ leftOut: [], steps });
    }));

  test('is flushed by a helper pod if the image has no sync', () =>
    play(async (app) => {
      app.site.sync = () => 127;
      const steps = ['sync -f /volumes/0', 'snapshot'];
      expect(await stepsOf(app)).toMatchObject({ leftOut: [], steps });
      expect(app.site.pods.map(({ metadata }) => metadata.name)).toEqual(['db-0']);
    }));

  test('makes the backup partial if nothing can flush it', () =>
    play(async (app) => {
      app.site.sync = () => 127;
      const { leftOut } = await stepsOf(app, { accessModes: ['ReadWriteOncePod'] });
      expect(leftOut).toEqual(['the latest writes of PVC default/data-db-0']);
      expect((await backUp(app, { withoutSnapshots: true })).leftOut).toEqual([]);
    }));
});
