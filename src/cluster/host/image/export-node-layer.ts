// The files of a base image with Node.js, fetched by Docker or Podman. The container is created but
// never started, so another architecture needs no emulation.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { formatReference, parseImageReference } from '../../node/image/reference.ts';
import { tryEngineCommand, runEngineCommand, type ContainerEngine } from '../container/engine.ts';
import { chooseNode, layerOf, nodePrograms, type BaseImage, type NodeBase } from './node-base.ts';

/** Includes the download of the image. */
const CREATE_TIMEOUT_MS = 600_000;

/** Throws OrdinalError `ORD_IMAGE_BUILD`, `ORD_IMAGE_NAME` and `ORD_ENGINE`. */
export async function exportNodeLayer(engine: ContainerEngine, base: BaseImage): Promise<NodeBase> {
  const archive = await exportFiles(engine, base);
  return { ...chooseNode(nodePrograms(archive), base), layers: [layerOf(archive)] };
}

async function exportFiles(
  engine: ContainerEngine,
  { image, platform }: BaseImage,
): Promise<Buffer> {
  const name = formatReference(parseImageReference(image));
  const create = ['create', `--platform=${platform}`, '--network=none', name, 'node'];
  const created = await tryEngineCommand(engine, create, CREATE_TIMEOUT_MS);
  if (!created.isDone) {
    const cause = created.stderr.trim().split('\n').at(-1);
    const message = `${engine.command} could not fetch ${name} for ${platform}: ${cause}`;
    const action = 'choose another image with Node.js with --base-image';
    throw new OrdinalError('ORD_IMAGE_BUILD', message, { action });
  }
  const container = created.stdout.trim();
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-image-'));
  try {
    const file = join(folder, 'base.tar');
    await runEngineCommand(engine, ['export', `--output=${file}`, container]);
    return readFileSync(file);
  } finally {
    rmSync(folder, { recursive: true, force: true });
    await tryEngineCommand(engine, ['rm', '--volumes', container]);
  }
}
