// Decides whether a Job has succeeded or failed, which can be before its last pod has ended.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition, isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { countOf } from './index-set.ts';
import { hasFailed } from './job-pod.ts';
import type { JobView } from './job-view.ts';
import { judgeFailure, metSuccessRule } from './policies.ts';

export interface JobOutcome {
  readonly succeeds: boolean;
  readonly reason: string;
  readonly message: string;
}

const fails = (reason: string, message: string): JobOutcome => ({
  succeeds: false,
  reason,
  message,
});

export const COMPLETED: JobOutcome = {
  succeeds: true,
  reason: 'CompletionsReached',
  message: 'Reached expected number of succeeded pods',
};

/** Undefined while the job is running. */
export function outcomeOf(view: JobView): JobOutcome | undefined {
  return (
    decidedBefore(view) ??
    failedByPolicy(view) ??
    failedByLimit(view) ??
    failedByIndexes(view) ??
    succeededByPolicy(view)
  );
}

function decidedBefore({ job }: JobView): JobOutcome | undefined {
  const conditions = job.status?.conditions;
  for (const type of ['SuccessCriteriaMet', 'FailureTarget']) {
    if (!isConditionTrue(conditions, type)) continue;
    const { reason = '', message = '' } = findCondition(conditions, type) ?? {};
    return { succeeds: type === 'SuccessCriteriaMet', reason, message };
  }
  return undefined;
}

function failedByPolicy({ spec, pods }: JobView): JobOutcome | undefined {
  for (const pod of pods) {
    const message = hasFailed(pod, spec) ? judgeFailure(spec, pod).failsJob : undefined;
    if (message !== undefined) return fails('PodFailurePolicy', message);
  }
  return undefined;
}

function failedByLimit(view: JobView): JobOutcome | undefined {
  const { spec, failed, pods } = view;
  const { backoffLimit = 6 } = spec;
  const restarts = spec.template.spec?.restartPolicy === 'OnFailure' ? restartsOf(pods) : 0;
  if (failed > backoffLimit || (restarts > 0 && restarts >= backoffLimit)) {
    return fails('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  }
  if ((deadlineInMs(view) ?? 1) > 0) return undefined;
  return fails('DeadlineExceeded', 'Job was active longer than specified deadline');
}

function restartsOf(pods: readonly Pod[]): number {
  const living = pods.filter(({ status }) => /^(Running|Pending)$/.test(status?.phase ?? ''));
  const containers = living.flatMap(({ status }) => [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ]);
  return containers.reduce((sum, { restartCount }) => sum + restartCount, 0);
}

/** The time until `activeDeadlineSeconds` expires; undefined if no deadline applies. */
export function deadlineInMs({ job, spec, nowMs }: JobView): number | undefined {
  const startMs = parseTime(job.status?.startTime);
  if (spec.activeDeadlineSeconds === undefined || spec.suspend) return undefined;
  return (startMs ?? nowMs) + spec.activeDeadlineSeconds * 1000 - nowMs;
}

function failedByIndexes({ spec, indexes }: JobView): JobOutcome | undefined {
  const failed = countOf(indexes?.failed ?? []);
  if (!indexes || failed === 0) return undefined;
  if (failed > (spec.maxFailedIndexes ?? Infinity)) {
    const message = 'Job has exceeded the specified maximal number of failed indexes';
    return fails('MaxFailedIndexesExceeded', message);
  }
  const isOver = failed + countOf(indexes.succeeded) >= indexes.completions;
  return isOver ? fails('FailedIndexes', 'Job has failed indexes') : undefined;
}

function succeededByPolicy({ spec, indexes }: JobView): JobOutcome | undefined {
  const message = indexes && metSuccessRule(spec, indexes.succeeded);
  return message === undefined ? undefined : { succeeds: true, reason: 'SuccessPolicy', message };
}
