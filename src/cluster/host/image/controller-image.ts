// The image of the controller, the operators and the fencing sidecar, from the installed package.
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { VERSION } from '../../../core/base/version.ts';
import { openRegistryClient } from '../../node/image/machine-images.ts';
import { parseImageReference } from '../../node/image/reference.ts';
import type { RegistryClient } from '../../node/image/registry/client.ts';
import { ImagePullError } from '../../node/image/registry/pull-error.ts';
import { findEngine, type EngineCommand } from '../container/engine.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import { exportNodeLayer } from './export-node-layer.ts';
import { fetchNodeBase } from './fetch-node-base.ts';
import type { BaseImage, NodeBase } from './node-base.ts';
import { machineUser, registrySettings } from './place-images.ts';
import {
  buildProgramImage,
  OWN_ARCHITECTURE,
  registryContentOf,
  writeImageArchive,
  type BuiltImage,
} from './program-image.ts';
import { pushProgress } from './push-progress.ts';

export interface ControllerImageOptions {
  /** The archive to write, if any. */
  readonly output: string | undefined;
  readonly tag: string;
  readonly push?: boolean;
  /** `linux/amd64`, `linux/arm64` or both; default: this machine's architecture. */
  readonly platform?: readonly string[];
  readonly baseImage?: string;
  readonly in?: EngineCommand;
  /** The data directory whose registries.yaml applies. */
  readonly dataDir: string;
  /** Gets the lines about the progress. */
  readonly report: (line: string) => void;
}

const HOME = '/usr/lib/ordinal';
const DEFAULT_BASE_IMAGE = 'docker.io/library/node:24-bookworm-slim';

/** `root` is the folder of the package. `bytes` is the size of the archive. */
export async function buildControllerImage(root: string, options: ControllerImageOptions) {
  const {
    output,
    tag,
    push,
    report,
    platform: platforms = [`linux/${OWN_ARCHITECTURE}`],
  } = options;
  const reference = checkedTag(options);
  const onWarning = (text: string) => report(`warning: ${text}`);
  const settings = registrySettings(dataDirectory(options.dataDir));
  const { client } = await openRegistryClient(settings, machineUser(), { secrets: [], onWarning });
  try {
    const program = { files: programFiles(root), main: `${HOME}/bin/ordinal.js`, version: VERSION };
    const images: BuiltImage[] = [];
    for (const platform of platforms)
      images.push(buildProgramImage(program, await baseOf(client, platform, options)));
    const bytes = output === undefined ? undefined : writeImageArchive(images[0]!, { output, tag });
    const content = registryContentOf(images);
    const { signal } = new AbortController();
    const onProgress = pushProgress(report);
    if (push) await client.push(reference, content, { signal, onProgress, onWarning });
    return { platforms, bytes, digest: content.tagged.digest };
  } finally {
    await client.close();
  }
}

/** Throws OrdinalError `ORD_IMAGE_NAME` and `ORD_IMAGE`. */
function checkedTag({ tag, push, output, platform = [] }: ControllerImageOptions) {
  const reference = parseImageReference(tag);
  if (reference.digest !== undefined) {
    const action = 'use NAME:TAG; a digest is known only after the build';
    throw new OrdinalError('ORD_IMAGE_NAME', `--tag ${tag} contains a digest`, { action });
  }
  if (push && !tag.includes('/')) {
    const action = `name yours, as in --tag registry.example.com/ordinal:${VERSION}`;
    throw new OrdinalError('ORD_IMAGE_NAME', `the tag ${tag} names no registry to push to`, {
      action,
    });
  }
  if (output !== undefined && platform.length > 1) {
    const action = 'use --push without --output, or build an archive for each platform';
    throw new OrdinalError('ORD_IMAGE', 'an archive holds the image of one platform', { action });
  }
  return reference;
}

/** Returns undefined if this machine's Node.js is used. */
async function baseOf(
  client: RegistryClient,
  platform: string,
  options: ControllerImageOptions,
): Promise<NodeBase | undefined> {
  // A distribution's Node.js cannot be copied into an image: it is a shared library that loads more
  // files from the machine.
  const isSelfContained = Reflect.get(process.config.variables, 'node_shared') !== true;
  const isAlone = (options.platform?.length ?? 1) === 1;
  const fits = platform === `${process.platform}/${OWN_ARCHITECTURE}` && isSelfContained && isAlone;
  if (fits && options.baseImage === undefined && options.in === undefined) return undefined;
  const base = { image: options.baseImage ?? DEFAULT_BASE_IMAGE, platform };
  // Podman gives this prefix to the images that it has built.
  if (options.in || base.image.startsWith('localhost/')) return await fromEngine(base, options.in);
  try {
    return await fetchNodeBase(client, base, options.report);
  } catch (error) {
    if (!(error instanceof ImagePullError)) throw error;
    // An engine may have the image, or a mirror of its own.
    return await fromEngine(base).catch(() => {
      // The advice of a pull would be about this machine's platform.
      const action = 'choose another --base-image or --platform';
      throw error.kind === 'invalid'
        ? new OrdinalError(error.code, error.message, { action })
        : error;
    });
  }
}

async function fromEngine(base: BaseImage, command?: EngineCommand): Promise<NodeBase> {
  const engine = await findEngine(command && [command], {
    reason: `a container engine is needed to fetch ${base.image} for ${base.platform}`,
    action: 'install Docker or Podman, or name a base image in a registry',
  });
  return await exportNodeLayer(engine, base);
}

function programFiles(root: string): Record<string, string> {
  const bundles = readdirSync(join(root, 'dist')).filter((file) =>
    /\.(c|cjs|txt|json)$/.test(file),
  );
  const paths = [
    'bin/ordinal.js',
    'bin/package.json',
    'package.json',
    'LICENSE',
    'NOTICE',
    ...bundles.map((file) => `dist/${file}`),
  ];
  // undici is the only dependency that is not bundled. npm may have installed it next to this
  // package.
  const undici = createRequire(join(root, 'package.json')).resolve('undici/package.json');
  return {
    ...Object.fromEntries(paths.map((path) => [`${HOME}/${path}`, join(root, path)])),
    [`${HOME}/node_modules/undici`]: dirname(undici),
  };
}
