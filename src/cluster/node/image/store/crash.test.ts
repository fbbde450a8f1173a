// kill -9 at random moments: tagged images are complete, reported images exist, and the rest is
// cleaned up.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { sleep, systemClock, type Clock } from '../../../../core/base/clock.ts';
import { seededRandom } from '../../../../core/base/random.ts';
import { commandRunner } from '../../runtime/command-runner.ts';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { OCI_CONFIG, OCI_LAYER, startMockRegistry } from '../registry/testing/mock-registry.ts';
import { openImageStore, type ImageStore } from './image-store.ts';
import { archive, buildImage, type BuiltImage } from './testing/archive-builder.ts';
import { createTestImageStore, OWN_NAMESPACE } from './testing/overlay-test-kit.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const ROUNDS = 10;
/** Processes that work at once on one store, each killed at a moment of its own. */
const LOADERS = 5;
const IMAGES = 2;
const SEED = Number(process.env['TEST_SEED'] ?? 1);
/** For a busy machine. An idle one needs a tenth of this. */
const TIMEOUT_MS = 400_000;

// Below node_modules, where the program finds packages and nobody else looks.
const program = fileURLToPath(
  new URL('../../../../../node_modules/.cache/ordinal/crash-loader.mjs', import.meta.url),
);
const { directory, store: first } = await createTestImageStore(OWN_NAMESPACE);
/** Longer than partial downloads are kept. */
const DOWNLOADS_GONE_MS = 25 * 3_600_000;
const options = { ...OWN_NAMESPACE, directory: first.directory };
const registry = await startMockRegistry();
const names = Array.from({ length: IMAGES }, (_, image) => `${registry.host}/crash/${image}:1`);

beforeAll(async () => {
  await build({
    entryPoints: [fileURLToPath(new URL('crash-loader.fixture.ts', import.meta.url))],
    outfile: program,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
  });
  for (const image of names.keys()) await publish(image);
});
afterAll(async () => {
  await registry.close();
  rmSync(program, { force: true });
});

test(
  `killing pulls ${ROUNDS * LOADERS} times leaves no incomplete image or import in the store`,
  { timeout: TIMEOUT_MS },
  async () => {
    const random = seededRandom(SEED);
    const start = systemClock.now();
    expect(await pull()).toEqual(names);
    const fullMs = systemClock.now() - start;
    let reported = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const lives = Array.from({ length: LOADERS }, () => random.integer(fullMs));
      const pulled = (await Promise.all(lives.map(pull))).flat();
      reported += pulled.length;
      const store = await openImageStore(options);
      expect(readdirSync(join(store.directory, 'imports')), `round ${round}`).toEqual([]);
      const found = names.filter((name, image) => isWhole(store, name, image));
      expect(found).toEqual(expect.arrayContaining(pulled));
      // The next round has something to do.
      for (const name of found) {
        if (random.integer(3) > 0) await store.remove(name, { inUse: [] });
      }
    }
    expect(reported).toBeGreaterThan(0);
    expect(await pull()).toEqual(names);
    // Until then a partial download is kept, even if another pull has completed the blob.
    const clock: Clock = { ...systemClock, now: () => systemClock.now() + DOWNLOADS_GONE_MS };
    const store = await openImageStore({ ...options, clock });
    for (const name of names) await store.remove(name, { inUse: [] });
    for (const left of ['imports', 'layers', 'downloads', 'images', 'names']) {
      expect(readdirSync(join(store.directory, left)), left).toEqual([]);
    }
  },
);

/** $1 is a directory for a small disk; then the command to run on it. */
const SMALL_DISK = `mount -t tmpfs -o size=1m full "$1" || exit 77
disk=$1
shift
"$@" 2>&1
find "$disk" -path '*/files/*'`;

test('loading an image onto a full disk fails with ORD_IMAGE_STORE_FULL, and leaves no files behind', async ({
  skip,
}) => {
  const disk = join(directory, 'disk');
  mkdirSync(disk);
  const file = join(directory, 'large');
  const image = buildImage([await archive([{ name: 'large', content: Buffer.alloc(3_000_000) }])]);
  writeFileSync(file, await dockerArchive(image, 'large'));
  const user = OWN_NAMESPACE.prefix.length > 0 ? ['--user', '--map-root-user'] : [];
  const loader = [program, JSON.stringify({ ...options, directory: join(disk, 's') }), file];
  const { exitCode, stdout } = await commandRunner(['unshare', ...user, '--mount']).run([
    'sh',
    '-c',
    SMALL_DISK,
    'small',
    disk,
    process.execPath,
    ...loader,
  ]);
  const isRefused = exitCode === 77 || stdout === '';
  skip(isRefused && process.env['NOTHING_MISSING'] !== 'true', 'no small disk can be mounted here');
  expect(stdout).toContain("code: 'ORD_IMAGE_STORE_FULL'");
  expect(stdout.trimEnd().endsWith('/files/large')).toBe(false);
});

/** Names in the layers of an image, top first. */
function namesIn(image: number): string[][] {
  const layer = (name: string) => Array.from({ length: 60 }, (_, index) => `${name}/${index}`);
  return [layer(`top${image}`), layer('middle'), layer('base')];
}

async function publish(image: number): Promise<void> {
  const tars = namesIn(image).reverse().map(archive);
  const { config, layers } = buildImage(await Promise.all(tars));
  const manifest = {
    schemaVersion: 2,
    config: registry.addBlob(config, OCI_CONFIG),
    layers: layers.map(({ blob }) => registry.addBlob(blob, OCI_LAYER)),
  };
  registry.addManifest(`crash/${image}`, manifest, ['1']);
}

function dockerArchive({ config, layers }: BuiltImage, name: string): Promise<Buffer> {
  const Layers = layers.map((_, index) => `${index}.tar`);
  const manifest = [{ Config: 'config', RepoTags: [name], Layers }];
  return archive([
    ...layers.map(({ tar }, index) => ({ name: `${index}.tar`, content: tar })),
    { name: 'config', content: config },
    { name: 'manifest.json', content: JSON.stringify(manifest) },
  ]);
}

/** Pulls images until done or killed after `lifeMs`. Returns those that it reported. */
async function pull(lifeMs?: number): Promise<string[]> {
  const child = spawn(process.execPath, [program, JSON.stringify(options), ...names], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  await once(child.stdout, 'data');
  if (lifeMs !== undefined) {
    await Promise.race([sleep(systemClock, lifeMs), closed]);
    child.kill('SIGKILL');
  }
  const [code] = (await closed) as [number | null];
  expect(code ?? 0).toBe(0);
  return output.split('\n').slice(1, -1);
}

/** False when there is no such image; fails when a file of it is missing. */
function isWhole(store: ImageStore, name: string, image: number): boolean {
  const found = store.find(name)?.lowerDirectories.map((path) => {
    const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
    return names.filter((file) => file.includes('/')).sort();
  });
  if (found) expect(found).toEqual(namesIn(image).map((layer) => layer.sort()));
  return found !== undefined;
}
