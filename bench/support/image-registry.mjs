// An image of given layers: in a folder, or in a registry on loopback, which says what the
// specification asks for and no more. A layer is a file, or made while it is sent, so that a large
// one needs no disk here.
import { createHash } from 'node:crypto';
import { copyFileSync, createReadStream, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';

const TYPES = 'application/vnd.oci.image';
const sha256 = (bytes) => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

async function digestOf(stream) {
  const hash = createHash('sha256');
  for await (const chunk of stream) hash.update(chunk);
  return `sha256:${hash.digest('hex')}`;
}

/** A layer of a packed archive's file. */
export async function fileLayer(path) {
  const open = () => createReadStream(path);
  return {
    open,
    path,
    size: statSync(path).size,
    digest: await digestOf(open()),
    diffId: await digestOf(open().pipe(createGunzip())),
    mediaType: `${TYPES}.layer.v1.tar+gzip`,
  };
}

/** A layer with one file of so many MiB, which is not packed. */
export async function largeLayer(mebibytes) {
  const header = Buffer.alloc(512);
  header.write('large');
  header.write('0000644\0' + '0000000\0'.repeat(2), 100);
  header.write(`${(mebibytes * 2 ** 20).toString(8).padStart(11, '0')}\0`, 124);
  header.write('00000000000\0' + ' '.repeat(8) + '0', 136);
  header.write('ustar\x0000', 257);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
  const open = () =>
    Readable.from(
      (function* () {
        yield header;
        for (let index = 0; index < mebibytes; index++) yield Buffer.alloc(2 ** 20, index);
        yield Buffer.alloc(1024);
      })(),
      { objectMode: false },
    );
  const digest = await digestOf(open());
  const size = mebibytes * 2 ** 20 + 1536;
  return { open, size, digest, diffId: digest, mediaType: `${TYPES}.layer.v1.tar` };
}

/** What an image of these layers consists of besides them. */
function describeImage(layers) {
  const config = Buffer.from(
    JSON.stringify({
      architecture: { x64: 'amd64' }[process.arch] ?? process.arch,
      os: 'linux',
      rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
    }),
  );
  const describe = ({ mediaType, digest, size }) => ({ mediaType, digest, size });
  const own = { mediaType: `${TYPES}.config.v1+json`, digest: sha256(config), size: config.length };
  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType: `${TYPES}.manifest.v1+json`,
    config: own,
    layers: layers.map(describe),
  });
  return { config, own, manifest };
}

/** Writes an image of layers that are files as an OCI layout; returns its folder. */
export function writeLayout(folder, layers) {
  const { config, own, manifest } = describeImage(layers);
  const blobs = join(folder, 'blobs', 'sha256');
  const pathOf = (digest) => join(blobs, digest.slice('sha256:'.length));
  mkdirSync(blobs, { recursive: true });
  for (const { path, digest } of layers) copyFileSync(path, pathOf(digest));
  writeFileSync(pathOf(own.digest), config);
  writeFileSync(pathOf(sha256(manifest)), manifest);
  const annotations = { 'org.opencontainers.image.ref.name': 'bench:1' };
  const manifests = [{ digest: sha256(manifest), size: manifest.length, annotations }];
  writeFileSync(join(folder, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
  return folder;
}

/** Serves `layers` as the image `bench:1`; resolves with its name. */
export async function serveImage(layers) {
  const { config, own, manifest } = describeImage(layers);
  const server = createServer((request, response) => {
    const name = request.url.split('/').at(-1);
    const layer = layers.find(({ digest }) => digest === name);
    if (request.url === '/v2/') response.end('{}');
    else if (request.url.includes('/manifests/')) {
      response.setHeader('Content-Type', `${TYPES}.manifest.v1+json`);
      response.setHeader('Docker-Content-Digest', sha256(manifest));
      response.end(manifest);
    } else if (name === own.digest) response.end(config);
    else if (layer) pipeline(layer.open(), response).catch(() => {});
    else response.writeHead(404).end();
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { name: `127.0.0.1:${server.address().port}/bench:1`, stop: () => server.close() };
}
