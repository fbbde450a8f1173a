import { expect, onTestFinished, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { AgentHarness, isPodConditionTrue, testPod } from '../testing/agent-harness.ts';
import type { ObjectReader } from './object-reader.ts';
import { createTokenSource } from './token-source.ts';

test('the token source confirms that a pod still exists only if a token was just issued for it, not cached', async () => {
  const clock = new ManualClock();
  const reader = { token: async () => ({ status: { token: 't' } }) } as unknown as ObjectReader;
  const tokens = createTokenSource(reader, clock);
  const pod = { metadata: { name: 'web-0', namespace: 'default', uid: 'u' } } as Pod;
  expect(tokens.vouchesFor('u')).toBe(false);
  await tokens.token(pod, { path: 'token' });
  expect([tokens.vouchesFor('u'), tokens.vouchesFor('another')]).toEqual([true, false]);
  clock.advance(1000);
  await tokens.token(pod, { path: 'token' });
  expect(tokens.vouchesFor('u')).toBe(false);
});

test('the kubelet reads a starting pod from the API server only if it requested no ServiceAccount token for it', async () => {
  const harness = new AgentHarness({});
  onTestFinished(() => harness.close());
  await harness.startAgent();
  const api = harness.client.resource(pods);
  const sources = [{ serviceAccountToken: { path: 'token' } }];
  await api.create(testPod('web-0', { volumes: [{ name: 'api', projected: { sources } }] }));
  await api.create(testPod('web-1'));
  for (const name of ['web-0', 'web-1']) {
    await harness.untilPod(name, 'ready', (pod) => isPodConditionTrue(pod, 'Ready'));
  }
  const asked = harness.api.requests.filter(
    ({ method, path }) => method === 'GET' && path.includes('/pods/'),
  );
  expect(asked.map(({ path }) => path.split('/').at(-1))).toEqual(['web-1']);
});
