import { expect, test } from 'vitest';
import type { Pod } from '../../api/generated/types.ts';
import { ManualClock } from '../../base/manual-clock.ts';
import type { ObjectReader } from './object-reader.ts';
import { createTokenSource } from './token-source.ts';

test('only a token that the server has issued just now says that it has the pod', async () => {
  const clock = new ManualClock();
  const reader = { token: async () => ({ status: { token: 't' } }) } as unknown as ObjectReader;
  const tokens = createTokenSource(reader, clock);
  const pod = { metadata: { name: 'web-0', namespace: 'default', uid: 'u' } } as Pod;
  expect(tokens.vouchesFor('u')).toBe(false);
  await tokens.token(pod, { path: 'token' });
  expect([tokens.vouchesFor('u'), tokens.vouchesFor('another')]).toEqual([true, false]);
  await clock.advance(1000);
  await tokens.token(pod, { path: 'token' });
  expect(tokens.vouchesFor('u')).toBe(false);
});
