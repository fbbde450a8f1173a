import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { prunePushed } from './prune-pushed.ts';
import { digestOf, PushedImages } from './pushed-images.ts';
import { createRegistryApi } from './registry-api.ts';

let images: PushedImages;
let base: string;

beforeEach(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-registry-'));
  images = new PushedImages({ images: folder });
  const server = createServer(createRegistryApi(images, () => Promise.resolve(undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return () => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  };
});

function call(line: string, body?: string, headers: Record<string, string> = {}) {
  const [method = '', path] = line.split(' ');
  return fetch(`${base}${path}`, { method, headers, body: body ?? null });
}
const digest = (text: string) => digestOf(Buffer.from(text));
const manifestOf = (text: string) =>
  JSON.stringify({ config: { digest: digest(text) }, layers: [] });
const codeOf = async (reply: Promise<Response>) =>
  /"code":"(\w+)"/.exec(await (await reply).text())?.[1];

async function push(tag: string, text: string) {
  await call(`POST /v2/team/app/blobs/uploads/?digest=${digest(text)}`, text);
  const type = { 'content-type': 'application/vnd.docker.distribution.manifest.v2+json' };
  expect((await call(`PUT /v2/team/app/manifests/${tag}`, manifestOf(text), type)).status).toBe(
    201,
  );
}

test('a blob is uploaded in consecutive chunks, and can be downloaded in ranges', async () => {
  const place = (await call('POST /v2/app/blobs/uploads/')).headers.get('location');
  expect((await call(`PATCH ${place}`, 'abc')).headers.get('range')).toBe('0-2');
  expect((await call(`PATCH ${place}`, 'x', { 'content-range': '9-9' })).status).toBe(416);
  expect((await call(`PUT ${place}?digest=${digest('abcde')}`, 'de')).status).toBe(201);
  const blob = `/v2/app/blobs/${digest('abcde')}`;
  expect((await call(`HEAD ${blob}`)).headers.get('content-length')).toBe('5');
  expect(await (await call(`GET ${blob}`, undefined, { range: 'bytes=3-' })).text()).toBe('de');
});

test('an image is found by tag and digest, as it was pushed', async () => {
  await push('dev', 'one');
  for (const reference of ['dev', digest(manifestOf('one'))]) {
    const reply = await call(`GET /v2/team/app/manifests/${reference}`);
    expect([await reply.text(), reply.headers.get('content-type')]).toEqual([
      manifestOf('one'),
      expect.stringContaining('docker'),
    ]);
  }
  expect(await (await call('GET /v2/_catalog')).json()).toEqual({ repositories: ['team/app'] });
  expect(await (await call('GET /v2/team/app/tags/list')).json()).toMatchObject({ tags: ['dev'] });
});

test.each([
  ['DIGEST_INVALID', `POST /v2/app/blobs/uploads/?digest=${digest('one')}`, 'other'],
  ['DIGEST_INVALID', 'GET /v2/app/blobs/..%2F..%2Fkubeconfig', undefined],
  ['NAME_INVALID', 'GET /v2/App/tags/list', undefined],
  ['TAG_INVALID', 'PUT /v2/app/manifests/.hidden', manifestOf('one')],
  ['MANIFEST_INVALID', 'PUT /v2/app/manifests/dev', '{}'],
  ['MANIFEST_BLOB_UNKNOWN', 'PUT /v2/app/manifests/dev', manifestOf('one')],
  ['MANIFEST_UNKNOWN', 'GET /v2/app/manifests/dev', undefined],
  ['BLOB_UPLOAD_UNKNOWN', 'PATCH /v2/app/blobs/uploads/none', 'one'],
])('the registry error code %s is returned for the request %s', async (code, line, body) => {
  expect(await codeOf(call(line, body))).toBe(code);
});

test('a request with an Origin header, as from a web page, is denied', async () => {
  expect(
    await codeOf(call('POST /v2/app/blobs/uploads/', '', { origin: 'https://a.example' })),
  ).toBe('DENIED');
});

test('pruning removes old untagged images, and with "all" every image that no pod uses', async () => {
  for (const text of ['old', 'new']) await push('dev', text);
  await push('used', 'used');
  const left = async (all: boolean, nowMs: number) => {
    await prunePushed(images, { used: new Set(['team/app:used']), all, nowMs });
    const texts = ['old', 'new', 'used'];
    const found = await Promise.all(
      texts.map((text) => images.manifest('team/app', digest(manifestOf(text)))),
    );
    return texts.filter((_text, index) => found[index]);
  };
  expect(await left(false, 0)).toEqual(['old', 'new', 'used']);
  expect(await left(false, Infinity)).toEqual(['new', 'used']);
  expect(await left(true, 0)).toEqual(['used']);
  expect(await images.blobSize(digest('used'))).toBe(4);
});
