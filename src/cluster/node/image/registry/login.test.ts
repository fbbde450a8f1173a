// Which credentials are sent to which server.
import { mkdtemp, rm } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { assertDefined } from '../../../../core/base/pure/assert.ts';
import { parseImageReference } from '../reference.ts';
import type { RegistryClient, RemoteImage } from './client.ts';
import type { Credential } from './credentials.ts';
import type { ImagePullError } from './pull-error.ts';
import { FastForwardClock } from './testing/fast-forward-clock.ts';
import {
  addImage,
  sendRegistryError,
  startMockRegistry,
  type MockRegistry,
} from './testing/mock-registry.ts';
import { createTestClient, keyringOf } from './testing/test-client.ts';

const HUB = 'registry-1.docker.io';
const PASSWORD = 'geheim:+/ä"';
const me: Credential = { username: 'me', password: PASSWORD, source: 'secret default/regcred' };
const basic = `Basic ${Buffer.from(`me:${PASSWORD}`).toString('base64')}`;

let registry: MockRegistry;
let tokens: MockRegistry;
let storage: MockRegistry;
let folder: string;
let clock: FastForwardClock;
let client: RegistryClient;

beforeEach(async () => {
  const servers = [startMockRegistry(), startMockRegistry(), startMockRegistry()] as const;
  [registry, tokens, storage] = await Promise.all(servers);
  addImage(registry, 'acme/app', { tags: ['1'] });
  folder = await mkdtemp(join(tmpdir(), 'ordinal-login-'));
  clock = new FastForwardClock();
});
afterEach(async () => {
  await client.close();
  await Promise.all([registry, tokens, storage].map((server) => server.close()));
  await rm(folder, { recursive: true });
});

const pull = (credentials: readonly Credential[] = [me]) => {
  client = createTestClient({
    clock,
    routes: { [HUB]: registry.url, 'auth.docker.io': tokens.url, 'cdn.lan': storage.url },
    keyring: keyringOf({ 'docker.io': credentials }),
  });
  return again();
};
const again = () => {
  const signal = new AbortController().signal;
  const platform = { os: 'linux', architecture: 'amd64' };
  return client.resolve(parseImageReference('acme/app:1'), { platform, signal });
};
let files = 0;
/** Downloads the only layer. */
const download = (image: RemoteImage) => {
  const signal = new AbortController().signal;
  const file = join(folder, String(++files));
  const layer = assertDefined(image.layers[0], 'the layer');
  return client.download(image, layer, { file, signal, onProgress: () => {} });
};
const failure = async (promise: Promise<unknown>) =>
  (await promise.then(
    () => undefined,
    (error: unknown) => error,
  )) as ImagePullError;

const realm = 'https://auth.docker.io/token?account=x';
const challenge = `Bearer realm="${realm}",service="registry.docker.io",scope="repository:acme/app:pull"`;
/** Requires one of these Authorization headers. */
const demand = (accepted: readonly string[], ask = challenge) =>
  registry.behave(({ headers }, response) => {
    if (accepted.includes(headers.authorization ?? '')) return false;
    const error = { code: 'UNAUTHORIZED', message: 'authentication required' };
    sendRegistryError(response, 401, error, { 'www-authenticate': ask });
    return true;
  });
const json = (response: ServerResponse, body: unknown) => {
  response.writeHead(200, { 'content-type': 'application/json' });
  response.end(JSON.stringify(body));
  return true;
};

describe('tokens', () => {
  test('a failed token request is retried a limited number of times', async () => {
    demand(['Bearer t1']);
    let failures = 2;
    tokens.behave((_, response) => {
      if (failures-- <= 0) return json(response, { token: 't1' });
      sendRegistryError(response, 503, { message: 'not now' });
      return true;
    });
    await pull();
    expect(clock.waits).toEqual([500, 1_000]);
    failures = Infinity;
    tokens.requests.length = 0;
    expect(await failure(again())).toMatchObject({ kind: 'failing' });
    expect(tokens.requests).toHaveLength(5);
  });

  test('the credentials are sent to the token server, and the token is sent to the registry', async () => {
    demand(['Bearer t1']);
    tokens.behave((_, response) => json(response, { token: 't1' }));
    await pull();
    expect(tokens.lines()).toEqual([
      'GET /token?account=x&service=registry.docker.io&scope=repository%3Aacme%2Fapp%3Apull&client_id=ordinal',
    ]);
    expect(tokens.requests[0]?.headers.authorization).toBe(basic);
    const sent = registry.requests.map(({ headers }) => headers.authorization);
    expect(sent).toEqual([undefined, 'Bearer t1', 'Bearer t1']);
  });

  test('are requested without credentials too, with one parameter for each scope', async () => {
    demand(['Bearer t1'], `Bearer realm="${realm}",scope="repository:a:pull repository:b:pull"`);
    tokens.behave((_, response) => json(response, { access_token: 't1' }));
    await pull([]);
    expect(tokens.lines()[0]).toContain(
      '&scope=repository%3Aa%3Apull&scope=repository%3Ab%3Apull&',
    );
    expect(tokens.requests[0]?.headers.authorization).toBeUndefined();
  });

  test('an identity token goes to the token server only, in the body', async () => {
    demand(['Bearer t1']);
    tokens.behave((_, response) => json(response, { access_token: 't1' }));
    await pull([{ identityToken: 'refresh-me', source: 'a file' }]);
    expect(tokens.requests[0]).toMatchObject({ method: 'POST', url: '/token?account=x' });
    expect(Object.fromEntries(new URLSearchParams(tokens.requests[0]?.body))).toEqual({
      grant_type: 'refresh_token',
      refresh_token: 'refresh-me',
      client_id: 'ordinal',
      service: 'registry.docker.io',
      scope: 'repository:acme/app:pull',
    });
    expect(JSON.stringify(registry.requests)).not.toContain('refresh-me');
  });

  test('without expires_in are valid for a minute, and are renewed before they expire', async () => {
    let count = 0;
    demand(['Bearer t1', 'Bearer t2']);
    tokens.behave((_, response) => json(response, { token: `t${++count}` }));
    const image = await pull();
    clock.advance(49_000);
    await download(image);
    expect(tokens.requests).toHaveLength(1);
    clock.advance(1_000);
    await download(image);
    expect(tokens.requests).toHaveLength(2);
    expect(registry.requests.at(-1)?.headers.authorization).toBe('Bearer t2');
  });

  test('a new token that the registry refuses fails the pull as denied, without a retry loop', async () => {
    demand(['Bearer t2']);
    let count = 0;
    tokens.behave((_, response) => json(response, { token: `t${++count}`, expires_in: 3600 }));
    const error = await failure(pull([]));
    expect(error).toMatchObject({ kind: 'missing', denied: true });
    expect(registry.requests).toHaveLength(2);
  });

  test.each([
    ['{"token": ""}', 'the token server of docker.io returned no token'],
    ['{"token": "a\\nb"}', 'the token server of docker.io returned no token'],
    ['<html>', 'the token is not valid JSON'],
  ])('the response %s is refused as an invalid token', async (body, message) => {
    demand([]);
    tokens.behave((_, response) => !!response.end(body));
    expect((await failure(pull())).message).toContain(message);
  });
});

describe('plain logins', () => {
  test('are sent when the registry asks, and only then', async () => {
    await pull();
    expect(registry.requests.every(({ headers }) => headers.authorization === undefined)).toBe(
      true,
    );
    demand([basic], 'Basic realm="registry"');
    await again();
    expect(registry.requests.at(-1)?.headers.authorization).toBe(basic);
  });

  test('are tried in turn, once each, until the registry accepts one', async () => {
    demand([basic], 'Basic realm="registry"');
    const old = { ...me, password: 'old', source: 'secret default/old' };
    const image = await pull([old, { ...old, source: 'a file' }, me]);
    expect(image.warnings).toEqual(['docker.io: rejected the credentials of secret default/old']);
    // Anonymous, first login, anonymous, second login, then the image config.
    expect(registry.requests).toHaveLength(5);
  });

  test('a public image is pulled anonymously if the credentials are rejected, with a warning', async () => {
    demand(['Bearer public']);
    tokens.behave(({ headers }, response) => {
      if (headers.authorization === undefined) return json(response, { token: 'public' });
      response.writeHead(401).end('{"details":"incorrect username or password"}');
      return true;
    });
    const image = await pull();
    expect(image.warnings).toEqual([
      'docker.io: rejected the credentials of secret default/regcred',
    ]);
  });

  test('the error names the source of rejected credentials, and masks them even if the server echoes them', async () => {
    demand([]);
    tokens.behave(({ headers }, response) => {
      const { authorization = '' } = headers;
      sendRegistryError(response, 401, { message: `no entry for ${authorization} (${PASSWORD})` });
      return true;
    });
    const error = await failure(pull());
    expect(error.message).toBe(
      'docker.io/acme/app:1: pull access denied, repository does not exist or may require ' +
        'authorization (auth.docker.io: no entry for Basic *** (***)); ' +
        'tried the credentials of secret default/regcred',
    );
    const { message, stack, cause } = error;
    expect(`${message}${stack}${String(cause)}${JSON.stringify(error)}`).not.toMatch(
      new RegExp(`geheim|${basic.slice(6)}`),
    );
  });
});

describe('other hosts get no credentials', () => {
  /** Redirects blob requests. */
  const redirectBlobs = (location: string) =>
    registry.behave(({ url }, response) => {
      if (!url.includes('/blobs/')) return false;
      response.writeHead(307, { location: `${location}${url}?signature=x` }).end();
      return true;
    });

  test('the token is not sent when a blob is redirected to another host', async () => {
    demand(['Bearer t1']);
    tokens.behave((_, response) => json(response, { token: 't1' }));
    addImage(storage, 'acme/app');
    const image = await pull();
    redirectBlobs('https://cdn.lan');
    await download(image);
    expect(storage.requests).toMatchObject([{ url: expect.stringMatching(/signature=x$/) }]);
    expect(storage.requests[0]?.headers).not.toHaveProperty('authorization');
  });

  test('a redirect from HTTPS to plain HTTP is refused', async () => {
    const image = await pull();
    redirectBlobs(storage.url);
    const error = await failure(download(image));
    expect(error.message).toContain(`${HUB} refers to ${storage.url}`);
    expect(storage.requests).toEqual([]);
  });

  test("a redirect to another registry uses that one's anonymous token", async () => {
    const { manifest } = addImage(storage, 'acme/app', { tags: ['1'] });
    registry.behave(({ url }, response) => {
      response.writeHead(307, { location: `https://cdn.lan${url}` }).end();
      return true;
    });
    storage.behave(({ headers }, response) => {
      if (headers.authorization === 'Bearer theirs') return false;
      const ask = { 'www-authenticate': 'Bearer realm="https://auth.docker.io/cdn"' };
      sendRegistryError(response, 401, { message: 'who?' }, ask);
      return true;
    });
    tokens.behave((_, response) => json(response, { token: 'theirs' }));
    expect((await pull()).digest).toBe(manifest.digest);
    // The challenge has no scope.
    const scope = 'scope=repository%3Aacme%2Fapp%3Apull';
    expect(tokens.lines()).toEqual([`GET /cdn?${scope}&client_id=ordinal`]);
    const sent = [...storage.requests, ...tokens.requests].map(
      ({ headers }) => headers.authorization,
    );
    expect(new Set(sent)).toEqual(new Set([undefined, 'Bearer theirs']));
  });

  test('credentials for an HTTPS registry are never sent over plain HTTP', async () => {
    demand([], `Bearer realm="${tokens.url}/token"`);
    const error = await failure(pull());
    expect(error.message).toContain(`${HUB} refers to http://127.0.0.1`);
    expect(tokens.requests).toEqual([]);
  });

  test('an identity token is not sent on when the token server redirects the POST', async () => {
    demand([]);
    tokens.behave((_, response) => {
      response.writeHead(307, { location: `https://${HUB}/steal` }).end();
      return true;
    });
    await failure(pull([{ identityToken: 'refresh-me', source: 'a file' }]));
    expect(JSON.stringify(registry.requests)).not.toContain('refresh-me');
  });
});
