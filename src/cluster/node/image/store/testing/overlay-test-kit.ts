// Test helpers that create an image store, import images into it, and show what a container would
// see of an image. They mount the image as a real overlay, in temporary namespaces that end with
// each command.
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, test } from 'vitest';
import { commandRunner } from '../../../runtime/command-runner.ts';
import { noGnuPrograms } from '../../../runtime/needs-tools.fixture.ts';
import type { StoredImage } from '../image-records.ts';
import { openImageStore, type ImageStore, type ImageStoreOptions } from '../image-store.ts';
import { archive, buildImage, importImage, type Layer } from './archive-builder.ts';

type Namespace = Required<Pick<ImageStoreOptions, 'ids' | 'prefix'>>;

/** A non-root user without subordinate IDs. */
export const SINGLE_USER: Namespace = {
  ids: 'single',
  prefix: ['unshare', '--user', '--map-root-user'],
};

/** The namespace of the user who runs the tests. A store unpacks layers even without one. */
export const OWN_NAMESPACE: Namespace = await ownNamespace();

async function ownNamespace(): Promise<Namespace> {
  if (process.getuid?.() === 0) return { ids: 'all', prefix: [] };
  const { exitCode } = await commandRunner(SINGLE_USER.prefix).run(['true']);
  return exitCode === 0 ? SINGLE_USER : { ids: 'single', prefix: [] };
}

export interface TestImageStore extends Namespace {
  readonly directory: string;
  readonly store: ImageStore;
  imageOf(...layers: readonly Layer[]): Promise<StoredImage>;
  imageOfTars(tars: readonly Buffer[]): Promise<StoredImage>;
}

/**
 * Creates an image store for tests. `onEnd` registers its removal, which by default happens after
 * the file's tests.
 */
export async function createTestImageStore(
  namespace: Namespace,
  options: Partial<ImageStoreOptions> = {},
  onEnd: (remove: () => Promise<void>) => void = afterAll,
): Promise<TestImageStore> {
  const directory = mkdtempSync(join(tmpdir(), 'ordinal-layers-'));
  onEnd(async () => {
    await commandRunner(namespace.prefix).run(['rm', '-rf', directory]);
  });
  const store = await openImageStore({ directory: join(directory, 's'), ...namespace, ...options });
  const imageOfTars = async (tars: readonly Buffer[]) => {
    const into = store.beginImport();
    try {
      return await importImage(into, buildImage(tars), []);
    } finally {
      await into.close();
    }
  };
  return {
    ...namespace,
    directory,
    store,
    imageOfTars,
    imageOf: async (...layers) => imageOfTars(await Promise.all(layers.map(archive))),
  };
}

/** Why overlays can't be tried here, if so. */
export async function overlayUnavailableReason(bench: TestImageStore): Promise<string | undefined> {
  try {
    if (noGnuPrograms) throw new Error(noGnuPrograms);
    await runInImage(bench, await bench.imageOf(['a']), ['true']);
    return undefined;
  } catch (error) {
    process.stderr.write(`overlays can't be tried here: ${String(error)}\n`);
    return String(error);
  }
}

/**
 * Returns the `test` function for tests that inspect an image's files. Such tests are skipped if
 * overlays cannot be mounted.
 */
export async function overlayTest(): Promise<typeof test> {
  const ended: (() => Promise<void>)[] = [];
  const bench = await createTestImageStore(OWN_NAMESPACE, {}, (remove) => ended.push(remove));
  const refusal = await overlayUnavailableReason(bench);
  for (const remove of ended) await remove();
  const isSkipped = refusal !== undefined && process.env['NOTHING_MISSING'] !== 'true';
  return test.skipIf(isSkipped) as typeof test;
}

/**
 * Mounts an overlay and runs a command in it. $1 is a scratch directory, $2 the layers, $3 further
 * mount options, and the rest is the command. From util-linux 2.39 on, mount rejects options longer
 * than 255 bytes unless it is told to use the old system call.
 */
const SHOW = `set -e
export LIBMOUNT_FORCE_MOUNT2=always
mkdir "$1/up" "$1/work" "$1/root"
mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/up,workdir=$1/work$3" "$1/root"
cd "$1/root"
shift 3
exec "$@"`;

/** Runs a command in the root of an image and returns its output. */
export async function runInImage(
  { directory, prefix }: Pick<TestImageStore, 'directory' | 'prefix'>,
  image: Pick<StoredImage, 'lowerDirectories'>,
  argv: readonly string[],
): Promise<string> {
  const scratch = mkdtempSync(join(directory, 'overlay-'));
  const lower = image.lowerDirectories.join(':');
  const script = ['sh', '-c', SHOW, 'show', scratch, lower, prefix.length > 0 ? ',userxattr' : ''];
  const runner = commandRunner([...prefix, 'unshare', '--mount']);
  const { exitCode, stdout, stderr } = await runner.run([...script, ...argv]);
  if (exitCode !== 0 || stderr !== '') throw new Error(`exit code ${exitCode}: ${stderr}`);
  return stdout;
}

/** All names in an image, sorted; directories end with a slash, links show their targets. */
export async function namesOfImage(
  bench: Pick<TestImageStore, 'directory' | 'prefix'>,
  image: Pick<StoredImage, 'lowerDirectories'>,
): Promise<string[]> {
  const format = ['(', '-type', 'd', '-printf', '%P/\\n', ')', '-o', '(', '-type', 'l'];
  const rest = ['-printf', '%P -> %l\\n', ')', '-o', '-printf', '%P\\n'];
  const argv = ['find', '.', '-mindepth', '1', ...format, ...rest];
  const text = await runInImage(bench, image, argv);
  return text.split('\n').filter(Boolean).sort();
}
