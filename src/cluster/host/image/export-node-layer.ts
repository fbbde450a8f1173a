// The files of a base image with Node.js, fetched by Docker or Podman. The container is created but
// never started, so another architecture needs no emulation.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { formatReference, parseImageReference } from '../../node/image/reference.ts';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { tryEngineCommand, runEngineCommand, type ContainerEngine } from '../container/engine.ts';
import type { NodeLayer } from './program-image.ts';

interface BaseImage {
  readonly image: string;
  /** `linux/ARCHITECTURE`. */
  readonly platform: string;
}

/** Includes the download of the image. */
const CREATE_TIMEOUT_MS = 600_000;
/** An ELF header names the processor in two bytes at this offset. */
const ELF_MACHINE_AT = 18;
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: 'amd64', 183: 'arm64' };

/** Throws OrdinalError `ORD_IMAGE_BUILD`, `ORD_IMAGE_NAME` and `ORD_ENGINE`. */
export async function exportNodeLayer(
  engine: ContainerEngine,
  base: BaseImage,
): Promise<NodeLayer> {
  const archive = await exportFiles(engine, base);
  const programs = nodePrograms(archive);
  const found = programs.find(({ architecture }) => `linux/${architecture}` === base.platform);
  if (found) return { archive, ...found };
  const other = programs[0] ? `, only for ${programs[0].architecture}` : '';
  const message = `${base.image} contains no Node.js for ${base.platform}${other}`;
  throw new OrdinalError('ORD_IMAGE_BUILD', message, { action: 'choose another --base-image' });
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

/**
 * Finds the `node` binaries and reads their architecture, because a container engine may return an
 * image for another one.
 */
function nodePrograms(archive: Buffer): Omit<NodeLayer, 'archive'>[] {
  const programs: Omit<NodeLayer, 'archive'>[] = [];
  let node: string | undefined;
  const reader = new TarReader({
    dataEnd() {},
    entry({ name, type }) {
      node = type === 'file' && /(^|\/)bin\/node$/.test(name) ? posix.join('/', name) : undefined;
    },
    data(chunk) {
      if (node !== undefined && chunk.toString('latin1', 0, 4) === '\x7fELF') {
        const architecture = ELF_MACHINES[chunk.readUInt16LE(ELF_MACHINE_AT)];
        programs.push({ node, architecture: architecture ?? 'another architecture' });
      }
      node = undefined;
    },
  });
  reader.write(archive);
  return programs;
}
