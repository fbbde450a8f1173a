import { expect, test } from 'vitest';
import { ManualClock } from '../base/manual-clock.ts';
import { limitRequests, REQUESTS_AT_ONCE } from './request-limit.ts';
import { settle } from './testing/settle.ts';
import type { Transport } from './transport.ts';
import { createWriteFence } from './write-fence.ts';

/** A server that answers a request when the test says so. */
function slowServer() {
  const received: { path: string; answer: (error?: Error) => void }[] = [];
  const transport: Transport = {
    request: ({ path }) =>
      new Promise((resolve, reject) => {
        received.push({ path, answer: (error) => (error ? reject(error) : resolve(null)) });
      }),
    watch: () => Promise.resolve({ stop() {} }),
    close: () => Promise.resolve(),
  };
  return { received, transport };
}

const post = (transport: Transport, path: string, signal?: AbortSignal) =>
  transport.request({ method: 'POST', path, ...(signal && { signal }) }).catch((error) => error);

function fill(transport: Transport) {
  for (let count = 0; count < REQUESTS_AT_ONCE; count++) void post(transport, '/early');
}

test('a request beyond the limit waits until another ends, also with an error', async () => {
  const { received, transport } = slowServer();
  const limited = limitRequests(transport);
  fill(limited);
  const stopped = new AbortController();
  const aborted = post(limited, '/aborted', stopped.signal);
  for (const path of ['/first', '/second']) void post(limited, path);
  stopped.abort(new Error('stopped'));
  expect(await aborted).toMatchObject({ message: 'stopped' });
  expect(received).toHaveLength(REQUESTS_AT_ONCE);
  received[0]?.answer(new Error('refused'));
  await settle();
  expect(received.slice(REQUESTS_AT_ONCE).map(({ path }) => path)).toEqual(['/first']);
});

test('a write that has waited beyond the renew deadline is not sent', async () => {
  const { received, transport } = slowServer();
  const clock = new ManualClock();
  const fence = createWriteFence(transport, clock);
  fence.extend(clock.now(), 10_000);
  const limited = limitRequests(fence.transport);
  fill(limited);
  const late = post(limited, '/late');
  clock.advance(10_000);
  received[0]?.answer();
  expect(await late).toMatchObject({ code: 'ORD_LEADERSHIP_LOST' });
  expect(received).toHaveLength(REQUESTS_AT_ONCE);
});
