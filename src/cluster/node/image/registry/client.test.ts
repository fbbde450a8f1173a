// The rules that a registry client must follow, each against a registry that puts it to the test.
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parseImageReference } from '../reference.ts';
import type { RegistryClient, ResolveOptions } from './client.ts';
import type { ImagePullError } from './pull-error.ts';
import { readRegistriesFile } from './registries-file.ts';
import { FastForwardClock } from './testing/fast-forward-clock.ts';
import {
  addImage,
  digestOf,
  OCI_CONFIG,
  OCI_INDEX,
  OCI_MANIFEST,
  sendRegistryError,
  startMockRegistry,
  type MockRegistry,
} from './testing/mock-registry.ts';
import { createTestClient, keyringOf, type TestClientOptions } from './testing/test-client.ts';

const HUB = 'registry-1.docker.io';
const machine = { os: 'linux', architecture: 'amd64' };

let registry: MockRegistry;
let mirror: MockRegistry;
let clients: RegistryClient[] = [];

beforeEach(async () => {
  [registry, mirror] = await Promise.all([startMockRegistry(), startMockRegistry()]);
});
afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()));
  clients = [];
  await Promise.all([registry.close(), mirror.close()]);
});

/** Docker Hub is `registry`, `mirror.lan` is `mirror`. */
const open = (options: TestClientOptions = {}) => {
  const routes = { [HUB]: registry.url, 'mirror.lan': mirror.url };
  const client = createTestClient({ routes, ...options });
  clients.push(client);
  return client;
};
const resolve = (
  name: string,
  { client = open(), ...options }: Partial<ResolveOptions> & { client?: RegistryClient } = {},
) => {
  const signal = new AbortController().signal;
  return client.resolve(parseImageReference(name), { platform: machine, signal, ...options });
};
const failure = async (promise: Promise<unknown>): Promise<ImagePullError> =>
  (await promise.then(
    () => undefined,
    (error: unknown) => error,
  )) as ImagePullError;

describe('resolving', () => {
  test('a tag resolves to the manifest, configuration and layers, with verified digests', async () => {
    const { manifest, config, layers } = addImage(registry, 'library/redis', { tags: ['7'] });
    const image = await resolve('redis:7');
    expect(image).toMatchObject({
      digest: manifest.digest,
      manifest: { digest: manifest.digest, mediaType: OCI_MANIFEST },
      config: { digest: config.digest, mediaType: OCI_CONFIG },
      layers: [{ ...layers[0], urls: [] }],
      host: 'docker.io',
      warnings: [],
    });
    expect(JSON.parse(Buffer.from(image.config.bytes).toString())).toMatchObject({ os: 'linux' });
    expect(registry.lines()).toEqual([
      'GET /v2/library/redis/manifests/7',
      `GET /v2/library/redis/blobs/${config.digest}`,
    ]);
    expect(registry.requests[0]?.headers).toMatchObject({
      accept: expect.stringMatching(/oci\.image\.manifest.*docker.*v2\+json.*oci.*index.*list/),
      'user-agent': 'test/1',
    });
  });

  test("an index resolves to the manifest for the platform, and the image keeps the index's digest", async () => {
    const arm = addImage(registry, 'library/redis', { architecture: 'arm64' });
    const amd = addImage(registry, 'library/redis', { architecture: 'amd64' });
    const manifests = [
      { ...arm.manifest, platform: { os: 'linux', architecture: 'arm64' } },
      { ...amd.manifest, platform: { os: 'linux', architecture: 'amd64' } },
    ];
    const index = registry.addManifest('library/redis', { mediaType: OCI_INDEX, manifests }, ['7']);
    const image = await resolve('redis:7');
    expect(image.digest).toBe(index.digest);
    expect(image.manifest.digest).toBe(amd.manifest.digest);
    const other = await resolve('redis:7', { platform: { os: 'linux', architecture: 'arm64' } });
    expect(other.manifest.digest).toBe(arm.manifest.digest);
    const none = resolve('redis:7', { platform: { os: 'linux', architecture: 's390x' } });
    expect((await failure(none)).message).toBe(
      'docker.io/library/redis:7: the image is not available for linux/s390x, only for: linux/arm64, linux/amd64',
    );
  });

  test('a digest takes precedence over a tag, and the content must match the digest', async () => {
    const { manifest } = addImage(registry, 'library/redis', { tags: ['7'] });
    await resolve(`redis:7@${manifest.digest}`);
    expect(registry.lines()[0]).toBe(`GET /v2/library/redis/manifests/${manifest.digest}`);
    const other = `sha256:${'0'.repeat(64)}`;
    registry.behave(({ url }, response) => {
      if (!url.includes(other)) return false;
      response.writeHead(200, { 'content-type': OCI_MANIFEST, 'docker-content-digest': other });
      response.end('{"layers": []}');
      return true;
    });
    const error = await failure(resolve(`redis@${other}`));
    expect(error).toMatchObject({ kind: 'invalid', code: 'ORD_IMAGE_INVALID' });
    expect(error.message).toContain(`docker.io sent content that does not match ${other}`);
  });

  test('a modified or an endless manifest is refused', async () => {
    addImage(registry, 'library/redis', { tags: ['7'] });
    registry.behave((_, response) => {
      const digest = `sha256:${'0'.repeat(64)}`;
      response.writeHead(200, { 'content-type': OCI_MANIFEST, 'docker-content-digest': digest });
      response.end('{}');
      return true;
    });
    expect((await failure(resolve('redis:7'))).message).toContain('was modified in transit');
    registry.behave((_, response) => {
      response.writeHead(200, { 'content-type': OCI_MANIFEST });
      const more = (error?: Error | null) => {
        if (!error && !response.destroyed) response.write(' '.repeat(65_536), more);
      };
      more();
      return true;
    });
    expect((await failure(resolve('redis:7'))).message).toContain('sent more than 4194304 bytes');
  });

  test('an image resolves even if Docker-Content-Digest is missing or uses another hash algorithm', async () => {
    const { config } = addImage(registry, 'library/redis');
    const manifest = JSON.stringify({ config, layers: [] });
    const sha512 = createHash('sha512').update(manifest).digest('hex');
    for (const declared of [undefined, `sha512:${sha512}`, 'blake3:abc']) {
      registry.behave(({ url }, response) => {
        if (!url.includes('/manifests/')) return false;
        if (declared) response.setHeader('docker-content-digest', declared);
        response.setHeader('content-type', OCI_MANIFEST).end(manifest);
        return true;
      });
      expect((await resolve('redis:7')).digest).toBe(digestOf(manifest));
    }
  });

  test('an image whose configuration names another platform is refused', async () => {
    addImage(registry, 'library/redis', { tags: ['7'], architecture: 'arm64' });
    expect(await failure(resolve('redis:7'))).toMatchObject({
      kind: 'invalid',
      message: expect.stringContaining(
        'the image is not available for linux/amd64, only for: linux/arm64',
      ),
    });
  });

  test('an image is found in an index of indexes', async () => {
    const { manifest } = addImage(registry, 'library/redis');
    const [amd64, arm64] = ['amd64', 'arm64'].map((architecture) => ({
      os: 'linux',
      architecture,
    }));
    const index = (manifests: readonly object[], tags: string[] = []) =>
      registry.addManifest('library/redis', { mediaType: OCI_INDEX, manifests }, tags);
    const other = { ...index([]), platform: arm64 };
    const inner = index([index([{ ...manifest, platform: amd64 }])]);
    index([other, inner], ['7']);
    expect((await resolve('redis:7')).manifest.digest).toBe(manifest.digest);
    index([other], ['7']);
    expect((await failure(resolve('redis:7'))).message).toContain('only for: linux/arm64');
  });

  test('endlessly nested indexes, and indexes with a wrong media type, are refused', async () => {
    const many = Array.from({ length: 20 }, (_, id) =>
      registry.addManifest('library/redis', {
        mediaType: OCI_INDEX,
        manifests: [],
        annotations: { id: `${id}` },
      }),
    );
    registry.addManifest('library/redis', { mediaType: OCI_INDEX, manifests: many }, ['7']);
    expect((await failure(resolve('redis:7'))).message).toContain('too many indexes');
    const platform = { os: 'linux', architecture: 'amd64' };
    const manifests = [{ ...many[0], mediaType: OCI_MANIFEST, platform }];
    registry.addManifest('library/redis', { mediaType: OCI_INDEX, manifests }, ['7']);
    expect((await failure(resolve('redis:7'))).message).toContain('listed as a manifest');
  });

  test('an image that is present is confirmed with one HEAD request, until its tag moves', async () => {
    const { manifest } = addImage(registry, 'library/redis', { tags: ['7'] });
    const options = { platform: machine, signal: new AbortController().signal };
    const check = (name: string, known: string) =>
      open().resolveIfChanged(parseImageReference(name), [known], options);
    expect(await check('redis:7', manifest.digest)).toBeUndefined();
    expect(registry.lines()).toEqual(['HEAD /v2/library/redis/manifests/7']);
    expect((await check('redis:7', digestOf(Buffer.from('older'))))?.digest).toBe(manifest.digest);
    // GET is used to get the error, because a response to HEAD has no body.
    const error = await failure(check('redis:8', manifest.digest));
    expect(error.message).toBe(`docker.io/library/redis:8: not found (${HUB}: manifest unknown)`);
  });
});

describe('failures that the caller can tell apart', () => {
  test('a missing image is ORD_IMAGE_MISSING', async () => {
    const error = await failure(resolve('redis:8'));
    expect(error).toMatchObject({ kind: 'missing', notFound: true, denied: false });
    expect(error).toMatchObject({
      code: 'ORD_IMAGE_MISSING',
      action: 'Check the name and the tag.',
    });
  });

  test('a 403 is reported as "pull access denied, repository does not exist or may require authorization"', async () => {
    registry.behave((_, response) => {
      sendRegistryError(response, 403, { code: 'DENIED', message: 'requested access\nis denied' });
      return true;
    });
    const error = await failure(resolve('acme/app:1'));
    expect(error).toMatchObject({ kind: 'missing', notFound: false, denied: true });
    expect(error.message).toBe(
      'docker.io/acme/app:1: pull access denied, repository does not exist or may require ' +
        `authorization (${HUB}: requested access is denied)`,
    );
    expect(error.action).toContain('log in (docker login) or specify an imagePullSecret');
  });

  test('a missing Bitnami image gets advice with a working mirror for bitnamilegacy', async () => {
    const { action = '' } = await failure(resolve('bitnami/redis:7'));
    expect(action).toContain('use docker.io/bitnamilegacy/redis');
    const { manifest } = addImage(registry, 'bitnamilegacy/redis', { tags: ['7'] });
    const registries = readRegistriesFile(action.slice(action.indexOf('mirrors:')));
    const routes = { [HUB]: registry.url };
    const image = await resolve('bitnami/redis:7', { client: open({ registries, routes }) });
    expect(image.digest).toBe(manifest.digest);
  });

  test('an unknown host or a refused connection is ORD_REGISTRY_UNREACHABLE', async () => {
    const error = await failure(resolve('nowhere.lan/app'));
    expect(error).toMatchObject({ kind: 'unreachable', code: 'ORD_REGISTRY_UNREACHABLE' });
    expect(error.message).toBe('nowhere.lan/app:latest: cannot reach nowhere.lan: no such host');
    const { host } = mirror;
    await mirror.close();
    const refused = await failure(resolve(`${host}/app`));
    expect(refused).toMatchObject({ kind: 'unreachable', notFound: false, denied: false });
    expect(refused.message).toContain(`cannot reach ${host}: connection refused`);
    mirror = await startMockRegistry();
  });

  test('an aborted pull rejects with the reason of the signal', async () => {
    const abort = new AbortController();
    registry.behave(() => {
      abort.abort(new Error('enough'));
      return true;
    });
    await expect(resolve('redis', { signal: abort.signal })).rejects.toThrow('enough');
  });
});

describe('retries', () => {
  /** Fails the next `times` requests with `status`. */
  const failTimes = (times: number, status: number, headers = {}) => {
    let left = times;
    registry.behave((_, response) => {
      if (left-- <= 0) return false;
      sendRegistryError(response, status, { message: 'not now' }, headers);
      return true;
    });
  };

  test.each([500, 502, 503, 504, 408, 429])(
    'a temporary status %i is retried with back-off',
    async (status) => {
      addImage(registry, 'library/redis', { tags: ['7'] });
      failTimes(2, status);
      const clock = new FastForwardClock();
      await resolve('redis:7', { client: open({ clock }) });
      expect(clock.waits).toEqual([500, 1_000]);
    },
  );

  test('Retry-After is honoured, in seconds or as a date', async () => {
    addImage(registry, 'library/redis', { tags: ['7'] });
    failTimes(1, 503, { 'retry-after': '7' });
    const clock = new FastForwardClock();
    const client = open({ clock });
    await resolve('redis:7', { client });
    failTimes(1, 429, { 'retry-after': new Date(clock.now() + 9_000).toUTCString() });
    await resolve('redis:7', { client });
    expect(clock.waits).toEqual([7_000, 9_000]);
  });

  test('a registry that keeps failing is given up after five attempts', async () => {
    failTimes(Infinity, 503);
    const clock = new FastForwardClock();
    const error = await failure(resolve('redis:7', { client: open({ clock }) }));
    expect(error).toMatchObject({ kind: 'failing', code: 'ORD_REGISTRY_FAILING' });
    expect(error.message).toContain(`the registry returned an error: ${HUB}: not now (status 503)`);
    expect(clock.waits).toEqual([500, 1_000, 2_000, 4_000]);
  });

  test('a Retry-After of more than a minute fails at once', async () => {
    failTimes(Infinity, 429, { 'retry-after': '61' });
    const error = await failure(resolve('redis:7'));
    expect(error.message).toContain('retry after 61 s');
    expect(registry.requests).toHaveLength(1);
  });

  test('connections that break are tried again', async () => {
    addImage(registry, 'library/redis', { tags: ['7'] });
    let breaks = 2;
    registry.behave((_, response) => {
      if (breaks-- <= 0) return false;
      // Once before an answer, once in the middle of it.
      if (breaks === 0) response.writeHead(200, { 'content-length': 100 }).write('{');
      setImmediate(() => response.destroy());
      return true;
    });
    await resolve('redis:7');
    expect(registry.lines().filter((line) => line.endsWith('/7'))).toHaveLength(3);
  });

  test('a request to a registry that stops responding times out', async () => {
    registry.behave(() => true);
    const error = await failure(resolve('redis:7', { client: open({ stallMs: 50 }) }));
    expect(error).toMatchObject({ kind: 'failing' });
    expect(error.message).toContain(`${HUB} did not respond in time`);
  });
});

describe('pull limits', () => {
  const limits = (remaining: number) => ({
    'ratelimit-limit': '100;w=21600',
    'ratelimit-remaining': `${remaining};w=21600`,
  });

  test('an exhausted limit fails without a retry, and reports the numbers and a remedy', async () => {
    registry.behave((_, response) => {
      const message = 'You have reached your pull rate limit.';
      sendRegistryError(response, 429, { code: 'TOOMANYREQUESTS', message }, limits(0));
      return true;
    });
    const error = await failure(resolve('redis'));
    expect(error.kind).toBe('failing');
    expect(error.message).toBe(
      `docker.io/library/redis:latest: too many requests (${HUB}: You have reached your pull ` +
        'rate limit; 0 of 100 pulls in 6 hours are left)',
    );
    expect(error.action).toContain('docker login, or an imagePullSecret');
    expect(registry.requests).toHaveLength(1);
  });

  test('a nearly exhausted limit causes one warning', async () => {
    addImage(registry, 'library/redis', { tags: ['7'] });
    let remaining = 90;
    registry.behave((_, response) => {
      for (const [name, value] of Object.entries(limits(remaining)))
        response.setHeader(name, value);
      return false;
    });
    const client = open();
    const image = await resolve('redis:7', { client });
    expect(image.pullLimit).toEqual({ limit: 100, remaining: 90, windowSeconds: 21_600 });
    expect(image.warnings).toEqual([]);
    remaining = 15;
    const [warning, ...more] = (await resolve('redis:7', { client })).warnings;
    expect(warning).toContain(
      'docker.io: 15 of 100 pulls in 6 hours are left. Log in to raise the limit',
    );
    expect(more).toEqual([]);
    expect((await resolve('redis:7', { client })).warnings).toEqual([]);
  });
});

test('warnings of a registry are shown once', async () => {
  addImage(registry, 'library/redis', { tags: ['7'] });
  registry.behave((_, response) => {
    response.setHeader('warning', ['299 - "This image\tis \\"old\\"."', '199 - "cached"']);
    return false;
  });
  const client = open();
  expect((await resolve('redis:7', { client })).warnings).toEqual([
    'docker.io: This image is "old".',
  ]);
  expect((await resolve('redis:7', { client })).warnings).toEqual([]);
});

describe('mirrors', () => {
  const file = `
mirrors:
  docker.io: {endpoint: ["http://mirror.lan"], rewrite: {"^library/": "hub/"}}
`;
  const registries = readRegistriesFile(file);
  const me = { username: 'me', password: 'geheim', source: 'a file' };
  const keyring = keyringOf({ 'docker.io': [me] });

  test("are tried first, get the original registry in the ns parameter, and are never sent other hosts' credentials", async () => {
    addImage(mirror, 'hub/redis', { tags: ['7'] });
    mirror.behave(({ headers }, response) => {
      if (headers.authorization) return false;
      sendRegistryError(
        response,
        401,
        { message: 'who?' },
        { 'www-authenticate': 'Basic realm="x"' },
      );
      return true;
    });
    addImage(registry, 'library/redis', { tags: ['7'] });
    const image = await resolve('redis:7', { client: open({ registries, keyring }) });
    expect(mirror.lines()).toEqual(['GET /v2/hub/redis/manifests/7?ns=docker.io']);
    expect(image.host).toBe('docker.io');
    expect(registry.lines()[0]).toBe('GET /v2/library/redis/manifests/7');
  });

  test('are sent their own credentials', async () => {
    addImage(mirror, 'hub/redis', { tags: ['7'] });
    const own = { username: 'mirror', password: 'x', source: 'registries.yaml' };
    const client = open({ registries, keyring: keyringOf({ 'mirror.lan': [own] }) });
    mirror.behave(({ headers }, response) => {
      if (headers.authorization === `Basic ${btoa('mirror:x')}`) return false;
      sendRegistryError(
        response,
        401,
        { message: 'who?' },
        { 'www-authenticate': 'Basic realm="x"' },
      );
      return true;
    });
    expect((await resolve('redis:7', { client })).host).toBe('mirror.lan');
    expect(registry.requests).toEqual([]);
  });

  test('that fail are skipped quickly, and named in the error if the image is not found', async () => {
    mirror.behave((_, response) => {
      sendRegistryError(response, 503, { message: 'out of order' });
      return true;
    });
    const error = await failure(resolve('redis:7', { client: open({ registries }) }));
    expect(error).toMatchObject({ kind: 'missing', notFound: true });
    expect(error.message).toBe(
      `docker.io/library/redis:7: not found (${HUB}: manifest unknown); ` +
        'mirror.lan: the registry returned an error: mirror.lan: out of order (status 503)',
    );
    expect(mirror.requests).toHaveLength(2);
  });

  test('that lack an image make the pull fail as not found if the registry itself is unreachable', async () => {
    const routes = { 'mirror.lan': mirror.url };
    const error = await failure(resolve('redis:7', { client: open({ registries, routes }) }));
    expect(error).toMatchObject({ kind: 'missing', notFound: true });
    expect(error.message).toContain('not found (mirror.lan: manifest unknown); docker.io: can');
  });
});
