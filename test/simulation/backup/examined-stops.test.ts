// The commands that stop a pod look at its PVC before they ask about a database outside it.
import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { isLoss } from '../../../src/core/base/pure/concern.ts';
import { concernText } from '../../../src/core/base/pure/warning.ts';
import { restartPatch, withPatch } from '../../../src/statefulset/rollout/plan/rollout-changes.ts';
import { reviewChange, reviewScaling } from '../../../src/tools/apply/review-change.ts';
import { reviewApply } from '../../../src/tools/apply/review.ts';
import { reviewDeletion } from '../../../src/tools/objects/review-deletion.ts';
import {
  addressOf,
  containersOf,
  forbid,
  hasGnuTar,
  play,
  setOf,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const POD = addressOf('Pod', 'db-0');
const UNSEEN = 'only the manifests were judged';

async function start(app: SmallApplication, mountPath: string): Promise<void> {
  await app.start({ pod: { containers: containersOf('postgres:17.1', { mountPath }) } });
  const { status } = (await app.site.get(POD)) as Pod;
  const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
  const containerStatuses = [{ ...status!.containerStatuses![0], state }];
  await app.site.patch(POD, { status: { containerStatuses } }, '/status');
}

/** What a deletion, a scale-down, a restart, a new image and a new mount ask about. */
async function questions(app: SmallApplication, faults?: Faults): Promise<string[]> {
  const pod = (await app.site.get(POD)) as Pod;
  const live = (await app.site.get(app.set)) as AnySet;
  const { mountPath } = pod.spec!.containers[0]!.volumeMounts![0]!;
  const running = (image: string, mount: object) => {
    const wanted = structuredClone(live);
    Object.assign(wanted.spec!.template.spec!.containers[0]!, containersOf(image, mount)[0]);
    return wanted;
  };
  const changes = [
    withPatch(live, restartPatch('now')),
    running('postgres:17.2', { mountPath }),
    running('postgres:17.1', { mountPath: '/srv' }),
  ];
  const options = { clock: app.stage.time.clock };
  const asked: string[] = [];
  const outcome = await app.run(async ({ cluster }) => {
    const reviews = [
      await reviewDeletion(cluster, [pod], { orphans: false }),
      await reviewScaling(cluster, [{ object: live, from: 1, to: 0 }], options),
    ];
    for (const wanted of changes)
      reviews.push(await reviewChange(cluster, { live, wanted }, options));
    asked.push(
      ...reviews.map(({ concerns }) => concerns.filter(isLoss).map(concernText).join('\n')),
    );
  }, faults);
  expect(outcome).toMatch(/^ok/);
  return asked;
}

describe.skipIf(!hasGnuTar)('a database that seems to be outside its PVC', () => {
  test('causes no question if its files are there, except for an edit of its mounts', () =>
    play(async (app) => {
      await start(app, '/data');
      await app.write('17', 'PG_VERSION');
      const ofMount = expect.stringContaining('[data-not-on-pvc]');
      expect(await questions(app)).toEqual(['', '', '', '', ofMount]);
    }));

  test.for<[string, string, string, boolean]>([
    ['is a link to the PVC', '/data/db\n./PG_VERSION\n', '', true],
    ['is empty, like the rest of the container', '/var/lib/postgresql/data\n', '', true],
    ['is missing, and only the image has such a file', '', '1000\n', true],
    ['has the files', '/var/lib/postgresql/data\n./PG_VERSION\n', '', false],
    ['is empty, but another has new files', '/var/lib/postgresql/data\n', '9000000000\n', false],
  ])('and is idle is judged by its directory, which %s', ([, own, others, isCleared]) =>
    play(async (app) => {
      await start(app, '/data');
      await app.write('17', 'PG_VERSION');
      utimesSync(join(await app.site.directoryOf('default', 'data-db-0'), 'PG_VERSION'), 1, 1);
      app.site.search = (script) => `${script.includes('pwd') ? own : others}end-of-search\n`;
      expect((await questions(app))[0] === '').toBe(isCleared);
    }),
  );

  test('is examined by apply too, also if the manifest has no namespace', () =>
    play(async (app) => {
      await start(app, '/data');
      const set = setOf({ pod: { containers: containersOf('postgres:17.2') } });
      const manifest = { ...set, metadata: { name: 'db' } };
      const remarks = async () => {
        const texts: string[] = [];
        const outcome = await app.run(async ({ cluster }) => {
          const review = await reviewApply(cluster, [manifest], { clock: app.stage.time.clock });
          texts.push(...review.concerns.map(concernText));
        });
        expect(outcome).toMatch(/^ok/);
        return texts;
      };
      expect(await remarks()).toEqual([expect.stringContaining('db-0 loses its data')]);
      await app.write('17', 'PG_VERSION');
      expect(await remarks()).toEqual([]);
    }));

  test('causes a question otherwise, which says if the command could not look', () =>
    play(async (app) => {
      await start(app, '/data');
      for (const question of await questions(app)) {
        expect(question).toContain('db-0 loses its data');
        expect(question).not.toContain(UNSEEN);
      }
      await app.write('17', 'PG_VERSION');
      for (const question of await questions(app, forbid(/^POST .*jobs/)))
        expect(question).toContain(UNSEEN);
    }));
});

test.skipIf(!hasGnuTar)('sound manifests cause no look', () =>
  play(async (app) => {
    await start(app, '/var/lib/postgresql/data');
    const paths: string[] = [];
    const asked = await questions(app, { admit: ({ path }) => void paths.push(path) });
    expect(asked.slice(0, 4)).toEqual(['', '', '', '']);
    expect(paths.filter((path) => path.endsWith('/jobs'))).toEqual([]);
  }),
);
