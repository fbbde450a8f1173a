import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Stranger } from '../network/connection-owner.ts';
import { startRegistry } from './local-registry.ts';
import { digestOf } from './pushed-images.ts';

type LookUp = () => Promise<Stranger | undefined>;

async function start(findStranger: LookUp) {
  const images = mkdtempSync(join(tmpdir(), 'ordinal-registry-'));
  const socket = { host: '127.0.0.1', port: 0 };
  const registry = await startRegistry(socket, { images }, { findStranger });
  onTestFinished(() => {
    registry.stop();
    rmSync(images, { recursive: true });
  });
  return { images, base: `http://127.0.0.1:${registry.port}` };
}

async function push(findStranger: LookUp, headers = {}) {
  const { images, base } = await start(findStranger);
  const path = `/v2/app/blobs/uploads/?digest=${digestOf(Buffer.from('layer'))}`;
  const request = { method: 'POST', body: 'layer', headers };
  const reply = await fetch(base + path, request);
  return { status: reply.status, text: await reply.text(), hasFiles: !!readdirSync(images)[0] };
}

const denial = (reason: string) => ({
  status: 403,
  text: expect.stringMatching(
    `^{"errors":\\[{"code":"DENIED","message":".*${reason}.*ordinal status`,
  ),
  hasFiles: false,
});

test('the owner pushes', async () => {
  expect(await push(async () => undefined)).toMatchObject({ status: 201, hasFiles: true });
});

test('another user is refused', async () => {
  expect(await push(async () => ({ uid: 1001 }))).toEqual(denial('you have UID 1001'));
});

test('the requests whose refusal a client would not print let it go on', async () => {
  const { base } = await start(async () => ({ uid: 1001 }));
  const statusOf = async (method: string, path: string) =>
    (await fetch(`${base}/v2/${path}`, { method })).status;
  expect(await statusOf('GET', '')).toBe(401);
  expect(await statusOf('HEAD', `app/blobs/${digestOf(Buffer.from('layer'))}`)).toBe(404);
  expect(await statusOf('GET', 'app/manifests/dev')).toBe(403);
});

test('a client is refused if its user is not found, or if the look-up fails', async () => {
  expect(await push(async () => ({}))).toEqual(denial('was not found'));
  expect(await push(() => Promise.reject(new Error('gone')))).toEqual(denial('was not found'));
});

test("a request through an Ingress is refused, although the connection is the owner's", async () => {
  const forwarded = { 'x-forwarded-for': '127.0.0.1' };
  expect(await push(async () => undefined, forwarded)).toEqual(denial('an Ingress'));
});
