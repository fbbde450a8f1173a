// Finds out whether and how a Job has finished.
import type { Job, JobCondition } from '../../api/generated/types.ts';
import { isConditionTrue } from '../../api/meta/conditions.ts';

/** The condition `Complete` or `Failed`; undefined while the job is not over. */
export function finalJobCondition({ status }: Job): JobCondition | undefined {
  return status?.conditions?.find(
    ({ type }) => /^(Complete|Failed)$/.test(type) && isConditionTrue(status.conditions, type),
  );
}
