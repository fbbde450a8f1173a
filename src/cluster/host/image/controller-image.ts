// The image of the controller, the operators and the fencing sidecar, from the installed package.
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { VERSION } from '../../../core/base/version.ts';
import { parseImageReference } from '../../node/image/reference.ts';
import { findEngine, type EngineCommand } from '../container/engine.ts';
import { exportNodeLayer } from './export-node-layer.ts';
import { OWN_ARCHITECTURE, writeProgramImage, type NodeLayer } from './program-image.ts';

export interface ControllerImageOptions {
  readonly output: string;
  readonly tag: string;
  /** `linux/amd64` or `linux/arm64`; default: this machine's architecture. */
  readonly platform?: string;
  readonly baseImage?: string;
  readonly in?: EngineCommand;
}

const HOME = '/usr/lib/ordinal';
const DEFAULT_BASE_IMAGE = 'docker.io/library/node:24-bookworm-slim';

/** `root` is the folder of the package. */
export async function writeControllerImage(root: string, options: ControllerImageOptions) {
  const { output, tag, platform = `linux/${OWN_ARCHITECTURE}` } = options;
  if (parseImageReference(tag).digest !== undefined) {
    const action = 'use NAME:TAG; a digest is known only after the build';
    throw new OrdinalError('ORD_IMAGE_NAME', `--tag ${tag} contains a digest`, { action });
  }
  const base = await baseLayer(options, platform);
  const program = { files: programFiles(root), main: `${HOME}/bin/ordinal.js`, version: VERSION };
  return { platform, bytes: writeProgramImage({ ...program, output, tag }, base) };
}

/**
 * Fetches a base layer with Node.js. Returns undefined if this machine's Node.js can be used, which
 * needs no container engine.
 */
async function baseLayer(
  options: ControllerImageOptions,
  platform: string,
): Promise<NodeLayer | undefined> {
  // A distribution's Node.js cannot be copied into an image: it is a shared library that loads more
  // files from the machine.
  const isSelfContained = Reflect.get(process.config.variables, 'node_shared') !== true;
  const fits = platform === `${process.platform}/${OWN_ARCHITECTURE}` && isSelfContained;
  if (fits && options.baseImage === undefined && options.in === undefined) return undefined;
  const image = options.baseImage ?? DEFAULT_BASE_IMAGE;
  const engine = await findEngine(options.in && [options.in], {
    reason: `a container engine is needed to fetch ${image} for ${platform}`,
    action: 'install Docker or Podman',
  });
  return await exportNodeLayer(engine, { image, platform });
}

function programFiles(root: string): Record<string, string> {
  const bundles = readdirSync(join(root, 'dist')).filter((file) => /\.(cjs|txt|json)$/.test(file));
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
