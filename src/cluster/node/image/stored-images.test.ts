// The server's view of the images, with a store that another process changes meanwhile.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { skipWithout } from '../runtime/needs-tools.fixture.ts';
import type { ImageChannel, ImageReply, ImageRequest } from './image-messages.ts';
import type { ImageService } from './image-service.ts';
import { recordContainer } from './store/container-record.fixture.ts';
import type { StoredImage } from './store/image-records.ts';
import { openImageStore, type ImageStore } from './store/image-store.ts';
import { archive, buildImage, importImage } from './store/testing/archive-builder.ts';
import { createStoredImages } from './stored-images.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const HOUR_MS = 3_600_000;

let directory: string;
let clock: ManualClock;
let store: ImageStore;
let images: ImageService;
let requests: ImageRequest[];
let availableBytes: number;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ordinal-images-'));
  clock = new ManualClock();
  store = await openImageStore({ directory, ids: 'single', clock });
  requests = [];
  availableBytes = 1_000_000;
  images = createStoredImages({
    machine: { directory, ids: 'single', prefix: [], registriesFile: '', userAgent: '' },
    channel: collector(),
    runtimeDirectory: join(directory, 'runtime'),
    diskUse: () => ({ capacityBytes: 1_000_000, availableBytes }),
    clock,
    logger: silentLogger,
  });
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Fakes the image process's garbage collection. */
function collector(): ImageChannel {
  let answer: (reply: ImageReply) => void;
  return {
    listen: (listener) => (answer = listener),
    send(request) {
      requests.push(request);
      if (request.kind !== 'collect') return;
      const { id, garbage } = request;
      void store
        .collectGarbage(garbage)
        .then((collected) => answer({ kind: 'done', id, collected }));
    },
  };
}

/** What came from a registry has a name with its digest. */
const digests = (name: string, isLoaded: boolean) =>
  isLoaded ? [] : [`docker.io/library/${name}@sha256:${'0'.repeat(64)}`];

async function add(name: string, isLoaded = false): Promise<StoredImage> {
  const image = buildImage([await archive([{ name, content: Buffer.alloc(60_000) }])]);
  const into = store.beginImport();
  const names = [`docker.io/library/${name}:latest`, ...digests(name, isLoaded)];
  const stored = await importImage(into, image, names);
  await into.close();
  store.touch(stored.id);
  return stored;
}

test('images that another process loads or removes are visible at once', async () => {
  expect(images.find('a')).toBeUndefined();
  const { id } = await add('a');
  expect(images.find('a')?.id).toBe(id);
  expect(images.list()).toHaveLength(1);
  await store.remove('docker.io/library/a:latest', { inUse: [] });
  expect(images.find('a')).toBeUndefined();
  expect(images.list()).toEqual([]);
});

test('under disk pressure, the least recently used image is removed', async () => {
  for (const name of ['used', 'old', 'older']) {
    await add(name);
    clock.advance(HOUR_MS);
  }
  images.noteUse(assertDefined(images.find('old'), 'old'));
  clock.advance(HOUR_MS);
  recordContainer(join(directory, 'runtime'), assertDefined(images.find('used'), 'used').id);
  expect(await images.makeRoom()).toMatchObject({ wantedBytes: 0, freedBytes: 0, names: [] });
  expect(requests).toEqual([]);

  availableBytes = 145_000;
  const made = await images.makeRoom();
  expect(made.wantedBytes).toBe(55_000);
  expect(made.freedBytes).toBeGreaterThan(made.wantedBytes);
  expect(made.names).toEqual(['docker.io/library/older:latest']);
  const left = images.list().flatMap(({ references }) => references);
  expect(left.toSorted()).toEqual([
    'docker.io/library/old:latest',
    'docker.io/library/used:latest',
  ]);
});

test('an image that was just pulled is not removed under disk pressure', async () => {
  await add('new');
  availableBytes = 0;
  expect(await images.makeRoom()).toMatchObject({ wantedBytes: 200_000, freedBytes: 0, kept: [] });
  expect(images.find('new')).toBeDefined();
});

test('under disk pressure, manually loaded images are kept and reported', async () => {
  await add('pulled');
  await add('mine', true);
  clock.advance(HOUR_MS);
  availableBytes = 0;
  expect(await images.makeRoom()).toMatchObject({
    names: ['docker.io/library/pulled:latest'],
    kept: ['docker.io/library/mine:latest'],
  });
  expect(images.find('mine')).toBeDefined();
});
