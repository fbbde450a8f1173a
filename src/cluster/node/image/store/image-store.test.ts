import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { digestOf } from '../digest.ts';
import { openImageStore, type ImageStore, type ImageStoreOptions } from './image-store.ts';
import { archive, buildImage, importImage } from './testing/archive-builder.ts';
import {
  createTestImageStore,
  namesOfImage,
  overlayTest,
  OWN_NAMESPACE,
} from './testing/overlay-test-kit.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const testImage = await overlayTest();

const newBench = (options: Partial<ImageStoreOptions> = {}) =>
  createTestImageStore(OWN_NAMESPACE, options, onTestFinished);

const imageWith = async (...files: string[]) =>
  buildImage(await Promise.all(files.map((file) => archive([file]))));

async function bring(
  store: ImageStore,
  image: Awaited<ReturnType<typeof imageWith>>,
  ...names: string[]
) {
  const into = store.beginImport();
  const stored = await importImage(into, image, names);
  await into.close();
  return stored;
}

const NAME = 'docker.io/library/x';

test('an image is found by each of its names and its id', async () => {
  const { store } = await newBench();
  const config = {
    Entrypoint: ['/run'],
    Env: ['A=b'],
    User: '1000:1000',
    WorkingDir: '/w',
    StopSignal: 'SIGQUIT',
    Volumes: { '/v': {} },
    ExposedPorts: { '80/tcp': {} },
    Labels: { l: 'm' },
    Cmd: null,
  };
  const image = buildImage([await archive(['a'])], config);
  const into = store.beginImport();
  const digest = digestOf('manifest');
  await importImage(into, image, []);
  const repoDigests = [`${NAME}@${digest}`];
  const references = [`${NAME}:1`, 'localhost:5000/y:2'];
  await into.commit({ config: image.config, manifestDigest: digest, references, repoDigests });
  await into.close();
  const names = [
    ...references,
    ...repoDigests,
    `${NAME}:any@${digest}`,
    image.id,
    image.id.slice(7),
  ];
  expect(names.map((name) => store.find(name)?.id)).toEqual(names.map(() => image.id));
  expect(
    [`${NAME}:2`, `${NAME}@${digestOf('')}`, NAME, digestOf('')].map((name) => store.find(name)),
  ).toEqual(Array(4).fill(undefined));
  expect(store.list()).toMatchObject([
    {
      id: image.id,
      references,
      repoDigests,
      manifestDigest: digest,
      config: {
        entrypoint: ['/run'],
        cmd: [],
        env: ['A=b'],
        user: '1000:1000',
        workingDir: '/w',
        stopSignal: 'SIGQUIT',
        volumes: ['/v'],
        exposedPorts: ['80/tcp'],
        labels: { l: 'm' },
        architecture: 'amd64',
      },
    },
  ]);
});

test('a tag moves to the newer image, and the old image is kept while it is in use', async () => {
  const { store } = await newBench();
  const first = await bring(store, await imageWith('base', 'one'), `${NAME}:latest`);
  const second = await bring(store, await imageWith('base', 'two'), `${NAME}:latest`);
  expect(store.find(`${NAME}:latest`)?.id).toBe(second.id);
  expect(store.find(first.id)?.references).toEqual([]);
  await store.collectGarbage({ inUse: [first.id] });
  expect(first.lowerDirectories.every((path) => existsSync(path))).toBe(true);
  expect(await store.collectGarbage({ inUse: [] })).toMatchObject({ images: [first.id] });
  expect(first.lowerDirectories.map((path) => existsSync(path))).toEqual([false, true]);
  expect(second.lowerDirectories.every((path) => existsSync(path))).toBe(true);
});

test('removing the last name of an image removes the image and its digests', async () => {
  const { store, directory } = await newBench();
  const built = await imageWith('a', 'b');
  const into = store.beginImport();
  await importImage(into, built, []);
  const repoDigests = [`${NAME}@${digestOf('m')}`];
  const references = [`${NAME}:1`, `${NAME}:2`];
  await into.commit({ config: built.config, references, repoDigests });
  await into.close();
  const inUse: string[] = [];
  expect(await store.remove(`${NAME}:1`, { inUse })).toMatchObject({
    names: [`${NAME}:1`],
    images: [],
  });
  expect(await store.remove(`${NAME}:2`, { inUse })).toMatchObject({
    names: [`${NAME}:2`, ...repoDigests],
    images: [built.id],
  });
  expect(await store.remove(`${NAME}:2`, { inUse })).toMatchObject({ names: [], images: [] });
  const left = ['layers', 'l', 'images', 'names', 'imports', 'downloads'].flatMap((name) =>
    readdirSync(join(directory, 's', name)),
  );
  expect(left).toEqual([]);
});

test('using an image updates its last-used time, which delays its garbage collection', async () => {
  const clock = new ManualClock(1_000_000);
  const { store } = await newBench({ clock });
  const old = await imageWith('old');
  const used = await imageWith('used');
  await bring(store, old, `${NAME}:old`);
  await bring(store, used, `${NAME}:used`);
  store.touch(old.id);
  clock.advance(5000);
  store.touch(used.id);
  expect(store.find(used.id)?.lastUsedAt).toBe(1_005_000);
  clock.advance(1000);
  expect(await store.collectGarbage({ inUse: [], unusedMs: 3000 })).toMatchObject({
    images: [old.id],
  });
});

test('layers that an open import uses are not garbage-collected', async () => {
  const { store } = await newBench();
  const image = await imageWith('a', 'b');
  await bring(store, image, `${NAME}:1`);
  const into = store.beginImport();
  const [layer] = image.layers;
  expect(await into.hasLayer(layer?.diffId ?? '')).toBe(true);
  await store.remove(`${NAME}:1`, { inUse: [] });
  expect(await into.hasLayer(layer?.diffId ?? '')).toBe(true);
  await importImage(into, image, [`${NAME}:2`]);
  await store.collectGarbage({ inUse: [] });
  await into.close();
  expect(store.find(`${NAME}:2`)?.lowerDirectories.every((path) => existsSync(path))).toBe(true);
});

testImage('two imports of one image at once', async () => {
  const bench = await newBench();
  const second = await openImageStore({ ...OWN_NAMESPACE, directory: bench.store.directory });
  const image = await imageWith('a', 'b', 'c');
  const stored = await Promise.all([
    bring(bench.store, image, `${NAME}:1`),
    bring(second, image, `${NAME}:2`),
    bring(bench.store, image, `${NAME}:3`),
  ]);
  expect(new Set(stored.map(({ id }) => id)).size).toBe(1);
  expect(second.find(image.id)?.references).toHaveLength(3);
  expect(await namesOfImage(bench, stored[0])).toEqual(['a', 'b', 'c']);
});

test('a partial download is handed to exactly one of two later imports, which can resume it', async () => {
  const { store } = await newBench();
  const digest = digestOf('blob');
  const first = store.beginImport();
  writeFileSync(first.blobFile(digest), 'half');
  await first.close();
  await first.close();
  const second = store.beginImport();
  const third = store.beginImport();
  expect(readFileSync(second.blobFile(digest), 'utf8')).toBe('half');
  expect(existsSync(third.blobFile(digest))).toBe(false);
  expect(() => second.blobFile('sha256:../../x')).toThrow('is not a valid digest');
  await Promise.all([second.close(), third.close()]);
});

test('layers that a power failure may have left incomplete are not used', async () => {
  const { store, directory } = await newBench();
  await bring(store, await imageWith('a'), `${NAME}:kept`);
  const torn = await bring(store, await imageWith('a', 'b'), `${NAME}:torn`);
  const layers = join(directory, 's/layers');
  const [top = ''] = readdirSync(layers).filter((name) => name !== torn.id && !isBase(name));
  // As if the machine had stopped before the layer was on disk.
  rmSync(join(layers, top, 'durable'));
  const record = join(layers, top, 'layer.json');
  writeFileSync(record, readFileSync(record, 'utf8').replace(/"bootId":"[^"]+"/, '"bootId":"x"'));
  const reopened = await openImageStore({ ...OWN_NAMESPACE, directory: store.directory });
  expect(reopened.list().map(({ references }) => references)).toEqual([[`${NAME}:kept`]]);
  expect(readdirSync(layers)).toHaveLength(1);

  function isBase(name: string): boolean {
    return !(
      JSON.parse(readFileSync(join(layers, name, 'layer.json'), 'utf8')) as { parent?: string }
    ).parent;
  }
});

testImage('more layers than mount options have room for become fewer directories', async () => {
  const bench = await newBench({ lowerBytesMax: 300 });
  const first = ['d/', 'd/x', 'gone', 'd/gone', 's -> d', 'd/s'];
  const many = Array.from({ length: 20 }, (_, index) => [`f${index}`, 'same']);
  const image = await bench.imageOf(first, ['.wh.gone', 'd/.wh.gone', 'd/y'], ...many, ['.wh.f19']);
  expect(image.lowerDirectories.length).toBeLessThan(10);
  expect(image.lowerDirectories.join(':').length).toBeLessThan(300);
  const left = many.slice(0, 19).map((_, index) => `f${index}`);
  const expected = ['d/', 'd/s', 'd/x', 'd/y', 's -> d', 'same', ...left].sort();
  expect(await namesOfImage(bench, image)).toEqual(expected);
  expect(await bench.store.remove(image.id, { inUse: [] })).toMatchObject({ images: [image.id] });
  expect(readdirSync(join(bench.store.directory, 'layers'))).toEqual([]);
});

testImage('an image without layers has a root all the same', async () => {
  const bench = await newBench();
  const image = await bench.imageOf();
  expect(image.lowerDirectories).toHaveLength(1);
  expect(await namesOfImage(bench, image)).toEqual([]);
});
