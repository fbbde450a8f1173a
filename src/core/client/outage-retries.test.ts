import { expect, it } from 'vitest';
import type { Json } from '../api/meta/object.ts';
import { statusError } from '../api/meta/status-error.ts';
import { OrdinalError } from '../base/errors.ts';
import { ManualClock } from '../base/manual-clock.ts';
import { createClient } from './create-client.ts';
import { withOutageRetries } from './outage-retries.ts';
import { OUTAGE_MS_MAX } from './outage.ts';
import { passTimeUntil } from './testing/pass-time.ts';
import type { Transport, TransportRequest } from './transport.ts';

const DOWN = new OrdinalError('ORD_CONNECTION', 'refused');
type Serve = (request: TransportRequest, nowMs: number) => Json | Error;

/** Unless `isNew`, the server has answered once before it behaves as `serve` says. */
async function connect(serve: Serve, isNew = false) {
  const clock = new ManualClock(0);
  const interruption = new AbortController();
  const warnings: string[] = [];
  let current: Serve = () => 'ok';
  const request = async (asked: TransportRequest) => {
    const answer = current(asked, clock.now());
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const { client } = withOutageRetries(
    { client: createClient({ request } as Transport), connection: { server: '' }, namespace: '' },
    { clock, signal: interruption.signal, warn: (text) => warnings.push(text) },
  );
  const send = (method: TransportRequest['method'] = 'GET', body = {}) =>
    passTimeUntil(clock, client.transport.request({ method, path: '/things', body }));
  if (!isNew) await send();
  current = serve;
  return { clock, interruption, warnings, send };
}

it('requests outlast a two-minute API server outage, with a single warning', async () => {
  const { send, warnings } = await connect((_, nowMs) => (nowMs < 120_000 ? DOWN : 'ok'));
  expect(await Promise.all([send(), send()])).toEqual(['ok', 'ok']);
  expect(warnings).toEqual(['waiting up to 3m for the API server: refused']);
});

it('does not wait for an address that has never answered', async () => {
  const { send, clock } = await connect(() => DOWN, true);
  await expect(send()).rejects.toBe(DOWN);
  expect(clock.now()).toBe(0);
});

it.each([
  ['the limit', undefined],
  ['Ctrl-C', 10_000],
])(
  'stops waiting for the API server at %s, and later cleanup requests do not wait again',
  async (_, abortMs) => {
    const { send, clock, interruption } = await connect(() => DOWN);
    if (abortMs) clock.schedule(abortMs, () => interruption.abort(new Error('interrupted')));
    await expect(send()).rejects.toThrow(abortMs ? 'interrupted' : 'refused');
    await expect(send('DELETE')).rejects.toThrow(abortMs ? 'interrupted' : 'refused');
    expect(clock.now()).toBeLessThanOrEqual((abortMs ?? OUTAGE_MS_MAX) + 1000);
  },
);

it.each(['Forbidden', 'NotFound', 'ServiceUnavailable'] as const)(
  '%s is retried while the server is not ready, and is final once it is',
  async (reason) => {
    const refusal = statusError(reason, 'no');
    const starting = await connect((_, nowMs) => (nowMs < 5000 ? refusal : 'ok'));
    expect(await starting.send()).toBe('ok');
    const ready = await connect(({ path }) => (path === '/readyz' ? 'ok' : refusal));
    await expect(ready.send()).rejects.toBe(refusal);
    expect(ready.clock.now()).toBe(0);
  },
);

it('a create that is retried after a lost response accepts AlreadyExists only for its own object', async () => {
  const objectOf = (owner: string) => ({ metadata: { name: 'a', annotations: { owner } } });
  const create = async (live: Json) => {
    const answers = [DOWN, statusError('AlreadyExists', 'exists')];
    const { send } = await connect(({ method }) => (method === 'POST' ? answers.shift()! : live));
    return await send('POST', objectOf('we'));
  };
  expect(await create(objectOf('we'))).toEqual(objectOf('we'));
  await expect(create(objectOf('they'))).rejects.toThrow('exists');
});
