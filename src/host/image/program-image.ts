// The container image of a program for Node.js, made of this machine's Node.js without a container
// engine. It is an archive of an OCI layout: `ordinal image load`, `docker load` and
// `skopeo copy oci-archive:…` take it. The same files make the same image.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import { OrdinalError } from '../../base/errors.ts';
import { archiveOf, filesOf, type Entry } from './file-archive.ts';

export interface ProgramImage {
  /** The archive to write. */
  readonly output: string;
  /** `name:version`. */
  readonly tag: string;
  /** Files and folders of this machine, by their absolute paths in the image. */
  readonly files: Readonly<Record<string, string>>;
  /** What `node` runs, in the image. */
  readonly main: string;
  readonly version: string;
}

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64' };
const NOBODY = '65532:65532';
const NODE = '/usr/bin/node';

/** Returns the size in bytes. Throws OrdinalError `ORD_IMAGE` off Linux. */
export function writeProgramImage(image: ProgramImage): number {
  if (process.platform !== 'linux') {
    const message = "an image is made of this machine's Node.js, which is none for Linux";
    throw new OrdinalError('ORD_IMAGE', message, { action: 'build it from a Dockerfile' });
  }
  const libraries = execFileSync('ldd', [process.execPath], { encoding: 'utf8' });
  const paths = Array.from(
    libraries.matchAll(/(?:=> |^\t)(\/\S+) \(0x/gm),
    ([, path = '']) => path,
  );
  const sources = [
    [NODE, process.execPath] as const,
    ...paths.map((path) => [path, path] as const),
    ...Object.entries(image.files),
  ];
  const layer = archiveOf([
    ...sources.flatMap(([to, from]) => filesOf(to.slice(1), from)),
    { name: 'tmp', mode: 0o1777 },
  ]);
  const archive = archiveOf(layoutOf(layer, image));
  writeFileSync(image.output, archive);
  return archive.length;
}

function layoutOf(layer: Buffer, { tag, main, version }: ProgramImage): Entry[] {
  const entries: Entry[] = [];
  const put = (name: string, content: Buffer) => entries.push({ name, mode: 0o644, content });
  const json = (value: object) => Buffer.from(JSON.stringify(value));
  const hashOf = (content: Buffer) => createHash('sha256').update(content).digest('hex');
  const typeOf = (name: string) => `application/vnd.oci.image.${name}`;
  const blob = (type: string, content: Buffer) => {
    const hash = hashOf(content);
    put(`blobs/sha256/${hash}`, content);
    return { mediaType: typeOf(type), digest: `sha256:${hash}`, size: content.length };
  };
  const config = json({
    architecture: ARCHITECTURES[process.arch] ?? process.arch,
    os: 'linux',
    config: {
      User: NOBODY,
      Env: ['PATH=/usr/bin', 'NODE_ENV=production'],
      Entrypoint: [NODE, main],
      Labels: { 'org.opencontainers.image.version': version },
    },
    rootfs: { type: 'layers', diff_ids: [`sha256:${hashOf(layer)}`] },
  });
  const manifest = json({
    schemaVersion: 2,
    mediaType: typeOf('manifest.v1+json'),
    config: blob('config.v1+json', config),
    layers: [blob('layer.v1.tar+gzip', gzipSync(layer))],
  });
  const annotations = {
    'io.containerd.image.name': tag,
    'org.opencontainers.image.ref.name': posix.basename(tag).split(':')[1] ?? 'latest',
  };
  const manifests = [{ ...blob('manifest.v1+json', manifest), annotations }];
  put('index.json', json({ schemaVersion: 2, manifests }));
  put('oci-layout', json({ imageLayoutVersion: '1.0.0' }));
  return entries;
}
