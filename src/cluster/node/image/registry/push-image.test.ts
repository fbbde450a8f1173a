import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parseImageReference } from '../reference.ts';
import {
  digestOf,
  OCI_LAYER,
  OCI_MANIFEST,
  sendRegistryError,
  startMockRegistry,
  type MockRegistry,
  type RequestHook,
} from './testing/mock-registry.ts';
import { createTestClient, keyringOf } from './testing/test-client.ts';

const contentOf = (mediaType: string, text: string) => ({
  mediaType,
  digest: digestOf(text),
  bytes: Buffer.from(text),
});
const layer = contentOf(OCI_LAYER, randomBytes(300_000).toString('hex'));
const imageOf = (name: string) => ({
  blobs: [layer],
  manifests: [],
  tagged: contentOf(OCI_MANIFEST, JSON.stringify({ name })),
});

let registry: MockRegistry;
/** The token service, and the storage service that receives the uploads. */
let tokens: MockRegistry;
let storage: MockRegistry;
let fault: RequestHook | undefined;
let warnings: string[];

beforeEach(async () => {
  [registry, tokens, storage] = await Promise.all([
    startMockRegistry(),
    startMockRegistry(),
    startMockRegistry(),
  ]);
  fault = undefined;
  warnings = [];
  tokens.behave(({ url, headers }, response) => {
    const mayPush = headers.authorization === `Basic ${btoa('me:secret')}` && url.includes('push');
    return Boolean(response.end(JSON.stringify({ token: mayPush ? 'writer' : 'reader' })));
  });
  storage.behave(async (request, response) => {
    if (await fault?.(request, response)) return true;
    expect(request.url).toBe(`/upload?sign=a%20b&digest=${encodeURIComponent(layer.digest)}`);
    registry.addBlob(request.body, OCI_LAYER);
    return Boolean(response.writeHead(201).end());
  });
  registry.behave(async (request, response) => {
    const { method, url, headers, body } = request;
    const isWrite = method === 'POST' || method === 'PUT';
    if (!headers.authorization || (isWrite && headers.authorization !== 'Bearer writer')) {
      const challenge = `Bearer realm="${tokens.url}/token",scope="repository:team/app:pull"`;
      sendRegistryError(response, 401, { message: 'no' }, { 'www-authenticate': challenge });
    } else if (await fault?.(request, response)) return true;
    else if (method === 'POST')
      response.writeHead(202, { location: `${storage.url}/upload?sign=a%20b` }).end();
    else if (method === 'PUT') {
      registry.addManifest('team/app', JSON.parse(body), [url.split('/').at(-1)!]);
      response.writeHead(201).end();
    } else return false;
    return true;
  });
});
afterEach(() =>
  Promise.all([registry, tokens, storage].map((mockRegistry) => mockRegistry.close())),
);

async function push(name: string, password = 'secret') {
  const keyring = keyringOf({ [registry.host]: [{ username: 'me', password, source: 'a file' }] });
  const client = createTestClient({ keyring });
  const sent: unknown[] = [];
  const onProgress = ({ doneBytes }: { doneBytes: unknown }) => void sent.push(doneBytes);
  const onWarning = (text: string) => void warnings.push(text);
  const options = { signal: new AbortController().signal, onProgress, onWarning };
  await client
    .push(parseImageReference(`${registry.host}/team/app:1`), imageOf(name), options)
    .finally(() => void client.close());
  return sent;
}

const tagWrites = () => registry.lines().filter((line) => line.startsWith('PUT'));

test('the login goes only to the token service, and the token only to the registry', async () => {
  expect(await push('first')).toEqual([262_144, 524_288, 600_000]);
  const headersAt = ({ requests }: MockRegistry) =>
    new Set(requests.map(({ headers }) => headers.authorization));
  expect(headersAt(registry)).toEqual(new Set([undefined, 'Bearer writer']));
  expect(headersAt(storage)).toEqual(new Set([undefined]));
});

test('the same push succeeds again without an upload, and another image does not get the tag', async () => {
  await push('first');
  expect(await push('first')).toEqual([undefined]);
  expect(warnings).toEqual([]);
  await expect(push('second')).rejects.toThrow(/already has another image/);
  expect(tagWrites()).toHaveLength(1);
});

test('a tag that somebody takes during the upload stays theirs', async () => {
  fault = ({ method }) =>
    method === 'POST' && !registry.addManifest('team/app', { name: 'theirs' }, ['1']);
  await expect(push('mine')).rejects.toThrow(/already has another image/);
  expect(tagWrites()).toEqual([]);
});

test('an upload whose connection drops once is repeated', async () => {
  let drops = 1;
  fault = ({ url }, response) =>
    url.startsWith('/upload') && drops-- > 0 && Boolean(response.destroy());
  await push('first');
  expect(tagWrites()).toHaveLength(1);
});

const missingRepository: RequestHook = ({ method }, response) => {
  if (method === 'POST') sendRegistryError(response, 404, { message: 'name unknown' });
  return method === 'POST';
};
const dropping: RequestHook = ({ url }, response) =>
  url.startsWith('/upload') && Boolean(response.destroy());

test.each([
  ['a refused login', 'wrong', undefined, /refused the login.*tried the credentials of a file/],
  ['a missing repository', 'secret', missingRepository, /repository does not exist.*name unknown/],
  ['a dropped connection', 'secret', dropping, /closed the connection/],
])('%s gets a clear error, and leaves no tag', async (_, password, hook, message) => {
  fault = hook;
  await expect(push('first', password)).rejects.toMatchObject({
    code: 'ORD_IMAGE_PUSH',
    message: expect.stringMatching(message),
  });
  expect(tagWrites()).toEqual([]);
});

test('a push fails if the registry does not serve what it has accepted', async () => {
  fault = ({ method, url }, response) =>
    method === 'PUT' && url.includes('manifests') && Boolean(response.writeHead(201).end());
  await expect(push('first')).rejects.toThrow(/does not serve it/);
});

const refusingReads =
  (statusCode: number, isRefused: () => boolean): RequestHook =>
  ({ method, url }, response) => {
    const refuses = method === 'GET' && url.includes('manifests') && isRefused();
    if (refuses) sendRegistryError(response, statusCode, { message: 'not scanned' });
    return refuses;
  };

test.each([412, 403])(
  'a push succeeds with a warning if the registry then answers %i for its manifest',
  async (statusCode) => {
    fault = refusingReads(statusCode, () => tagWrites().length > 0);
    await push('first');
    expect(warnings).toEqual([expect.stringMatching(/accepted the image.*not scanned/)]);
  },
);

test.each([
  [403, { message: expect.stringContaining('needs read access') }],
  [412, { action: expect.stringContaining('choose a new tag') }],
])(
  'a tag whose check gets %i is not written, and the error says why',
  async (statusCode, error) => {
    fault = refusingReads(statusCode, () => true);
    await expect(push('first')).rejects.toMatchObject(error);
    expect(tagWrites()).toEqual([]);
  },
);
