// The container image of a cluster, built from container/Containerfile and the files of the
// installed package.
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { VERSION } from '../../../core/base/version.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import {
  tryEngineCommand,
  exitCodeOf,
  spawnEngineCommand,
  type ContainerEngine,
} from './engine.ts';

export interface ImageRecipe {
  /** The folder of the package. */
  readonly root: string;
  /** Defaults to the base image of the Containerfile. */
  readonly baseImage: string | undefined;
}

const RECIPE = 'container/Containerfile';
const PARTS = ['bin', 'dist', 'examples', 'package.json', 'LICENSE', 'NOTICE'];
/** Files that the image omits: source maps, type declarations and the dependencies of examples. */
const UNUSED = /\.map$|^dist[\\/]types\b|\bnode_modules\b/;

/**
 * Builds the image unless it exists, and returns its name, which is unique to this build of the
 * package.
 */
export async function ensureImage(engine: ContainerEngine, recipe: ImageRecipe): Promise<string> {
  const hash = createHash('sha256').update(recipe.baseImage ?? '');
  for (const file of [RECIPE, ...packageFiles(recipe.root)]) {
    hash.update(readFileSync(join(recipe.root, file)));
  }
  // Images named `localhost/…` are never pulled from a remote registry.
  const tag = `localhost/ordinal:${VERSION}-${hash.digest('hex').slice(0, 12)}`;
  if ((await tryEngineCommand(engine, ['image', 'inspect', tag])).isDone) return tag;
  printMessage(
    `ordinal: building the cluster image in ${engine.command}; this is needed only once`,
  );
  await buildImage(engine, recipe, tag);
  return tag;
}

/** The engine's output goes to standard error. Throws OrdinalError `ORD_IMAGE_BUILD`. */
export async function buildImage(
  engine: ContainerEngine,
  { root, baseImage }: ImageRecipe,
  tag: string,
): Promise<void> {
  const context = mkdtempSync(join(tmpdir(), 'ordinal-image-'));
  try {
    cpSync(join(root, RECIPE), join(context, 'Dockerfile'));
    for (const file of packageFiles(root)) cpSync(join(root, file), join(context, 'ordinal', file));
    // undici is the only dependency that is not bundled.
    const undici = dirname(
      createRequire(join(root, 'package.json')).resolve('undici/package.json'),
    );
    cpSync(undici, join(context, 'ordinal/node_modules/undici'), { recursive: true });
    const args = [
      'build',
      '--force-rm',
      `--tag=${tag}`,
      ...(baseImage === undefined ? [] : [`--build-arg=BASE=${baseImage}`]),
      // Podman's own format has no health check.
      ...(engine.isPodman ? ['--format=docker'] : []),
      context,
    ];
    if ((await exitCodeOf(spawnEngineCommand(engine, args, ['ignore', 2, 2]))) === 0) return;
    throw new OrdinalError('ORD_IMAGE_BUILD', `${engine.command} could not build the image`, {
      action:
        'the build needs a base image with Node.js and access to Debian packages; choose ' +
        'another image with --base-image',
    });
  } finally {
    rmSync(context, { recursive: true, force: true });
  }
}

/** Sorted, relative to `root`. */
function packageFiles(root: string): string[] {
  const below = (path: string): string[] => {
    if (UNUSED.test(path)) return [];
    if (!statSync(join(root, path)).isDirectory()) return [path];
    return readdirSync(join(root, path)).flatMap((name) => below(join(path, name)));
  };
  return PARTS.flatMap(below).toSorted();
}
