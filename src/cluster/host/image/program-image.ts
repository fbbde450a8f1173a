// The container image of a Node.js program, as an archive that is both an OCI layout and what
// `docker save` writes. The same files give the same image.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { digestOf } from '../../node/image/digest.ts';
import { formatReference, parseImageReference } from '../../node/image/reference.ts';
import type { ImageContent } from '../../node/image/registry/push-image.ts';
import type { VerifiedContent } from '../../node/image/registry/resolve-image.ts';
import { archiveOf, filesOf, type ArchiveEntry } from './file-archive.ts';
import { layerOf, type NodeBase, type NodeProgram } from './node-base.ts';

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
interface NodeLayer extends NodeProgram {
  /** An uncompressed tar archive. */
  readonly archive: Buffer;
}

export const OWN_ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;
const NOBODY = '65532:65532';
const NODE = '/usr/bin/node';

/** An image for one platform. */
export interface BuiltImage {
  readonly architecture: string;
  readonly manifest: VerifiedContent;
  readonly config: VerifiedContent;
  readonly layers: readonly VerifiedContent[];
}

/**
 * Returns the size in bytes. Without `base` the image contains this machine's Node.js, which works
 * on Linux only. Throws OrdinalError `ORD_IMAGE` and `ORD_IMAGE_NAME`.
 */
export function writeProgramImage(image: ProgramImage, base?: NodeLayer): number {
  const own = base && { ...base, layers: [layerOf(base.archive)] };
  return writeImageArchive(buildProgramImage(image, own), image);
}

export function buildProgramImage(
  { files, main, version }: Pick<ProgramImage, 'files' | 'main' | 'version'>,
  base = ownNodeBase(),
): BuiltImage {
  const program = archiveOf([
    ...Object.entries(files).flatMap(([to, from]) => filesOf(to.slice(1), from)),
    { name: 'tmp', mode: 0o1777 },
  ]);
  const all = [...base.layers, layerOf(program)];
  const { architecture, node } = base;
  const settings = {
    architecture,
    os: 'linux',
    config: {
      User: NOBODY,
      Env: [`PATH=${posix.dirname(node)}`, 'NODE_ENV=production'],
      Entrypoint: [node, main],
      Labels: { 'org.opencontainers.image.version': version },
    },
    rootfs: { type: 'layers', diff_ids: all.map(({ diffId }) => diffId) },
  };
  const config = contentOf('config.v1+json', json(settings));
  const layers = all.map(({ bytes }) => contentOf('layer.v1.tar+gzip', bytes));
  const manifest = documentOf('manifest.v1+json', {
    config: descriptorOf(config),
    layers: layers.map(descriptorOf),
  });
  return { architecture, manifest, config, layers };
}

/** What a registry gets. Several images are listed in one index. */
export function registryContentOf(images: readonly BuiltImage[]): ImageContent {
  const blobs = images.flatMap(({ layers, config }) => [...layers, config]);
  const [only, ...others] = images;
  if (only && others.length === 0) return { blobs, manifests: [], tagged: only.manifest };
  const entries = images.map(({ manifest, architecture }) => ({
    ...descriptorOf(manifest),
    platform: { architecture, os: 'linux' },
  }));
  const tagged = documentOf('index.v1+json', { manifests: entries });
  return { blobs, manifests: images.map(({ manifest }) => manifest), tagged };
}

const json = (value: object) => Buffer.from(JSON.stringify(value));
const typeOf = (name: string) => `application/vnd.oci.image.${name}`;
const contentOf = (type: string, bytes: Uint8Array): VerifiedContent => ({
  mediaType: typeOf(type),
  digest: digestOf(bytes),
  bytes,
});
const documentOf = (type: string, fields: object) =>
  contentOf(type, json({ schemaVersion: 2, mediaType: typeOf(type), ...fields }));
const descriptorOf = ({ mediaType, digest, bytes }: VerifiedContent) => ({
  mediaType,
  digest,
  size: bytes.length,
});

/** Returns the size in bytes. */
export function writeImageArchive(
  image: BuiltImage,
  { output, tag }: Pick<ProgramImage, 'output' | 'tag'>,
): number {
  const archive = archiveOf(layoutOf(image, tag));
  try {
    writeFileSync(output, archive);
  } catch (cause) {
    const message = `cannot write the image: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_IMAGE', message, { cause, action: 'choose another --output' });
  }
  return archive.length;
}

function ownNodeBase(): NodeBase {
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
  return { layers: [layerOf(archive)], node: NODE, architecture: OWN_ARCHITECTURE };
}

function layoutOf({ manifest, config, layers }: BuiltImage, tag: string): ArchiveEntry[] {
  const entries: ArchiveEntry[] = [];
  const put = (name: string, content: Buffer) => entries.push({ name, mode: 0o644, content });
  const pathOf = ({ digest }: { digest: string }) => `blobs/${digest.replace(':', '/')}`;
  for (const blob of [manifest, config, ...layers]) put(pathOf(blob), Buffer.from(blob.bytes));
  // Writes the fully qualified name, because containerd stores the name unchanged and the kubelet
  // asks for the full name.
  const reference = parseImageReference(tag);
  const name = formatReference(reference);
  const annotations = {
    'io.containerd.image.name': name,
    'org.opencontainers.image.ref.name': reference.tag ?? 'latest',
  };
  const manifests = [{ ...descriptorOf(manifest), annotations }];
  put('index.json', json({ schemaVersion: 2, manifests }));
  put('oci-layout', json({ imageLayoutVersion: '1.0.0' }));
  const saved = { Config: pathOf(config), RepoTags: [name], Layers: layers.map(pathOf) };
  put('manifest.json', json([saved]));
  return entries;
}
