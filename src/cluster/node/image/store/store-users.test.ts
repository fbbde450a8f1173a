// Clusters that share a store never remove each other's images while they are in use.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { recordContainer } from './container-record.fixture.ts';
import { openImageStore, type ImageStore } from './image-store.ts';
import { markImageInUse, registerCluster } from './store-users.ts';
import { archive, buildImage, importImage } from './testing/archive-builder.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const DAY_MS = 24 * 3_600_000;
const ALL = { unusedMs: -1 };

let directory: string;
let clock: ManualClock;
let store: ImageStore;
let image: string;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ordinal-users-'));
  clock = new ManualClock();
  store = await openImageStore({ directory: join(directory, 'store'), ids: 'single', clock });
  const into = store.beginImport();
  const layers = [await archive([{ name: 'program' }])];
  const stored = await importImage(into, buildImage(layers), ['docker.io/library/app:dev']);
  await into.close();
  image = stored.id;
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function register(name: string): string {
  const runtime = join(directory, name);
  registerCluster(store.directory, runtime, clock.now());
  return runtime;
}

test('an image that a container of any cluster uses is kept until that cluster is removed', async () => {
  const here = register('here');
  const there = register('there');
  mkdirSync(here);
  recordContainer(there, image);
  expect(store.users().get(image)).toEqual([{ pod: 'pod', image: 'app:dev' }]);
  expect(await store.collectGarbage(ALL)).toMatchObject({ images: [] });
  expect((await store.remove('docker.io/library/app:dev')).images).toEqual([]);
  rmSync(there, { recursive: true });
  expect(await store.collectGarbage(ALL)).toMatchObject({ images: [image] });
  expect(readdirSync(join(store.directory, 'users'))).toHaveLength(1);
});

test('an image that a pod uses as a volume is not garbage-collected, even if only a subpath is mounted', async () => {
  const [layer = ''] = store.list()[0]?.lowerDirectories ?? [];
  recordContainer(register('here'), undefined, [`${layer}/etc`]);
  expect(await store.collectGarbage(ALL)).toMatchObject({ images: [] });
});

test('the images of a cluster in another container are kept for a week after its last activity', async () => {
  const runtime = register('elsewhere');
  markImageInUse(store.directory, runtime, image);
  const [folder = ''] = readdirSync(join(store.directory, 'users'));
  const file = join(store.directory, 'users', folder, 'cluster.json');
  writeFileSync(file, JSON.stringify({ runtimeDirectory: runtime, seenFrom: 'elsewhere' }));
  clock.advance(Date.now() - clock.now() + 6 * DAY_MS);
  expect(await store.collectGarbage(ALL)).toMatchObject({ images: [] });
  clock.advance(2 * DAY_MS);
  expect(await store.collectGarbage(ALL)).toMatchObject({ images: [image] });
});
