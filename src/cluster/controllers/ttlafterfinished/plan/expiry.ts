// Computes when the TTL of a finished Job expires.
import type { Job } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { finalJobCondition } from '../../../../core/workload/plan/job-end.ts';

/** Milliseconds since the epoch; undefined if no TTL applies, or the Job is already terminating. */
export function expiryMs(job: Job): number | undefined {
  const seconds = job.spec?.ttlSecondsAfterFinished;
  const endMs = parseTime(finalJobCondition(job)?.lastTransitionTime);
  if (seconds === undefined || endMs === undefined || isTerminating(job)) return undefined;
  return endMs + seconds * 1000;
}
