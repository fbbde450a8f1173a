// End to end, against a real registry.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../../../core/base/clock.ts';
import { issueServer, makeAuthority } from '../../../../core/pki/certificate-authority.ts';
import { notInstalled, skipFor } from '../../runtime/skip-reasons.fixture.ts';
import { parseImageReference } from '../reference.ts';
import { createRegistryClient, type RegistryClient, type RemoteImage } from './client.ts';
import { secretKeyring } from './credentials.ts';
import type { ImagePullError } from './pull-error.ts';
import { readRegistriesFile } from './registries-file.ts';
import { digestOf } from './testing/mock-registry.ts';
import {
  missingRegistryTools,
  startRegistryServer,
  type RegistryServer,
} from './testing/registry-server.ts';
import { startTokenServer, type TokenServer } from './testing/token-server.ts';

const WITH_REGISTRY = skipFor(notInstalled(missingRegistryTools()));

const platform = { os: 'linux', architecture: 'amd64' };
const signal = new AbortController().signal;
const clients: RegistryClient[] = [];
const open = (login?: string, registries = '') => {
  const auth = Buffer.from(login ?? '').toString('base64');
  const text = JSON.stringify({ auths: { '127.0.0.1:*': {}, [server.host]: { auth } } });
  const client = createRegistryClient({
    clock: systemClock,
    env: {},
    userAgent: 'test/1',
    keyring: secretKeyring([
      {
        metadata: { name: 'regcred' },
        type: 'kubernetes.io/dockerconfigjson',
        data: {
          '.dockerconfigjson': Buffer.from(login === undefined ? '{}' : text).toString('base64'),
        },
      },
    ]),
    registries: readRegistriesFile(registries, { folder: server.folder }),
  });
  clients.push(client);
  return client;
};
const resolve = (client: RegistryClient, name: string) =>
  client.resolve(parseImageReference(`${server.host}/${name}`), { platform, signal });
const failure = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error as ImagePullError,
  );

let server: RegistryServer;

describe('a public registry', WITH_REGISTRY, () => {
  const big = Buffer.from(Array.from({ length: 400_000 }, (_, index) => (index * index) % 251));
  beforeAll(async () => {
    server = await startRegistryServer();
    await server.push('shop/app:1', ['first', big]);
  });
  afterAll(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    await server?.stop();
  });

  const layersOf = async (client: RegistryClient, image: RemoteImage) =>
    Promise.all(
      image.layers.map(async (layer, index) => {
        const file = join(server.folder, `layer${index}`);
        await client.download(image, layer, { file, signal, onProgress: () => {} });
        const packed = await readFile(file);
        expect(digestOf(packed)).toBe(layer.digest);
        return gunzipSync(packed).toString('latin1');
      }),
    );

  test('serves an image with its layers', async () => {
    const client = open();
    const image = await resolve(client, 'shop/app:1');
    expect(image.manifest.mediaType).toBe('application/vnd.oci.image.manifest.v1+json');
    expect(image.digest).toBe(digestOf(Buffer.from(image.manifest.bytes)));
    const [first = '', second = ''] = await layersOf(client, image);
    expect(first).toMatch(/^file0\0[^]*first/);
    expect(second).toContain(big.toString('latin1'));
    // By digest it is the same.
    expect((await resolve(client, `shop/app@${image.digest}`)).config).toEqual(image.config);
  });

  test('serves the rest of a partly downloaded layer', async () => {
    const client = open();
    const image = await resolve(client, 'shop/app:1');
    const layer = image.layers[1];
    if (!layer) throw new Error('it has two layers');
    const file = join(server.folder, 'part');
    await client.download(image, layer, { file, signal, onProgress: () => {} });
    const whole = await readFile(file);
    await writeFile(file, whole.subarray(0, 1_000));
    const progress: number[] = [];
    const onProgress = (bytes: number) => void progress.push(bytes);
    await client.download(image, layer, { file, signal, onProgress });
    expect(progress[0]).toBe(1_000);
    expect((await readFile(file)).equals(whole)).toBe(true);
  });

  test("serves an image in Docker's v2s2 format", async () => {
    await server.push('docker:1', ['first'], 'v2s2');
    const client = open();
    const image = await resolve(client, 'docker:1');
    expect(image.manifest.mediaType).toContain('docker.distribution.manifest.v2');
    expect((await layersOf(client, image))[0]).toContain('first');
  });

  test('reports a missing image as not found', async () => {
    expect(await failure(resolve(open(), 'shop/app:2'))).toMatchObject({
      notFound: true,
      message: `${server.host}/shop/app:2: not found (${server.host}: manifest unknown)`,
    });
  });
});

describe('a registry with certificate and logins', WITH_REGISTRY, () => {
  let certificates: string;
  beforeAll(async () => {
    const nowMs = Date.now();
    const authority = makeAuthority(nowMs, 'Test CA');
    const { certificate: cert, key } = issueServer(authority, { names: ['127.0.0.1'], nowMs });
    server = await startRegistryServer({ tls: { cert, key }, isPrivate: true });
    await writeFile(join(server.folder, 'ca.pem'), authority.certificate);
    certificates = `configs: {"${server.host}": {tls: {ca_file: ca.pem}}}`;
    await server.push('app:1', ['first']);
  });
  afterAll(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    await server?.stop();
  });

  test('serves an image with a valid pull secret', async () => {
    const image = await resolve(open('me:geheim', certificates), 'app:1');
    expect(image.layers).toHaveLength(1);
  });

  test('denies a pull without a pull secret, or with a wrong password', async () => {
    for (const login of [undefined, 'me:falsch']) {
      const error = await failure(resolve(open(login, certificates), 'app:1'));
      expect(error).toMatchObject({ kind: 'missing', denied: true, notFound: false });
      expect(error?.message).toContain('authentication required');
      expect(error?.message.includes('secret default/regcred')).toBe(login !== undefined);
    }
  });

  test('is not contacted without its CA', async () => {
    const error = await failure(resolve(open(), 'app:1'));
    // By default, registries on localhost use plain HTTP.
    expect(error?.message).toContain('Client sent an HTTP request to an HTTPS server');
  });
});

describe('a registry that wants tokens', WITH_REGISTRY, () => {
  let tokens: TokenServer;
  beforeAll(async () => {
    tokens = await startTokenServer();
    server = await startRegistryServer({ tokens });
    await server.push('public/app:1', ['first']);
    await server.push('team/app:1', ['first']);
  });
  afterAll(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    await server?.stop();
    await tokens.stop();
  });

  const pull = async (login: string | undefined, name: string) => {
    const client = open(login);
    const image = await resolve(client, name);
    const file = join(server.folder, `${login}-layer`);
    const [layer] = image.layers;
    if (layer) await client.download(image, layer, { file, signal, onProgress: () => {} });
    return gunzipSync(await readFile(file)).toString('latin1');
  };

  test('serves a public image without credentials', async () => {
    expect(await pull(undefined, 'public/app:1')).toContain('first');
    expect(tokens.questions.at(-1)).toBe('stranger: repository:public/app:pull');
  });

  test('serves a private image only with a valid pull secret', async () => {
    expect(await pull('me:geheim', 'team/app:1')).toContain('first');
    expect(tokens.questions.at(-1)).toBe('me: repository:team/app:pull');
    for (const login of [undefined, 'me:falsch']) {
      const error = await failure(pull(login, 'team/app:1'));
      expect(error).toMatchObject({ kind: 'missing', denied: true });
      expect(error?.message).toContain('pull access denied');
    }
  });
});
