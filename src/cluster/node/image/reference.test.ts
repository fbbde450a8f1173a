import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { OrdinalError } from '../../../core/base/errors.ts';
import {
  familiarReference,
  formatReference,
  isRepository,
  parseImageReference,
  repositoryName,
  type ImageReference,
} from './reference.ts';

const HEX = 'a'.repeat(64);
const DIGEST = `sha256:${HEX}`;

const problemOf = (text: string): string => {
  try {
    return formatReference(parseImageReference(text));
  } catch (error) {
    if ((error as OrdinalError).code !== 'ORD_IMAGE_NAME') throw error;
    return (error as OrdinalError).message;
  }
};

describe('names of images', () => {
  test.each([
    ['postgres:17', 'docker.io/library/postgres:17', 'postgres:17'],
    ['postgres', 'docker.io/library/postgres:latest', 'postgres:latest'],
    ['docker.io/postgres', 'docker.io/library/postgres:latest', 'postgres:latest'],
    ['index.docker.io/bitnami/redis:7', 'docker.io/bitnami/redis:7', 'bitnami/redis:7'],
    ['bitnami/redis', 'docker.io/bitnami/redis:latest', 'bitnami/redis:latest'],
    ['library/postgres:17', 'docker.io/library/postgres:17', 'postgres:17'],
    ['localhost/x', 'localhost/x:latest', 'localhost/x:latest'],
    ['localhost:5000/x', 'localhost:5000/x:latest', 'localhost:5000/x:latest'],
    ['127.0.0.1:5000/a/b:c', '127.0.0.1:5000/a/b:c', '127.0.0.1:5000/a/b:c'],
    ['[::1]:5000/x:1', '[::1]:5000/x:1', '[::1]:5000/x:1'],
    ['Registry/x:1', 'Registry/x:1', 'Registry/x:1'],
    ['quay.io/a/b__c--d.e:v1_2', 'quay.io/a/b__c--d.e:v1_2', 'quay.io/a/b__c--d.e:v1_2'],
    [`ghcr.io/a/b@${DIGEST}`, `ghcr.io/a/b@${DIGEST}`, `ghcr.io/a/b@${DIGEST}`],
    [`redis:7@${DIGEST}`, `docker.io/library/redis:7@${DIGEST}`, `redis:7@${DIGEST}`],
    // Their short names would be other images.
    ['docker.io/localhost/x:1', 'docker.io/localhost/x:1', 'docker.io/localhost/x:1'],
    ['docker.io/a.b/x:1', 'docker.io/a.b/x:1', 'docker.io/a.b/x:1'],
  ])('%s is normalized to its full and its short form', (text, whole, short) => {
    const reference = parseImageReference(text);
    expect(formatReference(reference)).toBe(whole);
    expect(familiarReference(reference)).toBe(short);
  });

  test('a tag and a digest are both kept, and the tag defaults to "latest" only if both are missing', () => {
    expect(parseImageReference(`redis:7@${DIGEST}`)).toEqual({
      registry: 'docker.io',
      repository: 'library/redis',
      tag: '7',
      digest: DIGEST,
    });
    expect(parseImageReference(`redis@${DIGEST}`).tag).toBeUndefined();
    expect(repositoryName(parseImageReference('redis'))).toBe('docker.io/library/redis');
  });

  test.each([
    ['', 'invalid reference format'],
    ['BUSYBOX', 'invalid reference format: repository name (library/BUSYBOX) must be lowercase'],
    ['docker.io/My/App', 'invalid reference format: repository name (My/App) must be lowercase'],
    ['https://ghcr.io/a/b', 'invalid reference format'],
    ['a//b', 'invalid reference format'],
    ['a:b:c', 'invalid reference format'],
    ['nginx:', 'invalid reference format'],
    ['nginx:latest\n', 'invalid reference format'],
    [' nginx', 'invalid reference format'],
    [`nginx:${'x'.repeat(129)}`, 'invalid reference format'],
    ['nginx@sha256:abc', 'invalid reference format'],
    [`nginx@md5:${'a'.repeat(32)}`, 'unsupported digest algorithm'],
    [`nginx@sha512:${HEX}`, 'invalid checksum digest length'],
    [`nginx@sha256:${'A'.repeat(64)}`, 'invalid checksum digest format'],
    [HEX, `invalid repository name (${HEX}), cannot specify 64-byte hexadecimal strings`],
    [`x/${'a'.repeat(256)}`, 'repository name must not be more than 255 characters'],
  ])("the invalid name %j is refused with the kubelet's message", (text, reason) => {
    expect(problemOf(text)).toBe(`couldn't parse image name ${JSON.stringify(text)}: ${reason}`);
  });
});

describe('any name', () => {
  const part = fc.stringMatching(/^[a-z0-9]{1,6}([._]|__|-{1,3})?[a-z0-9]{1,6}$/);
  const reference: fc.Arbitrary<ImageReference> = fc
    .record({
      registry: fc.constantFrom(
        'docker.io',
        'ghcr.io',
        'localhost',
        'localhost:5000',
        '10.0.0.1:80',
      ),
      repository: fc
        .array(fc.oneof(part, fc.constantFrom('library', 'localhost')), {
          minLength: 1,
          maxLength: 4,
        })
        .map((parts) => parts.join('/')),
      tag: fc.option(fc.stringMatching(/^\w[\w.-]{0,127}$/), { nil: undefined }),
      digest: fc.option(fc.constant(DIGEST), { nil: undefined }),
    })
    .filter(({ tag, digest }) => tag !== undefined || digest !== undefined)
    // Docker Hub has no repositories with one part.
    .filter(({ registry, repository }) => registry !== 'docker.io' || repository.includes('/'));

  test('a reference parses back to itself from its full and its short form', () => {
    fc.assert(
      fc.property(reference, (value) => {
        expect(parseImageReference(formatReference(value))).toEqual(value);
        expect(parseImageReference(familiarReference(value))).toEqual(value);
      }),
      { seed: 17, numRuns: 500 },
    );
  });

  test('any string is either parsed to a stable reference or refused with ORD_IMAGE_NAME', () => {
    const piece = fc.constantFrom(
      'İ',
      '\ud800',
      'a',
      'B',
      '0',
      '/',
      ':',
      '@',
      '.',
      '-',
      '_',
      '[',
      ']',
      'sha256',
      DIGEST,
    );
    const text = fc.oneof(
      fc.string({ unit: 'binary-ascii' }),
      fc.array(piece, { maxLength: 12 }).map((pieces) => pieces.join('')),
    );
    fc.assert(
      fc.property(text, (value) => {
        const whole = problemOf(value);
        if (whole.startsWith("couldn't parse image name ")) return true;
        const reference = parseImageReference(whole);
        return formatReference(reference) === whole && isRepository(reference.repository);
      }),
      { seed: 17, numRuns: 500 },
    );
  });

  test('very long invalid names are refused without catastrophic backtracking', () => {
    const nasty = [
      'a'.repeat(200_000),
      'a-'.repeat(100_000),
      'a.'.repeat(100_000),
      '/'.repeat(200_000),
    ];
    for (const text of nasty) {
      expect(() => parseImageReference(text)).toThrow(OrdinalError);
      expect(() => parseImageReference(`x.y/${text}!`)).toThrow(OrdinalError);
    }
  });
});
