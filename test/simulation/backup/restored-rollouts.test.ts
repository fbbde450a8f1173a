// Sets that are backed up, restored and verified in the middle of a rollout.
import { describe, expect, test } from 'vitest';
import { sleep, systemClock } from '../../../src/core/base/clock.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { previewRestore } from '../../../src/tools/backup/restore/restore-preview.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import { BAD_FILE, Crashes } from './crashes.ts';
import {
  addressOf,
  containersOf,
  hasGnuTar,
  onceAt,
  play,
  type SmallApplication,
} from './small-application.ts';

const templateOf = (image: string, pod?: object) => ({
  spec: { containers: containersOf(image), ...pod },
});
const partitionAt = (partition: number) => ({ updateStrategy: { rollingUpdate: { partition } } });
/** A simulated pod with a readiness gate never becomes ready. */
const BROKEN = templateOf('broken', { readinessGates: [{ conditionType: 'never' }] });
const PARALLEL = { podManagementPolicy: 'Parallel' };

/** Updates the members from each ordinal on to an image, and then pauses the set. */
async function pauseAfter(app: SmallApplication, steps: readonly (readonly [number, string])[]) {
  for (const [ordinal, image] of steps)
    await app.edit({ template: templateOf(image), ...partitionAt(ordinal) });
  await app.edit({ paused: true, ...partitionAt(0) });
}

const verify = (app: SmallApplication) =>
  app.run(({ cluster, work }) =>
    verifyBackup(cluster, { from: app.location, withoutIsolation: true, ...work }),
  );

const AWAITED = /^ok: .*waiting, because the rollout/;

async function beginSlowRollout(app: SmallApplication) {
  await app.start({ spec: { replicas: 4 } });
  await app.backUp();
  const { onStart } = app.site;
  app.site.onStart = async (pod) => {
    await onStart(pod);
    if (pod.metadata.name?.startsWith('db-')) await sleep(systemClock, 50_000);
  };
  await app.site.patch(app.set, { spec: { template: templateOf('db:1.1') } });
  await app.stage.time.pass(10_000);
}

const crashOnBadFiles = (app: SmallApplication) => new Crashes(app.stage, app.site);

describe.skipIf(!hasGnuTar)('a rollout', () => {
  test('OS-334: of a paused OrdinalSet returns with three revisions, and can be resumed', () =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet', spec: { replicas: 3, revisionHistoryLimit: 0 } });
      await pauseAfter(app, [
        [1, 'db:2'],
        [2, 'db:3'],
      ]);
      await app.backUp();
      await app.remove(app.set, ...(await app.site.list('v1', 'PersistentVolumeClaim')));
      expect(await app.restore()).toBe('ok: ');
      expect(app.images()).toBe('db:1 db:2 db:3');
      expect((await app.site.get(app.set))?.metadata.annotations ?? {}).toEqual({});
      await app.remove(addressOf('Pod', 'db-1'), addressOf('Pod', 'db-2'));
      expect(app.images()).toBe('db:1 db:2 db:3');
      await app.edit({ paused: false });
      expect(app.images()).toBe('db:3 db:3 db:3');
    }));

  test('that was reverted during a pause keeps its updated member, also after a killed restore', () =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet', spec: { replicas: 2 } });
      await pauseAfter(app, [[1, 'db:2']]);
      await app.edit({ template: templateOf('db:1') });
      await app.backUp();
      const interruption = { type: 'kill', step: /^after PATCH .*spec\/template/ } as const;
      await app.restore({ newNamespace: 'copy' }, { interruption });
      expect(await app.restore({ newNamespace: 'copy' })).toMatch(/^ok/);
      expect(app.images('copy')).toBe('db:1 db:2');
    }));

  test.for([{}, PARALLEL])('of a stuck OrdinalSet returns with its healthy members: %o', (spec) =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet', spec: { replicas: 3, ...spec } });
      await app.edit({ template: BROKEN });
      await app.backUp();
      expect(await app.restore({ newNamespace: 'copy' })).toMatch(
        /^ok: addresses in volumes are not checked, [^;]*; --isolated [^;]* rehearse$/,
      );
      await app.stage.time.pass(120_000);
      expect(app.images('copy')).toBe('db:1 db:1 broken');
    }),
  );

  test('that advances during the backup moves no member back to an older revision', () =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet', spec: { replicas: 3 } });
      await app.edit({ template: BROKEN });
      const ready = { status: { conditions: [{ type: 'Ready', status: 'True' }] } };
      await app.backUp(
        {},
        onceAt(/^before POST/, () => app.site.patch(addressOf('Pod', 'db-2'), ready, '/status')),
      );
      expect(app.images()).toBe('db:1 broken broken');
      await app.restore({ newNamespace: 'copy' });
      expect(app.images('copy').split(' ')[1]).not.toBe('db:1');
    }));

  test.for([
    ['StatefulSet', 'db:1 db:1 broken', /^ok: .*healthy db-1 would return.*copied while it ran/],
    ['OrdinalSet', 'db:1 db:1 broken', /^ok: .*stopping pod default\/db-1/],
  ] as const)(
    'of a stuck %s gives no healthy member its template in a backup without snapshots',
    ([kind, images, outcome]) =>
      play(async (app) => {
        await app.start({ kind, spec: { replicas: 3, ...PARALLEL } });
        const spec = { minAvailable: 0, selector: { matchLabels: { app: 'db' } } };
        await app.site.create({ ...addressOf('PodDisruptionBudget', 'db', 'policy/v1'), spec });
        await app.edit({ template: BROKEN });
        await app.stage.time.pass(130_000);
        await app.write('rows');
        const options = {
          to: app.location,
          set: `${kind}/db`.toLowerCase(),
          withoutSnapshots: true,
        };
        const backUp = app.run(({ cluster, work }) => backup(cluster, { ...options, ...work }));
        expect([await backUp, app.images()]).toEqual([expect.stringMatching(outcome), images]);
      }),
  );

  test('that is paused gives the next pod a new override, whose Secret a backup looks for', () =>
    play(async (app) => {
      await app.start({ kind: 'OrdinalSet' });
      const containers = [{ name: 'main', envFrom: [{ secretRef: { name: 'absent' } }] }];
      const overrides = [{ ordinals: [0], template: { spec: { containers } } }];
      await app.edit({ paused: true, template: templateOf('db:2'), overrides });
      const options = { to: app.location, set: 'oset/db', withoutSnapshots: true };
      const outcome = await app.run(({ cluster, work }) =>
        backup(cluster, { ...options, ...work }),
      );
      expect(outcome).toMatch(/^ok: .*needs Secret absent.*copied while it ran/);
    }));

  test('of a stuck StatefulSet has to be rolled back before a restore in place', () =>
    play(async (app) => {
      await app.start({ spec: { replicas: 2 } });
      await app.backUp();
      await app.edit({ template: BROKEN });
      for (const options of [{ inPlace: true }, { ordinal: 0 }])
        expect(await app.restore(options)).toMatch(/^refused: .*healthy db-0.*--to-revision=1/);
      expect([app.images(), await app.read()]).toEqual(['db:1 broken', 'new']);
      await app.edit({ template: templateOf('db:1', { readinessGates: null }) });
      expect(await app.restore({ inPlace: true })).toMatch(/^ok/);
      expect([app.images(), await app.read()]).toEqual(['db:1 db:1', 'old']);
    }));

  test.for([{ inPlace: true }, { ordinal: 0 }])('that is only slow is awaited by %o', (options) =>
    play(async (app) => {
      await beginSlowRollout(app);
      expect(await app.restore(options)).toMatch(AWAITED);
      expect(await app.read()).toBe('old');
    }),
  );

  test.for([{ inPlace: true }, { ordinal: 0 }])('that is only slow passes a dry run: %o', (how) =>
    play(async (app) => {
      await beginSlowRollout(app);
      const options = { from: app.location, set: 'sts/db', ...how };
      const preview = app.run(({ cluster, work }) =>
        previewRestore(cluster, { ...options, ...work }),
      );
      expect([await preview, await app.read()]).toEqual([expect.stringMatching(AWAITED), 'new']);
    }),
  );

  test.for([
    ['db:1', /^ok/, ['db:1 db:1', 'old']],
    ['db:1.1', /^refused: .*healthy db-0/, ['db:2 db:1.1', 'new']],
  ] as const)(
    "that crashes on converted data is finished by a restore only with the backup's template: %s",
    ([image, result, state]) =>
      play(async (app) => {
        await app.start({ spec: { replicas: 2 } });
        await app.backUp();
        await app.edit({ template: templateOf('db:2') });
        await app.stage.time.pass(120_000);
        await app.write('', BAD_FILE);
        crashOnBadFiles(app);
        const updateStrategy = { type: 'OnDelete', rollingUpdate: null };
        await app.edit({ template: templateOf(image), updateStrategy });
        await app.remove(addressOf('Pod', 'db-1'));
        await app.stage.time.pass(60_000);
        expect(app.images()).toBe(`db:2 ${image}`);
        expect(await app.restore({ inPlace: true })).toMatch(result);
        expect([app.images(), await app.read()]).toEqual(state);
      }),
  );

  test.for([
    ['OrdinalSet', /failed its verification/],
    ['StatefulSet', /could not be verified.*taken during a rollout/],
  ] as const)(
    "excuses a crash only if the backup lacks the members' revisions: %s",
    ([kind, result]) =>
      play(async (app) => {
        await app.start({ kind, spec: { replicas: 2, ...PARALLEL } });
        await app.edit({ template: templateOf('db:2'), ...partitionAt(1) });
        await app.write('', BAD_FILE);
        await app.backUp();
        crashOnBadFiles(app);
        expect(await verify(app)).toMatch(result);
      }),
  );
});
