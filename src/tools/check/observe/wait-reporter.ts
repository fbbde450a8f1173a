// Reports what a wait is waiting for, once it takes so long that it could be taken for a hang.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import type { CheckOptions } from '../check-options.ts';

const FIRST_REPORT_MS = 5000;
const REPORT_MS = 15_000;

/** Call the returned function at each poll. `scenario` tells parallel runs apart. */
export function waitReporter({ onWait }: CheckOptions, scenario?: string) {
  const startMs = monotonicMs(systemClock);
  let dueMs = FIRST_REPORT_MS;
  return (awaited: () => string): void => {
    const waitedMs = monotonicMs(systemClock) - startMs;
    if (waitedMs < dueMs) return;
    dueMs = waitedMs + REPORT_MS;
    const prefix = scenario === undefined ? '' : `${scenario}: `;
    onWait?.(`${prefix}still waiting after ${Math.round(waitedMs / 1000)}s: ${awaited()}`);
  };
}
