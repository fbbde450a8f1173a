import { createReadStream, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, test } from 'vitest';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { digestOf } from '../digest.ts';
import { loadArchive, type LoadOptions } from './load.ts';
import {
  archive,
  buildImage,
  type BuiltEntry,
  type BuiltImage,
} from './testing/archive-builder.ts';
import { createTestImageStore, OWN_NAMESPACE } from './testing/overlay-test-kit.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const bench = await createTestImageStore(OWN_NAMESPACE);
const image = buildImage([await archive(['a']), await archive(['b'])], { Cmd: ['one'] });
const other = buildImage([await archive(['a']), await archive(['c'])], { Cmd: ['two'] });

const options: Omit<LoadOptions, 'source'> = {
  platform: { os: 'linux', architecture: 'amd64' },
  canonicalName: (name) => (name.includes('/') ? name : `docker.io/library/${name}`),
};

const load = (source: LoadOptions['source'], more: Partial<LoadOptions> = {}) =>
  loadArchive(bench.store, { ...options, ...more, source });

/** As `docker save` writes it: layers first, metadata last. */
function dockerArchive(images: readonly BuiltImage[], tags: readonly string[][]): Promise<Buffer> {
  const layerFile = ({ diffId }: { diffId: string }) => `${diffId.slice(7)}/layer.tar`;
  const files = images.flatMap(({ layers, config, id }) => [
    ...layers.map((layer) => ({ name: layerFile(layer), content: layer.tar })),
    { name: `${id.slice(7)}.json`, content: config },
  ]);
  const manifest = images.map(({ id, layers }, index) => ({
    Config: `${id.slice(7)}.json`,
    RepoTags: tags[index],
    Layers: layers.map(layerFile),
  }));
  return archive([...files, { name: 'manifest.json', content: JSON.stringify(manifest) }]);
}

interface Blob {
  readonly digest: string;
  readonly content: Buffer;
}

const blobOf = (content: Buffer | object): Blob => {
  const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
  return { digest: digestOf(bytes), content: bytes };
};

function ociManifest({ config, layers }: BuiltImage): { manifest: Blob; blobs: Blob[] } {
  const blobs = [blobOf(config), ...layers.map(({ blob }) => blobOf(blob))];
  const [first, ...rest] = blobs.map(({ digest, content }) => ({ digest, size: content.length }));
  return { manifest: blobOf({ schemaVersion: 2, config: first, layers: rest }), blobs };
}

function ociFiles(blobs: readonly Blob[], manifests: readonly object[]): BuiltEntry[] {
  return [
    { name: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' },
    ...blobs.map(({ digest, content }) => ({ name: `blobs/sha256/${digest.slice(7)}`, content })),
    { name: 'index.json', content: JSON.stringify({ schemaVersion: 2, manifests }) },
  ];
}

describe('loading an archive of docker save', () => {
  test('stores several images with their tags', async () => {
    const file = join(bench.directory, 'docker.tar');
    writeFileSync(file, await dockerArchive([image, other], [['one:1', 'x/one:2'], ['two:1']]));
    const stored = await load(file);
    expect(stored.map(({ id, references }) => [id, references])).toEqual([
      [image.id, ['docker.io/library/one:1', 'x/one:2']],
      [other.id, ['docker.io/library/two:1']],
    ]);
    expect(stored[0]?.lowerDirectories[1]).toBe(stored[1]?.lowerDirectories[1]);
    expect(bench.store.find('x/one:2')?.config.cmd).toEqual(['one']);
  });

  test('accepts gzip from a stream that can be read only once', async () => {
    const packed = gzipSync(await dockerArchive([image], [['piped:1']]));
    const pieces = Array.from({ length: Math.ceil(packed.length / 100) }, (_, index) =>
      packed.subarray(index * 100, index * 100 + 100),
    );
    await load(Readable.from(pieces));
    expect(bench.store.find('docker.io/library/piped:1')?.id).toBe(image.id);
    expect(readdirSync(join(bench.store.directory, 'imports'))).toEqual([]);
  });

  test('follows a layer that is a link to the layer of another image', async () => {
    const [layer] = image.layers;
    const single = buildImage([layer?.tar ?? Buffer.alloc(0)]);
    const link = { name: 'b/layer.tar', linkname: '../a/layer.tar', type: 'symlink' } as const;
    const manifest = [{ Config: 'c.json', RepoTags: null, Layers: ['b/layer.tar'] }];
    const entries = [
      link,
      { name: 'a/layer.tar', content: layer?.tar ?? '' },
      { name: 'c.json', content: single.config },
      { name: 'manifest.json', content: JSON.stringify(manifest) },
    ];
    expect(await load(Readable.from([await archive(entries)]))).toMatchObject([
      { id: single.id, references: [] },
    ]);
  });
});

test("loading an archive with one image adds the requested name to that image's tags", async () => {
  const file = join(bench.directory, 'named.tar');
  writeFileSync(file, await dockerArchive([image], [['mine:2']]));
  await load(file, { name: 'docker.io/library/given:1' });
  for (const name of ['mine:2', 'given:1']) {
    expect(bench.store.find(`docker.io/library/${name}`)?.id).toBe(image.id);
  }
});

describe('loading an OCI layout', () => {
  const { manifest, blobs } = ociManifest(image);
  const second = ociManifest(other);

  test('reads a directory, and uses a bare tag only if a repository is given', async () => {
    const annotations = { 'org.opencontainers.image.ref.name': 'v1' };
    const files = ociFiles([...blobs, manifest], [{ digest: manifest.digest, annotations }]);
    const directory = join(bench.directory, 'layout');
    for (const { name, content = '' } of files) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), content);
    }
    expect(await load(directory)).toMatchObject([
      { id: image.id, manifestDigest: manifest.digest },
    ]);
    expect(bench.store.find('docker.io/library/mine:v1')).toBeUndefined();
    await load(directory, { repository: 'mine' });
    expect(bench.store.find('docker.io/library/mine:v1')?.id).toBe(image.id);
    expect(bench.store.find(`docker.io/library/mine@${manifest.digest}`)?.id).toBe(image.id);
  });

  test("records the manifest digest if Docker's manifest.json is present too", async () => {
    const path = (digest: string) => `blobs/${digest.replace(':', '/')}`;
    const { config, layers } = JSON.parse(manifest.content.toString()) as {
      readonly config: { readonly digest: string };
      readonly layers: readonly { readonly digest: string }[];
    };
    const Layers = layers.map(({ digest }) => path(digest));
    const list = [{ Config: path(config.digest), RepoTags: ['saved:1'], Layers }];
    const files = ociFiles([...blobs, manifest], [{ digest: manifest.digest }]);
    const file = join(bench.directory, 'saved.tar');
    const own = { name: 'manifest.json', content: JSON.stringify(list) };
    writeFileSync(file, await archive([...files, own]));
    await load(file);
    expect(bench.store.find(`docker.io/library/saved@${manifest.digest}`)?.id).toBe(image.id);
  });

  test('takes the image for the platform from an index, never an attestation', async () => {
    const index = blobOf({
      manifests: [
        { digest: digestOf('proof'), platform: { os: 'unknown', architecture: 'unknown' } },
        { digest: manifest.digest, platform: { os: 'linux', architecture: 'arm64' } },
        { digest: second.manifest.digest, platform: { os: 'linux', architecture: 'amd64' } },
      ],
    });
    const annotations = { 'io.containerd.image.name': 'docker.io/library/multi:1' };
    const all = [...blobs, manifest, ...second.blobs, second.manifest, index];
    const file = join(bench.directory, 'oci.tar');
    writeFileSync(file, await archive(ociFiles(all, [{ digest: index.digest, annotations }])));
    expect(await load(createReadStream(file))).toMatchObject([
      { id: other.id, manifestDigest: index.digest },
    ]);
    expect(bench.store.find('docker.io/library/multi:1')?.id).toBe(other.id);
    const platform = { os: 'linux', architecture: 's390x' };
    await expect(load(file, { platform })).rejects.toThrow(
      'the image is for linux/arm64, linux/amd64, not for linux/s390x',
    );
  });

  test('a blob whose content does not match its digest is refused', async () => {
    const bad = { digest: manifest.digest, content: Buffer.from('{}') };
    const files = ociFiles([...blobs, bad], [{ digest: manifest.digest }]);
    await expect(load(Readable.from([await archive(files)]))).rejects.toThrow(/is damaged: sha256/);
  });

  test('a document that is both a manifest and a manifest list is refused (CVE-2021-41190)', async () => {
    const both = blobOf({ manifests: [], layers: [], config: {} });
    const files = ociFiles([both], [{ digest: both.digest }]);
    await expect(load(Readable.from([await archive(files)]))).rejects.toThrow(/both a list and/);
  });
});

test.each([
  ['a Helm chart', ['web/Chart.yaml', 'web/templates/x.yaml'], 'it is a Helm chart'],
  ['an exported container', ['bin/', 'bin/sh', 'etc/passwd'], 'as `docker export` writes them'],
  ['something else', ['x'], 'neither a manifest.json nor an index.json'],
])('%s is refused with a message that says what it is', async (_, entries, message) => {
  const packed = gzipSync(await archive(entries));
  await expect(load(Readable.from([packed]))).rejects.toThrow(message);
});

test.each([
  ['text', Buffer.from('hello '.repeat(200)), 'it is not a tar archive'],
  [
    'a zip file',
    Buffer.from('PK\x03\x04 and more'),
    'images compressed with zip are not supported',
  ],
])('%s is refused as an image archive', async (_, content, message) => {
  await expect(load(Readable.from([content]))).rejects.toThrow(message);
});
