// Requests that stall, and slow ones that do not. The limit is shortened, but time is real.
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { s3Client } from './s3-client.ts';
import { s3Settings } from './s3-settings.ts';

const STALL_MS = 600;
const DATA = Buffer.from('data');

/** `listeners` answer one request each, and the last one all that follow. */
async function bucketOf(listeners: readonly RequestListener[], timeoutMs?: number) {
  const seen = { requests: 0 };
  const server = createServer((...call) =>
    listeners[Math.min(seen.requests++, listeners.length - 1)]!(...call),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const settings = await s3Settings({
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
  });
  const patience = {
    signal: new AbortController().signal,
    warn() {},
    stallMs: STALL_MS,
    timeoutMs,
  };
  return { client: s3Client('bucket', settings, patience), seen };
}

const silent: RequestListener = () => {};
const answering: RequestListener = (request, response) =>
  void request.resume().on('end', () => response.end(DATA));

it.for([4, 16 * 2 ** 20])('an upload of %i bytes that stalls is repeated', async (bytes) => {
  const { client, seen } = await bucketOf([silent, answering]);
  await client.put('key', Buffer.alloc(bytes));
  expect(seen.requests).toBe(2);
});

it('a download that stalls in the middle is repeated', async () => {
  const { client } = await bucketOf([(_, response) => void response.write('da'), answering]);
  expect(await client.get('key', 100)).toEqual(DATA);
});

it('the timeout ends the repetitions', async () => {
  const { client } = await bucketOf([silent], 2000);
  await expect(client.get('key', 100)).rejects.toThrow('timed out after 2s');
});

it('a slow download is no stall', async () => {
  const { client, seen } = await bucketOf([
    async (_, response) => {
      for (let count = 0; count < 30; count++) await pause(STALL_MS / 10, response.write('a'));
      response.end();
    },
  ]);
  expect([(await client.get('key', 100))?.length, seen.requests]).toEqual([30, 1]);
});

it.skipIf(process.platform !== 'linux')(
  'a slow upload is no stall, even if all of it fits into the buffer of the socket',
  async () => {
    const { client, seen } = await bucketOf([
      async (request, response) => {
        for await (const piece of request) await pause((piece as Buffer).length / 1000);
        response.end();
      },
    ]);
    await client.put('key', Buffer.alloc(2 * 2 ** 20));
    expect(seen.requests).toBe(1);
  },
);

it('a slow copy within the bucket is no stall', async () => {
  const { client, seen } = await bucketOf([
    (_, response) => void setTimeout(() => response.end('<CopyObjectResult/>'), 2 * STALL_MS),
  ]);
  expect([await client.copy('from', 'to'), seen.requests]).toEqual([{ sha256: undefined }, 1]);
});
