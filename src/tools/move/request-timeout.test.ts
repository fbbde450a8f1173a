// A cluster that accepts requests and never answers.
import { expect, test } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { createClient } from '../../core/client/create-client.ts';
import type { Transport } from '../../core/client/transport.ts';
import { withRequestTimeout } from './request-timeout.ts';

const silent = {
  request: ({ signal }) =>
    new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new Error('cut')))),
} as Transport;

test('an unanswered request fails with ORD_TIMEOUT, and later requests time out sooner', async () => {
  const clock = new ManualClock();
  const reported: string[] = [];
  const onSilence = ({ message }: Error) => void reported.push(message);
  const patience = { name: 'b', clock, timeoutMs: 15_000, onSilence };
  const api = withRequestTimeout(createClient(silent), patience).resource(pods);
  for (const waitMs of [15_000, 2000]) {
    const failure = api.list().catch((error: unknown) => error);
    clock.advance(waitMs);
    expect(await failure).toMatchObject({ code: 'ORD_TIMEOUT' });
  }
  expect(reported[0]).toBe('timed out after 15s waiting for an answer from b');
});
