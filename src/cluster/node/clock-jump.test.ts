// The kubelet when the system clock jumps.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import { AgentHarness, testPod } from './testing/agent-harness.ts';

let harness: AgentHarness;
beforeEach(async () => {
  harness = new AgentHarness();
  await harness.startAgent();
});
afterEach(() => harness.close());

const untilStatus = (what: string, is: (restarts: number, isWaiting: boolean) => boolean) =>
  harness.untilPod('web-0', what, ({ status }) => {
    const { restartCount = -1, state } = status?.containerStatuses?.[0] ?? {};
    return is(restartCount, state?.waiting !== undefined);
  });

test('a restart back-off does not get longer when the clock is set back', async () => {
  await harness.client.resource(pods).create(testPod('web-0'));
  await untilStatus('runs', (restarts, isWaiting) => restarts === 0 && !isWaiting);
  harness.runtime.exit('main', 3);
  await untilStatus('restarted', (restarts, isWaiting) => restarts === 1 && !isWaiting);
  harness.runtime.exit('main', 3);
  await untilStatus('in back-off', (restarts, isWaiting) => restarts === 1 && isWaiting);
  harness.clock.jump(-3600_000);
  await harness.advance(10_500);
  await untilStatus('restarted again', (restarts) => restarts === 2);
});

test('a pod fails at once when the clock jumps past its activeDeadlineSeconds', async () => {
  await harness.client.resource(pods).create(testPod('web-0', { activeDeadlineSeconds: 3600 }));
  await untilStatus('runs', (restarts, isWaiting) => restarts === 0 && !isWaiting);
  harness.clock.jump(2 * 3600_000);
  const over = await harness.untilPod('web-0', 'over', ({ status }) => status?.phase === 'Failed');
  expect(over.status?.reason).toBe('DeadlineExceeded');
});
