// What may overlap in the backup of a cluster, and what may not.
import { describe, expect, test } from 'vitest';
import { namespaceOf } from '../../../src/core/api/meta/object.ts';
import type { VolumeSnapshot } from '../../../src/core/api/snapshot/snapshot-resources.ts';
import { sleep, systemClock } from '../../../src/core/base/clock.ts';
import type { ExecCommand } from '../../../src/core/client/exec.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import type { Address } from './site.ts';
import {
  CLAIM,
  CLAIM_SPEC,
  containersOf,
  hasGnuTar,
  play,
  setOf,
  VOLUMES,
  type SmallApplication,
} from './small-application.ts';

const NAMESPACES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

async function startIn(
  app: SmallApplication,
  namespaces: string[],
  objects: readonly Address[] = [setOf()],
) {
  for (const namespace of namespaces) {
    await app.site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    for (const object of objects)
      await app.site.create({ ...object, metadata: { ...object.metadata, namespace } });
  }
  await app.settle();
  await app.write('old');
}

async function backUp(app: SmallApplication, options = {}, interfere?: () => Promise<void>) {
  let stored = 0;
  const outcome = await app.run(
    async ({ cluster, work }) => {
      stored = (await backup(cluster, { to: app.location, ...options, ...work })).claims.length;
    },
    { ...(interfere && { interfere }) },
  );
  return { outcome, stored };
}

const namespacesWith = async ({ site }: SmallApplication, apiVersion: string, kind: string) => [
  ...new Set((await site.list(apiVersion, kind)).map(namespaceOf)),
];

async function namespacesWithHelpers({ site }: SmallApplication) {
  const jobs = await site.list('batch/v1', 'Job');
  return [...new Set(jobs.filter(({ metadata }) => !metadata.deletionTimestamp).map(namespaceOf))];
}

describe.skipIf(!hasGnuTar)('the backup of a cluster', () => {
  test('works in four namespaces at once, and in no other while a member is stopped', () =>
    play(async (app) => {
      await startIn(app, NAMESPACES);
      for (const namespace of ['e', 'f']) await app.denySnapshots(namespace);
      let most = 0;
      const duringStops = new Set<string>();
      const { stored, outcome } = await backUp(app, { allowDowntime: true }, async () => {
        const busy = await namespacesWith(app, 'batch/v1', 'Job');
        most = Math.max(most, busy.length);
        const down = NAMESPACES.filter((namespace) => app.images(namespace) === '');
        const live = await namespacesWithHelpers(app);
        const others = live.filter((namespace) => !down.includes(namespace));
        if (down.length > 0) duringStops.add([...down, ...others].join());
      });
      expect([stored, most]).toEqual([NAMESPACES.length, 4]);
      expect([...duringStops].toSorted().join(' '), outcome).toBe('e f');
    }));

  test('pauses the writes of one namespace at a time', () =>
    play(async (app) => {
      await startIn(app, ['a', 'b', 'c']);
      let most = 0;
      await backUp(app, {}, async () => {
        const snapshots = await app.site.list('snapshot.storage.k8s.io/v1', 'VolumeSnapshot');
        most = Math.max(
          most,
          snapshots.filter((one) => !(one as VolumeSnapshot).status?.creationTime).length,
        );
      });
      expect(most).toBe(1);
    }));

  test('reads one namespace at a time directly after a hook', () =>
    play(async (app) => {
      // No hook can run in a simulated pod, so its failure must not count.
      const annotations = {
        'pre.hook.backup.velero.io/command': 'lock',
        'pre.hook.backup.velero.io/on-error': 'Continue',
      };
      const spec = { containers: containersOf(), volumes: VOLUMES };
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', annotations }, spec };
      const claim = { ...CLAIM, spec: CLAIM_SPEC };
      await startIn(app, ['a', 'b'], [claim, pod]);
      for (const namespace of ['a', 'b']) await app.denySnapshots(namespace);
      let most = 0;
      const { stored } = await backUp(app, {}, async () => {
        most = Math.max(most, (await namespacesWithHelpers(app)).length);
      });
      expect([stored, most]).toEqual([2, 1]);
    }));

  test('makes one Redis save at a time', () =>
    play(async (app) => {
      await startIn(
        app,
        ['a', 'b', 'c'],
        [setOf({ pod: { containers: containersOf('redis:7.2') } })],
      );
      for (const pod of app.site.pods) {
        const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
        const containerStatuses = [{ ...pod.status!.containerStatuses![0], state }];
        await app.site.patch(pod, { status: { containerStatuses } }, '/status');
      }
      let [saving, most] = [0, 0];
      await app.run(async ({ cluster, work }) => {
        const exec = async (call: ExecCommand) => {
          if (typeof call.stdin === 'string' && call.stdin.includes('BGSAVE')) {
            most = Math.max(most, ++saving);
            await sleep(systemClock, 1000);
            saving--;
          }
          return await cluster.exec!(call);
        };
        await backup({ ...cluster, exec }, { to: app.location, ...work });
      });
      expect(most).toBe(1);
    }));

  test('takes a snapshot again by itself if it has found no room beside others', () =>
    play(async (app) => {
      await startIn(app, ['a', 'b']);
      let count = 0;
      let failing: string | undefined;
      app.site.onSnapshot = (handle) => {
        if (count++ === 0) failing = handle;
        if (handle === failing) throw new Error('no space left on device');
      };
      expect(await backUp(app)).toEqual({
        outcome: expect.stringMatching(/^ok: trying PVC a\/data-db-0 again: .*no space left/),
        stored: 2,
      });
    }));
});
