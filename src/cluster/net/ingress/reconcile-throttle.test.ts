import { expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { ReconcileThrottle } from './reconcile-throttle.ts';

test('the pause between ingress reconciles grows with the duration of the last reconcile, up to one second', () => {
  const clock = new ManualClock();
  const share = new ReconcileThrottle(clock);
  expect(share.waitMs).toBe(0);
  share.count(() => clock.advance(2));
  expect(share.waitMs).toBe(38);
  share.count(() => clock.advance(500));
  expect(share.waitMs).toBe(1000);
  clock.advance(1000);
  expect(share.waitMs).toBe(0);
});
