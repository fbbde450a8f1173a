// Retention keeps the source of a restore until that restore has ended, and no longer.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { operationContextOf } from '../../../src/core/volume-copy/operation-context.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { abortRestores } from '../../../src/tools/backup/restore/abort-restore.ts';
import { pruneBackups } from '../../../src/tools/backup/retention/prune-backups.ts';
import { releaseHold } from '../../../src/tools/backup/retention/release-hold.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import {
  addressOf,
  CLAIM,
  hasGnuTar,
  play,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const WRITING = /^after .*filled-from/;
const UNPACKING = /^after PATCH .*unpacking/;
const CREATING = /^after POST \S*persistentvolumeclaims/;
const killedAt = (step: RegExp): Faults => ({ interruption: { type: 'kill', step } });
const interruptedAt = (step: RegExp): Faults => ({ interruption: { type: 'interrupt', step } });

/** Takes a good backup, and then one of bad data. */
async function twoBackups(app: SmallApplication, set = 'namespace/default') {
  await app.start();
  await app.backUp({ set });
  const { place } = await openLocation(app.location, {});
  const [source = ''] = await place.list();
  const nightly = (keep?: number) =>
    app.run(({ cluster, work }) => backup(cluster, { to: app.location, set, keep, ...work }));
  await nightly();
  return {
    source,
    from: join(app.location, source),
    nightly,
    isKept: async () => (await place.list()).includes(source),
    prune: () => pruneBackups({ place }, { keep: 1 }, operationContextOf({})),
  };
}

describe.skipIf(!hasGnuTar)('the source of a restore', () => {
  test.for([false, true])(
    'outlasts backups and prunes until the restore is finished (discardPrevious: %s)',
    (discardPrevious) =>
      play(async (app) => {
        const { from, nightly, prune, isKept } = await twoBackups(app);
        const options = { from, inPlace: true, discardPrevious };
        expect(await app.restore(options, killedAt(WRITING))).toBe('killed');
        expect(await nightly(1)).toMatch(/is kept, because its restore .* has not ended/);
        await prune();
        expect(await app.restore(options)).toMatch(/^ok/);
        expect(await app.read()).toBe('old');
        await nightly();
        await prune();
        expect(await isKept()).toBe(false);
      }),
  );

  test('is let go when another backup has taken its place', () =>
    play(async (app) => {
      const { from, prune, isKept } = await twoBackups(app);
      const options = { inPlace: true, discardPrevious: true };
      const [, other = ''] = await (await openLocation(app.location, {})).place.list();
      await app.restore({ ...options, from }, killedAt(WRITING));
      await app.stage.time.pass(120_000);
      expect(await app.restore({ ...options, from: join(app.location, other) })).toMatch(/^ok/);
      await prune();
      expect(await isKept()).toBe(false);
    }));

  test('is let go when the restore is called off', () =>
    play(async (app) => {
      const { from, prune, isKept } = await twoBackups(app);
      await app.restore({ from, inPlace: true, discardPrevious: true }, killedAt(UNPACKING));
      await prune();
      expect(await isKept()).toBe(true);
      expect(await app.run(({ cluster, work }) => abortRestores(cluster, 'db', work))).toMatch(
        /^ok/,
      );
      await prune();
      expect(await isKept()).toBe(false);
    }));

  test('is let go when the restore is refused', () =>
    play(async (app) => {
      const { from, prune, isKept } = await twoBackups(app);
      expect(await app.restore({ from })).toMatch(/^refused/);
      await prune();
      expect(await isKept()).toBe(false);
    }));

  test('is kept by the marks in the cluster if the restore cannot write to the location', () =>
    play(async (app) => {
      const { from, nightly, isKept } = await twoBackups(app);
      // Not even root can write a file in the place of a directory.
      const obstacle = join(from, 'restores.json.part');
      mkdirSync(obstacle);
      await app.restore({ from, inPlace: true, discardPrevious: true }, killedAt(WRITING));
      rmSync(obstacle, { recursive: true });
      expect(await nightly(1)).toMatch(/has not ended.*ordinal why/);
      expect(await isKept()).toBe(true);
    }));

  test.for([killedAt, interruptedAt])('is kept while missing PVCs are created (%#)', (fault) =>
    play(async (app) => {
      const { from, prune, isKept } = await twoBackups(app);
      await app.remove(app.set, CLAIM);
      expect(await app.restore({ from }, fault(CREATING))).not.toMatch(/^ok/);
      await prune();
      expect(await app.restore({ from })).toMatch(/^ok/);
      expect(await app.read()).toBe('old');
      await prune();
      expect(await isKept()).toBe(false);
    }),
  );

  test.for(['released', 'deleted'])('is kept for an unfinished copy until that is %s', (end) =>
    play(async (app) => {
      const { source, from, nightly, isKept } = await twoBackups(app, 'statefulset/db');
      await app.restore({ from, newNamespace: 'staging' }, interruptedAt(CREATING));
      expect(await nightly(1)).toContain(`backup release ${from}`);
      expect(await isKept()).toBe(true);
      if (end === 'released')
        expect(await releaseHold(await openLocation(from, {}))).toEqual({ released: source });
      else {
        await app.remove({ ...addressOf('Namespace', ''), metadata: { name: 'staging' } });
        await app.stage.time.pass(60_000);
      }
      await nightly(1);
      expect(await isKept()).toBe(false);
    }),
  );

  test('is not replaced in a backup file', () =>
    play(async (app) => {
      const file = `${app.location}.tar`;
      await app.start();
      await app.backUp({ to: file });
      const [source] = await (await openLocation(file, {})).place.list();
      await app.restore({ from: file, newNamespace: 'staging' }, killedAt(CREATING));
      await app.backUp({ to: file });
      expect(await (await openLocation(file, {})).place.list()).toEqual([
        source,
        expect.any(String),
      ]);
    }));
});
