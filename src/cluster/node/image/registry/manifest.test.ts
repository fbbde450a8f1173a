import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { chooseManifest, parseManifest, type ImageIndex } from './manifest.ts';
import { RegistryFailure } from './registry-failure.ts';

const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
const DOCKER_MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json';
const digest = (letter: string) => `sha256:${letter.repeat(64)}`;
const config = {
  mediaType: 'application/vnd.oci.image.config.v1+json',
  digest: digest('c'),
  size: 2,
};
const layer = {
  mediaType: 'application/vnd.oci.image.layer.v1.tar+gzip',
  digest: digest('1'),
  size: 9,
};
const image = { schemaVersion: 2, config, layers: [layer] };
const bytes = (value: unknown) => Buffer.from(JSON.stringify(value));
const parse = (value: unknown, type?: string) => parseManifest(bytes(value), type);

describe('manifests', () => {
  test('an image manifest gives its configuration and its layers with their URLs', () => {
    const foreign = { ...layer, urls: ['https://x.io/l'] };
    expect(parse({ ...image, layers: [layer, foreign] }, `${OCI_MANIFEST}; charset=utf-8`)).toEqual(
      {
        kind: 'manifest',
        mediaType: OCI_MANIFEST,
        config: { ...config, urls: [] },
        layers: [{ ...layer, urls: [] }, foreign],
      },
    );
  });

  test.each([undefined, 'application/json', 'text/plain', 'application/octet-stream'])(
    'with the generic content type %s, the document decides its own type',
    (type) => {
      expect(parse(image, type)).toMatchObject({ kind: 'manifest', mediaType: OCI_MANIFEST });
      const typed = { ...image, mediaType: DOCKER_MANIFEST };
      expect(parse(typed, type)).toMatchObject({ mediaType: DOCKER_MANIFEST });
      expect(parse({ schemaVersion: 2, manifests: [] }, type)).toMatchObject({ kind: 'index' });
    },
  );

  test.each<[string, unknown, string | undefined]>([
    [
      'declares the type application/vnd.docker',
      { ...image, mediaType: DOCKER_MANIFEST },
      OCI_MANIFEST,
    ],
    ['is both an index and an image', { ...image, manifests: [] }, OCI_MANIFEST],
    ['is both an index and an image', { ...image, manifests: [] }, OCI_INDEX],
    ['"schema 1", which is not supported', { schemaVersion: 1, fsLayers: [] }, undefined],
    [
      '"schema 1", which is not supported',
      {},
      'application/vnd.docker.distribution.manifest.v1+prettyjws',
    ],
    ['of the unknown type application/x', { ...image }, 'application/x'],
    ['returned a web page instead', {}, 'text/html; charset=utf-8'],
    ['is not a JSON object', [], OCI_MANIFEST],
    ['has no list of layers', { config }, OCI_MANIFEST],
    ["manifest's config is not an object", { layers: [] }, OCI_MANIFEST],
    ['layers[0] has no digest', { config, layers: [{ ...layer, digest: 'md5:1' }] }, OCI_MANIFEST],
    ['layers[0] has no valid size', { config, layers: [{ ...layer, size: -1 }] }, OCI_MANIFEST],
    ['has no list of manifests', { manifests: {} }, OCI_INDEX],
    [
      'not a container image but application/vnd.cncf.helm.config.v1+json',
      { config: { ...config, mediaType: 'application/vnd.cncf.helm.config.v1+json' }, layers: [] },
      OCI_MANIFEST,
    ],
  ])('an invalid manifest is refused with the message: %s', (message, document, type) => {
    expect(() => parse(document, type)).toThrow(message);
  });

  test('any JSON document is either parsed or refused as invalid content', () => {
    const keys = ['schemaVersion', 'mediaType', 'config', 'layers', 'manifests', 'digest', 'size'];
    const value = fc.letrec((tie) => ({
      any: fc.oneof(
        { maxDepth: 4 },
        fc.constantFrom(null, 1, 2, -1, '', digest('a'), OCI_MANIFEST, OCI_INDEX),
        fc.array(tie('any'), { maxLength: 3 }),
        fc.dictionary(fc.constantFrom(...keys), tie('any')),
      ),
    })).any;
    const type = fc.constantFrom(undefined, OCI_MANIFEST, OCI_INDEX, DOCKER_MANIFEST);
    fc.assert(
      fc.property(value, type, (document, contentType) => {
        try {
          return ['manifest', 'index'].includes(parse(document, contentType).kind);
        } catch (error) {
          return error instanceof RegistryFailure && error.kind === 'invalid';
        }
      }),
      { seed: 17, numRuns: 1_000 },
    );
  });
});

describe('choosing a manifest from an index', () => {
  const entry = (letter: string, platform?: string, mediaType = OCI_MANIFEST) => {
    const [os = '', architecture = '', variant] = (platform ?? '').split('/');
    return {
      mediaType,
      digest: digest(letter),
      size: 1,
      ...(platform === undefined ? {} : { platform: { os, architecture, variant } }),
    };
  };
  const machine = { os: 'linux', architecture: 'amd64' };
  const choose = (...manifests: unknown[]) =>
    chooseManifest(parse({ manifests }, OCI_INDEX) as ImageIndex, machine).digest;

  test("takes the one for the machine's platform, never an attestation", () => {
    const attestation = entry('0', 'unknown/unknown');
    expect(choose(attestation, entry('a', 'linux/arm64'), entry('b', 'linux/amd64'))).toBe(
      digest('b'),
    );
  });

  test('takes a manifest without a platform only if no manifest has a matching platform', () => {
    expect(choose(entry('a'))).toBe(digest('a'));
    expect(choose(entry('a'), entry('b', 'linux/386'))).toBe(digest('b'));
  });

  test('takes the first of several equal matches', () => {
    expect(choose(entry('a', 'linux/amd64'), entry('b', 'linux/amd64'))).toBe(digest('a'));
  });

  test('fails with the available platforms if none matches', () => {
    const offered = [
      entry('a', 'linux/arm/v7'),
      entry('b', 'windows/amd64'),
      entry('c', 'linux/arm/v7'),
    ];
    expect(() => choose(...offered, entry('0', 'unknown/unknown'))).toThrow(
      'the image is not available for linux/amd64, only for: linux/arm/v7, windows/amd64',
    );
    expect(() => choose()).toThrow('the image is not available for linux/amd64, only for: none');
  });

  test('never takes a nested index', () => {
    const inner = entry('a', 'linux/amd64', OCI_INDEX);
    expect(() => choose(inner)).toThrow('not available for linux/amd64');
    expect(choose(inner, entry('b'))).toBe(digest('b'));
  });
});
