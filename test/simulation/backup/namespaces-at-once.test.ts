// What may overlap in the backup of a cluster, and what may not.
import { describe, expect, test } from 'vitest';
import { namespaceOf } from '../../../src/core/api/meta/object.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { hasGnuTar, play, setOf, type SmallApplication } from './small-application.ts';

const NAMESPACES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

async function startSets(app: SmallApplication, namespaces: string[]) {
  for (const name of namespaces) {
    await app.site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    await app.site.create({ ...setOf(), metadata: { namespace: name, name: 'db' } });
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

describe.skipIf(!hasGnuTar)('the backup of a cluster', () => {
  test('works in four namespaces at once, and in no other while a member is stopped', () =>
    play(async (app) => {
      await startSets(app, NAMESPACES);
      for (const namespace of ['e', 'f']) await app.denySnapshots(namespace);
      let most = 0;
      const duringStops = new Set<string>();
      const { stored, outcome } = await backUp(app, { allowDowntime: true }, async () => {
        const busy = await namespacesWith(app, 'batch/v1', 'Job');
        most = Math.max(most, busy.length);
        const down = NAMESPACES.filter((namespace) => app.images(namespace) === '');
        const jobs = await app.site.list('batch/v1', 'Job');
        const live = jobs.filter(({ metadata }) => !metadata.deletionTimestamp).map(namespaceOf);
        const others = live.filter((namespace) => !down.includes(namespace));
        if (down.length > 0) duringStops.add([...down, ...others].join());
      });
      expect([stored, most]).toEqual([NAMESPACES.length, 4]);
      expect([...duringStops].toSorted().join(' '), outcome).toBe('e f');
    }));

  test('takes a snapshot again by itself if it has found no room beside others', () =>
    play(async (app) => {
      await startSets(app, ['a', 'b']);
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
