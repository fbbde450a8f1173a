// The refusals of a restore that meets a PVC or a volume that it has not created.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../src/core/base/clock.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import {
  CLAIM,
  CLAIM_SPEC,
  forbid,
  hasGnuTar,
  onceAt,
  play,
  refusalWith,
  type SmallApplication,
} from './small-application.ts';
import { LEASE_OVER_MS } from './stage.ts';

const BEFORE_CLAIM = /^before POST \S*claims /;
const MANUAL = { storageClassName: 'manual' };
const EXCLUDED = { metadata: { annotations: { 'ordinal.dev/exclude-from-backup': 'true' } } };

/** Lets the controllers react to a change, while the command waits at one of its steps. */
const andSettle = ({ stage }: SmallApplication, change: Promise<unknown>) =>
  change.then(() => sleep(stage.time.clock, 2000));

const afterLoss = (story: (app: SmallApplication) => Promise<void>) => () =>
  play(async (app) => {
    await app.start();
    await app.backUp();
    await app.remove(app.set, CLAIM);
    await story(app);
  });

describe.skipIf(!hasGnuTar)('a restore of a lost PVC', () => {
  test(
    'keeps a PVC that was bound to an existing volume meanwhile',
    afterLoss(async (app) => {
      writeFileSync(join(await app.site.addVolume('found', MANUAL), 'table'), 'found');
      const create = () =>
        andSettle(app, app.site.create({ ...CLAIM, spec: { ...CLAIM_SPEC, ...MANUAL } }));
      expect(await app.restore({}, onceAt(BEFORE_CLAIM, create))).toMatch(
        refusalWith('already exist'),
      );
      expect(await app.read()).toBe('found');
    }),
  );

  test(
    'does not choose between two reserved volumes',
    afterLoss(async (app) => {
      const reserved = { storageClassName: 'local', claimRef: CLAIM.metadata };
      await app.site.addVolume('empty', reserved);
      writeFileSync(join(await app.site.addVolume('newer', reserved), 'table'), 'newer');
      expect(await app.restore()).toMatch(refusalWith('empty, newer are all reserved'));
      const empty = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'empty' } };
      await app.site.patch(empty, { spec: { claimRef: { name: 'later' } } });
      expect(await app.restore()).toMatch(/^ok/);
      expect(await app.read()).toBe('newer');
    }),
  );

  test('keeps the class of a claim template that names a Released volume', () =>
    play(async (app) => {
      await app.site.addVolume('own', MANUAL);
      await app.start({ claim: { ...MANUAL, volumeName: 'own' } });
      await app.backUp({ withoutSnapshots: true });
      await app.remove(app.set, CLAIM);
      expect(await app.restore()).toMatch(/^ok/);
      expect(await app.site.get(app.set)).toMatchObject({
        spec: { volumeClaimTemplates: [{ spec: MANUAL }] },
      });
    }));

  test(
    'keeps a PVC that was provisioned with files meanwhile',
    afterLoss(async (app) => {
      const { site } = app;
      site.onVolume = (name) => writeFileSync(join(site.directoryOfVolume(name), 'table'), 'found');
      const metadata = {
        ...CLAIM.metadata,
        annotations: { 'volume.kubernetes.io/selected-node': 'source-0' },
      };
      const create = () => andSettle(app, site.create({ ...CLAIM, metadata, spec: CLAIM_SPEC }));
      expect(await app.restore({}, onceAt(BEFORE_CLAIM, create))).toMatch(
        refusalWith('again to keep those files'),
      );
      expect(await app.read()).toBe('found');
    }),
  );

  test(
    'stops at an unexamined PVC that it cannot remove',
    afterLoss(async (app) => {
      await app.restore({}, { interruption: { type: 'kill', step: /^after POST \S*claims / } });
      await app.stage.time.pass(LEASE_OVER_MS);
      expect(await app.restore({}, forbid(/^DELETE \S*claims/))).toMatch(
        refusalWith('cannot be removed safely'),
      );
      expect(app.images()).toBe('');
    }),
  );

  test(
    'does not start the set if the filled PVC is deleted',
    afterLoss(async (app) => {
      const prune = onceAt(/^after DELETE \S*ordinal-blocker/, () =>
        andSettle(app, app.site.delete(CLAIM)),
      );
      expect(await app.restore({}, prune)).toMatch(refusalWith('data-db-0: it was deleted during'));
      expect(app.images()).toBe('');
    }),
  );

  test(
    'in place does not write files to a raw block volume',
    afterLoss(async (app) => {
      await app.site.addVolume('disk', { ...MANUAL, volumeMode: 'Block' });
      await app.site.create({ ...CLAIM, spec: { ...CLAIM_SPEC, ...MANUAL, volumeMode: 'Block' } });
      await app.settle();
      expect(await app.restore({ inPlace: true })).toMatch(refusalWith('different volumeMode'));
    }),
  );

  test(
    'in place is no success while a reserved volume still has its own data',
    afterLoss(async (app) => {
      const reserved = { storageClassName: 'local', claimRef: CLAIM.metadata };
      writeFileSync(join(await app.site.addVolume('found', reserved), 'table'), 'found');
      await app.start({ spec: { replicas: 0 } });
      expect(await app.restore({ inPlace: true })).toMatch(
        refusalWith('has not been replaced yet'),
      );
      expect(await app.read()).toBe('found');
    }),
  );

  test(
    'for a verification does not fill a hand-written volume that has appeared',
    afterLoss(async (app) => {
      const add = () => andSettle(app, app.site.addVolume('spare', { storageClassName: 'local' }));
      const options = { from: app.location, withoutIsolation: true };
      const outcome = await app.run(
        ({ cluster, work }) => verifyBackup(cluster, { ...options, ...work }),
        onceAt(BEFORE_CLAIM, add),
      );
      expect(outcome).toMatch(refusalWith('would take the existing PersistentVolume spare'));
      expect(readdirSync(app.site.directoryOfVolume('spare'))).toEqual([]);
    }),
  );
});

describe.skipIf(!hasGnuTar)('a restore onto a hand-written volume', () => {
  const OWN = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'own' } };

  /** Returns the path of the file, which the Released volume still has. */
  async function lose(app: SmallApplication, claimPatch = {}): Promise<string> {
    const directory = await app.site.addVolume('own', MANUAL);
    await app.start({ claim: { ...MANUAL, volumeName: 'own' } });
    await app.site.patch(CLAIM, claimPatch);
    await app.backUp({ withoutSnapshots: true });
    await app.remove(app.set, CLAIM);
    return join(directory, 'table');
  }

  test('starts nothing on files that may be a partial copy', () =>
    play(async (app) => {
      const table = await lose(app);
      await app.site.patch(OWN, {
        metadata: { annotations: { 'ordinal.dev/unfinished-copy': 'earlier' } },
      });
      expect(await app.restore()).toMatch(/^refused: .*An interrupted restore has written/);
      expect([app.images(), readFileSync(table, 'utf8')]).toEqual(['', 'new']);
    }));

  test('creates no empty PVC in the place of one whose data was excluded', () =>
    play(async (app) => {
      await lose(app, EXCLUDED);
      const from = join(app.location, readdirSync(app.location)[0]!);
      expect(await app.restore({ from, set: 'pvc/data-db-0' })).toMatch(
        refusalWith('has no data of PVC'),
      );
      expect(await app.restore({}, forbid(/^POST .*"volumeName":"own"/))).toMatch(
        refusalWith('not for this user'),
      );
      expect(await app.site.get(CLAIM)).toBeUndefined();
    }));

  test.for([/claimRef/, /unfinished-copy":"/])(
    'succeeds although Kubernetes changes the volume before the patch %s',
    (patch) =>
      play(async (app) => {
        rmSync(await lose(app));
        const step = new RegExp(`^before PATCH \\S*volumes/own .*${patch.source}`);
        const change = () => app.site.patch(OWN, { metadata: { labels: { changed: 'true' } } });
        expect(await app.restore({}, onceAt(step, change))).toMatch(/^ok/);
        expect(await app.read()).toBe('old');
      }),
  );
});
