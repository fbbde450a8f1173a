// The container image of a Node.js program, as an archive that is both an OCI layout and what
// `docker save` writes. The same files give the same image.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { formatReference, parseImageReference } from '../../node/image/reference.ts';
import { archiveOf, filesOf, type ArchiveEntry } from './file-archive.ts';

export interface ProgramImage {
  /** The archive to write. */
  readonly output: string;
  /** `name:version`. */
  readonly tag: string;
  /** Files and folders of this machine, by their absolute paths in the image. */
  readonly files: Readonly<Record<string, string>>;
  /** The path of the entry script in the image. */
  readonly main: string;
  readonly version: string;
}

/** The lowest layer of an image: Node.js for Linux and the files that it needs. */
export interface NodeLayer {
  /** An uncompressed tar archive. */
  readonly archive: Buffer;
  /** The absolute path of `node` in the archive. */
  readonly node: string;
  /** The OCI architecture name: `amd64`, `arm64`. */
  readonly architecture: string;
}

export const OWN_ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;
const NOBODY = '65532:65532';
const NODE = '/usr/bin/node';

/**
 * Returns the size in bytes. Without `base` the image contains this machine's Node.js, which works
 * on Linux only. Throws OrdinalError `ORD_IMAGE` and `ORD_IMAGE_NAME`.
 */
export function writeProgramImage(image: ProgramImage, base = ownNodeLayer()): number {
  const program = archiveOf([
    ...Object.entries(image.files).flatMap(([to, from]) => filesOf(to.slice(1), from)),
    { name: 'tmp', mode: 0o1777 },
  ]);
  const archive = archiveOf(layoutOf(image, base, program));
  try {
    writeFileSync(image.output, archive);
  } catch (cause) {
    const message = `cannot write the image: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_IMAGE', message, { cause, action: 'choose another --output' });
  }
  return archive.length;
}

function ownNodeLayer(): NodeLayer {
  if (process.platform !== 'linux') {
    const message = "the image would contain this machine's Node.js, which is not built for Linux";
    throw new OrdinalError('ORD_IMAGE', message, { action: 'build it from a Dockerfile' });
  }
  const libraries = execFileSync('ldd', [process.execPath], { encoding: 'utf8' });
  const paths = Array.from(
    libraries.matchAll(/(?:=> |^\t)(\/\S+) \(0x/gm),
    ([, path = '']) => path,
  );
  const archive = archiveOf([
    ...filesOf(NODE.slice(1), process.execPath),
    ...paths.flatMap((path) => filesOf(path.slice(1), path)),
  ]);
  return { archive, node: NODE, architecture: OWN_ARCHITECTURE };
}

function layoutOf(
  { tag, main, version }: ProgramImage,
  base: NodeLayer,
  program: Buffer,
): ArchiveEntry[] {
  const entries: ArchiveEntry[] = [];
  const put = (name: string, content: Buffer) => entries.push({ name, mode: 0o644, content });
  const json = (value: object) => Buffer.from(JSON.stringify(value));
  const digestOf = (content: Buffer) =>
    `sha256:${createHash('sha256').update(content).digest('hex')}`;
  const pathOf = ({ digest }: { digest: string }) => `blobs/${digest.replace(':', '/')}`;
  const typeOf = (name: string) => `application/vnd.oci.image.${name}`;
  const blob = (type: string, content: Buffer) => {
    const descriptor = { mediaType: typeOf(type), digest: digestOf(content), size: content.length };
    put(pathOf(descriptor), content);
    return descriptor;
  };
  const archives = [base.archive, program];
  const settings = {
    architecture: base.architecture,
    os: 'linux',
    config: {
      User: NOBODY,
      Env: [`PATH=${posix.dirname(base.node)}`, 'NODE_ENV=production'],
      Entrypoint: [base.node, main],
      Labels: { 'org.opencontainers.image.version': version },
    },
    rootfs: { type: 'layers', diff_ids: archives.map(digestOf) },
  };
  const config = blob('config.v1+json', json(settings));
  const layers = archives.map((archive) => blob('layer.v1.tar+gzip', gzipSync(archive)));
  const manifest = { schemaVersion: 2, mediaType: typeOf('manifest.v1+json'), config, layers };
  // Writes the fully qualified name, because containerd stores the name unchanged and the kubelet
  // asks for the full name.
  const reference = parseImageReference(tag);
  const name = formatReference(reference);
  const annotations = {
    'io.containerd.image.name': name,
    'org.opencontainers.image.ref.name': reference.tag ?? 'latest',
  };
  const manifests = [{ ...blob('manifest.v1+json', json(manifest)), annotations }];
  put('index.json', json({ schemaVersion: 2, manifests }));
  put('oci-layout', json({ imageLayoutVersion: '1.0.0' }));
  const saved = { Config: pathOf(config), RepoTags: [name], Layers: layers.map(pathOf) };
  put('manifest.json', json([saved]));
  return entries;
}
