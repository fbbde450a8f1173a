// Backups and restores of databases whose data is not, or not all, on their PVCs.
import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { backup, type BackupOptions } from '../../../src/tools/backup/create/backup.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import {
  addressOf,
  containersOf,
  hasGnuTar,
  play,
  refusalWith,
  type SmallApplication,
} from './small-application.ts';

const POD = addressOf('Pod', 'db-0');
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
      const annotations = { 'lint.ordinal.dev/accept-data-not-on-pvc': 'test data' };
      await app.site.patch(app.set, { metadata: { annotations } });
      const uid = await uidOfPod(app);
      expect(await backUp(app, STOPPING)).toMatch(/^ok: (?!.*not in the backup)/);
      expect(await uidOfPod(app)).toBe(uid);
    }));

  test('is believed to be on its PVC only if it has written files there since its start', () =>
    play(async (app) => {
      await app.start(running('postgres:17'));
      const { status } = (await app.site.get(POD)) as Pod;
      const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
      const containerStatuses = [{ ...status!.containerStatuses![0], state }];
      await app.site.patch(POD, { status: { containerStatuses } }, '/status');
      await app.write('17', 'PG_VERSION');
      const file = join(await app.site.directoryOf('default', 'data-db-0'), 'PG_VERSION');
      utimesSync(file, 1, 1);
      expect(await backUp(app, STOPPING)).toMatch(NOT_STORED);
      await app.write('17', 'PG_VERSION');
      expect(await backUp(app, STOPPING)).toMatch(/^ok: stopping pod default\/db-0/);
    }));

  test('only by a guess is stopped, with a warning', () =>
    play(async (app) => {
      await app.start(running('postgres:17', { command: ['/manager'] }));
      expect(await backUp(app, STOPPING)).toMatch(
        /^ok: .*probably not in the backup.*stopping pod/,
      );
    }));
});

describe.skipIf(!hasGnuTar)('a backup of Redis', () => {
  test('warns of unsaved keys, unless the server is stopped', () =>
    play(async (app) => {
      await app.start(running('redis:7'));
      expect(await backUp(app)).toMatch(
        /^ok: warning: Redis in StatefulSet default\/db.*appendonly/,
      );
      expect(await backUp(app, STOPPING)).not.toContain('appendonly');
    }));
});
