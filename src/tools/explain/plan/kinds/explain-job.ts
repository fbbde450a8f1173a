// Explains why a Job is incomplete or has failed.
import type { Job, JobCondition, Pod } from '../../../../core/api/generated/types.ts';
import { isConditionTrue, findCondition } from '../../../../core/api/meta/conditions.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { finalJobCondition } from '../../../../core/workload/plan/job-end.ts';
import { isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { applyCommand, kubectl, patchCommand } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPods, podsOf } from '../pods/owned-pods.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';
import {
  explainDeletion,
  explainFailedCreate,
  explainUnobservedSpec,
} from './explain-controller.ts';

export function explainJob(job: Job, facts: ClusterFacts): DerivedExplanation {
  const { succeeded = 0, failed = 0, conditions } = job.status ?? {};
  const counts = `${succeeded} of ${job.spec?.completions ?? 1} done${failed > 0 ? `, ${countWithNoun(failed, 'pod')} failed` : ''}`;
  const deletion = explainDeletion(job);
  const isDoomed = isConditionTrue(conditions, 'FailureTarget');
  const end =
    finalJobCondition(job) ?? (isDoomed ? findCondition(conditions, 'FailureTarget') : undefined);
  if (end?.type === 'Complete') {
    return buildExplanation(job, { summary: `complete, ${counts}`, waits: deletion, works: true });
  }
  const pods = podsOf(job, facts);
  const failures = explainPods(
    pods.filter(({ status }) => status?.phase === 'Failed'),
    facts,
  );
  if (end) {
    // The pods' advice about retries no longer applies to a failed Job.
    const causes = failures.map((reason) => ({
      ...reason,
      opens: reason.opens.map((step) => ({ ...step, how: 'see the logs:' })),
    }));
    const waits = [...deletion, ...causes, explainFailure(job, end, pods)];
    return buildExplanation(job, { summary: `failed, ${counts}`, waits, works: false });
  }
  const living = pods.filter((pod) => !isTerminal(pod));
  const causes = [...deletion, ...explainStart(job, living, facts), ...explainPods(living, facts)];
  const waits = [...causes, ...failures];
  if (causes.length === 0) waits.push(goesOn(job, living));
  return buildExplanation(job, {
    summary: counts,
    waits,
    works: succeeded > 0 || living.some(isRunningReady) || job.spec?.suspend === true,
  });
}

function explainStart(job: Job, living: readonly Pod[], facts: ClusterFacts): Reason[] {
  if (job.spec?.suspend === true) {
    return [
      makeReason('Suspended', {
        message: 'it is suspended, so it has no pods',
        opens: 'resume it, unless a job queue manages it:',
        commands: [patchCommand(job, { spec: { suspend: false } })],
      }),
    ];
  }
  if (living.length >= (job.spec?.parallelism ?? 1)) return [];
  const refused = explainFailedCreate(job, facts);
  const isUnseen = refused.length === 0 && job.status?.startTime === undefined;
  return isUnseen ? [explainUnobservedSpec(job, facts)] : refused;
}

function goesOn(job: Job, living: readonly Pod[]): Reason {
  if (living.length > 0) {
    return makeReason('JobRuns', {
      message: `${countWithNoun(living.length, 'pod')} running`,
      since: job.status?.startTime,
      opens: 'wait for the Job to finish, or see its logs:',
      byItself: true,
      commands: [kubectl('logs', job)],
    });
  }
  if (job.spec?.parallelism === 0) {
    return makeReason('NoParallelism', {
      message: 'its parallelism is 0, so it cannot run any pod',
      opens: 'raise the parallelism:',
      commands: [patchCommand(job, { spec: { parallelism: 1 } })],
    });
  }
  const hasFailed = (job.status?.failed ?? 0) > 0;
  return makeReason(hasFailed ? 'JobBacksOff' : 'AboutToBeCreated', {
    message: hasFailed
      ? `it retries with exponential back-off, at most ${job.spec?.backoffLimit ?? 6} times`
      : 'its next pod is about to be created',
    opens: 'wait for the Job controller',
    byItself: true,
  });
}

function explainFailure(job: Job, end: JobCondition, pods: readonly Pod[]): Reason {
  const { backoffLimit = 6, activeDeadlineSeconds, template } = job.spec ?? {};
  const causes: Readonly<Record<string, string>> = {
    BackoffLimitExceeded: `its pod failed, and no retries are left (backoffLimit: ${backoffLimit})`,
    DeadlineExceeded: `it took longer than its activeDeadlineSeconds of ${activeDeadlineSeconds}`,
  };
  const isWiped = pods.length === 0 && template?.spec?.restartPolicy === 'OnFailure';
  const logs = isWiped
    ? '; its pod and logs were deleted, which restartPolicy: Never would prevent'
    : '';
  return makeReason('JobFailed', {
    message: `the Job has failed: ${causes[end.reason ?? ''] ?? end.message ?? end.reason}${logs}`,
    since: end.lastTransitionTime,
    opens: 'a failed Job is not retried: correct it and recreate it:',
    commands: [kubectl('delete', job), applyCommand(job)],
  });
}
