// When a finished job goes by itself.
import type { Job } from '../../../api/generated/types.ts';
import { isTerminating } from '../../../api/meta/object.ts';
import { parseTime } from '../../../base/pure/time.ts';
import { endOf } from '../../../workload/plan/job-end.ts';

/** Milliseconds since the epoch; undefined: not at all, or it goes already. */
export function expiryMs(job: Job): number | undefined {
  const seconds = job.spec?.ttlSecondsAfterFinished;
  const endMs = parseTime(endOf(job)?.lastTransitionTime);
  if (seconds === undefined || endMs === undefined || isTerminating(job)) return undefined;
  return endMs + seconds * 1000;
}
