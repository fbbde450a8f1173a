import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ManualClock } from '../../../../core/base/manual-clock.ts';
import { type Warning, warningLine } from '../../../../core/base/pure/warning.ts';
import { passTimeUntil } from '../../../../core/client/testing/pass-time.ts';
import { startS3Server } from '../../testing/s3-server.ts';
import { endpointOf, s3Client } from './s3-client.ts';
import { s3Settings } from './s3-settings.ts';

it.each([
  ['backups', 'eu-central-1', 'https://backups.s3.eu-central-1.amazonaws.com'],
  ['my.backups', 'eu-central-1', 'https://s3.eu-central-1.amazonaws.com/my.backups'],
  ['Old_Backups', 'us-east-1', 'https://s3.us-east-1.amazonaws.com/Old_Backups'],
  ['backups', 'cn-north-1', 'https://backups.s3.cn-north-1.amazonaws.com.cn'],
])('the bucket %s in %s has the endpoint %s', (bucket, region, address) => {
  expect(endpointOf(bucket, { region })).toBe(address);
});

it('an upload has a checksum, and is retried after a request timeout', async () => {
  const server = await startS3Server('protected');
  onTestFinished(() => server.stop());
  server.timeouts = 1;
  const client = s3Client('protected', await s3Settings(server.environment));
  await client.put('a/b', Buffer.from('content'));
  expect(await client.get('a/b', 7)).toEqual(Buffer.from('content'));
  expect(server.timeouts).toBe(0);
  await expect(client.get('a/b', 6)).rejects.toThrow('larger than the limit');
});

it.each([503, 404])(
  'the client retries through two minutes of HTTP %i, but only if the bucket has answered before',
  async (code) => {
    const bucket = `away-${code}`;
    const server = await startS3Server(bucket);
    onTestFinished(() => server.stop());
    const clock = new ManualClock(0);
    const warnings: string[] = [];
    const patience = {
      clock,
      signal: new AbortController().signal,
      warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
    };
    const client = s3Client(bucket, await s3Settings(server.environment), patience);
    let endMs = 15_000;
    server.refuse = () => (clock.now() < endMs ? [code, 'no backend'] : undefined);
    await expect(passTimeUntil(clock, client.get('a', 7))).rejects.toMatchObject({
      code: 'ORD_S3',
    });
    endMs = 0;
    await client.put('a', Buffer.from('content'));
    endMs = clock.now() + 120_000;
    expect(await passTimeUntil(clock, client.get('a', 7))).toEqual(Buffer.from('content'));
    expect(warnings.at(-1)).toContain(`waiting up to 3m for the bucket ${bucket}`);
  },
);

it('gives up a request that is never answered soon after Ctrl-C', async () => {
  const silent = createServer(() => {});
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => silent.close().closeAllConnections());
  const settings = await s3Settings({
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
  });
  const [clock, interruption] = [new ManualClock(), new AbortController()];
  const patience = { signal: interruption.signal, warn() {}, clock, graceMs: 5000 };
  const upload = s3Client('bucket', settings, patience).put('key', Buffer.from('data'));
  await once(silent, 'request');
  interruption.abort(new Error('interrupted'));
  clock.advance(5000);
  await expect(upload).rejects.toThrow('interrupted');
});
