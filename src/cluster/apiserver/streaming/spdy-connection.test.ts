// SPDY over a pair of streams: what a connection keeps of its streams.
import { duplexPair, PassThrough, Writable, type Duplex } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { serveSpdyPortForward } from './port-forward.ts';
import { openSpdyConnection, type SpdyStream } from './spdy-connection.ts';
import { FLAG_FIN } from './spdy-frames.ts';
import { spdyClient } from './testing/spdy-client.ts';

it('API-751: a stream with a slow reader does not leak event listeners', async () => {
  const [near, far] = duplexPair();
  const client = spdyClient(near);
  const reader = new Writable({ highWaterMark: 1, write: (_a, _b, done) => setImmediate(done) });
  let stream: SpdyStream | undefined;
  openSpdyConnection(far, (opened) => {
    stream = opened;
    opened.pipe(reader);
  });
  await client.open(1, {});
  for (let index = 0; index < 50; index++) client.send(1, 'x'.repeat(100_000));
  client.end(1);
  await expect.poll(() => stream?.readableEnded).toBe(true);
  expect(stream?.listenerCount('close')).toBeLessThan(5);
  client.close();
});

it('API-736: a closed connection ends and destroys its streams, even if they have unread data', async () => {
  const [near, far] = duplexPair();
  const client = spdyClient(near);
  let stream: SpdyStream | undefined;
  const { ended } = openSpdyConnection(far, (opened) => void (stream = opened));
  await client.open(1, { streamtype: 'stdin' });
  client.send(1, 'x'.repeat(100_000));
  await expect.poll(() => stream?.readableLength).toBe(100_000);
  far.destroy();
  await ended;
  expect(stream?.destroyed).toBe(true);
});

it('API-736: data after the end of a stream does not keep the connection from ending', async () => {
  const [near, far] = duplexPair();
  const client = spdyClient(near);
  const { ended } = openSpdyConnection(far, () => {});
  await client.open(1, { streamtype: 'stdin' });
  client.send(1, 'x');
  client.end(1);
  client.send(1, 'x');
  near.end();
  await ended;
});

describe('API-752: nothing is left of a forwarded connection that is over', () => {
  const refused = async (): Promise<Duplex> => {
    throw new Error('refused');
  };
  it.each([
    ['when the client ends it', async () => new PassThrough()],
    ['when the pod ends it', async () => new PassThrough().destroy()],
    ['when the pod refuses it', refused],
  ])('its stream IDs are released %s', async (_when, dial) => {
    const [near, far] = duplexPair();
    const client = spdyClient(near);
    const served = serveSpdyPortForward(far, dial);
    // Reusing an ID that is still registered would close the connection.
    for (const requestid of ['0', '1', '2']) {
      const headers = { port: '1', requestid };
      await client.open(1, { ...headers, streamtype: 'error' }, FLAG_FIN);
      await client.open(3, { ...headers, streamtype: 'data' });
      client.send(3, 'x');
      client.end(3);
      await expect.poll(() => client.stateOf(1).ended && client.stateOf(3).ended).toBe(true);
      for (const id of [1, 3]) client.stateOf(id).ended = false;
    }
    expect(far.destroyed).toBe(false);
    far.destroy();
    await served;
  });
});
