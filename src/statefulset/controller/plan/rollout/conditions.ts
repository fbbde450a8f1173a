// The conditions that summarize a set for other tools: `Ready`, `Reconciling` and `Stalled` of an
// OrdinalSet (OS-104), `SyncFailed` (OS-105), `UnknownFields` (OS-206), `NoLeader` (OS-339) and
// `OtherDisruptionBudget` (OS-333).
import {
  findCondition,
  removeCondition,
  setCondition,
} from '../../../../core/api/meta/conditions.ts';
import { withKstatus } from '../../../../core/api/meta/kstatus.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import type {
  AnySet,
  AnySetCondition,
  AnySetStatus,
} from '../../../../core/api/ordinal/any-set.ts';
import {
  CHANGED_OUTSIDE_HOME,
  NO_LEADER,
  OTHER_BUDGET_CONDITION,
  SYNC_FAILED,
  UNKNOWN_FIELDS,
} from '../../../../core/api/ordinal/condition-names.ts';
import {
  desiredOrdinals,
  isBeyondReplicas,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import {
  listedOrdinals,
  ordinalsIn,
  parseOrdinals,
} from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { unknownOverrideFields } from '../../../../core/api/ordinal/overrides.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { rivalLeadersDueMs } from '../leader/leader-record.ts';
import { noLeaderDueMs, noLeaderMessage } from '../leader/no-leader.ts';
import type { BudgetReport } from '../membership/other-budgets.ts';

const SUMMARY = [
  'Ready',
  'Reconciling',
  'Stalled',
  SYNC_FAILED,
  UNKNOWN_FIELDS,
  NO_LEADER,
  OTHER_BUDGET_CONDITION,
];

/** Reasons of `Progressing` that do not resolve by themselves. */
const STALLED = [
  'InvalidSpec',
  'UpdateRefused',
  'ProgressDeadlineExceeded',
  'UpdateUndone',
  'VerifyFailed',
  'MigrationAbandoned',
  'FeatureGateDisabled',
  CHANGED_OUTSIDE_HOME,
];

const NAMED_FIELDS_MAX = 10;

interface Circumstances {
  readonly nowMs: number;
  /** The error of a sync that keeps failing. */
  readonly failure?: string | undefined;
  /** Absent: the budgets were not looked at, and the condition stays as it is. */
  readonly budgets?: { readonly report: BudgetReport | undefined } | undefined;
}

/**
 * Adds the summary conditions to the status. They are appended last, because scripts read
 * `Progressing` by its index.
 */
export function withReadiness(
  set: AnySet,
  status: AnySetStatus,
  { nowMs, failure, budgets }: Circumstances,
): AnySetStatus {
  const isOurs = set.kind === 'OrdinalSet';
  const stored = set.status?.conditions ?? [];
  if (!isOurs && failure === undefined && !findCondition(stored, SYNC_FAILED)) return status;
  const now = formatTime(nowMs);
  let summary: readonly AnySetCondition[] = stored.filter(({ type }) => SUMMARY.includes(type));
  if (isOurs) {
    const obstacle = obstacleOf(set, status, { nowMs, failure });
    const ready = obstacle ? { status: 'False', ...obstacle } : (stoppedReadiness(status) ?? READY);
    const isStalled = STALLED.includes(ready.reason);
    summary = withKstatus(setCondition(summary, { type: 'Ready', ...ready }, now), {
      isStalled,
      now,
    });
  }
  const unknown = unknownOverrideFields(set).slice(0, NAMED_FIELDS_MAX).join(', ');
  for (const [type, message] of [
    [SYNC_FAILED, failure],
    [UNKNOWN_FIELDS, unknown || undefined],
    [NO_LEADER, nowMs >= (noLeaderDueMs(status) ?? Infinity) ? noLeaderMessage(set) : undefined],
  ] as const) {
    summary =
      message === undefined
        ? removeCondition(summary, type)
        : setCondition(summary, { type, status: 'True', reason: type, message }, now);
  }
  if (budgets) {
    summary = budgets.report
      ? setCondition(
          summary,
          { type: OTHER_BUDGET_CONDITION, status: 'True', ...budgets.report },
          now,
        )
      : removeCondition(summary, OTHER_BUDGET_CONDITION);
  }
  const others = (status.conditions ?? []).filter(({ type }) => !SUMMARY.includes(type));
  return { ...status, conditions: [...others, ...summary] };
}

export function multipleLeadersProblem({ leader }: Partial<AnySetStatus>, nowMs: number) {
  if (nowMs < (rivalLeadersDueMs(leader) ?? Infinity)) return undefined;
  const message = `the set has several leaders, ${leader?.rivals}, which may accept different writes`;
  return { reason: 'SeveralLeaders', message };
}

const SEE_WHY = '`ordinal why` names the pod that the set is waiting for';

const READY = { status: 'True', reason: 'Ready', message: 'all members are available' };

/** OS-211: a stopped set is `Ready`, because Helm and Flux wait for that condition. */
function stoppedReadiness({ conditions }: AnySetStatus) {
  const { reason, message } = findCondition(conditions, 'Progressing') ?? {};
  return reason === 'Stopped' ? { status: 'True', reason, message } : undefined;
}

/**
 * Why the set is not ready. The messages contain no counts, because every change of a message
 * causes an immediate status write.
 */
function obstacleOf(set: AnySet, status: AnySetStatus, { nowMs, failure }: Circumstances) {
  const { reason = '', message } = findCondition(status.conditions, 'Progressing') ?? {};
  if (isTerminating(set)) return { reason: 'Terminating', message: 'the set is being deleted' };
  if (STALLED.includes(reason)) return { reason, message };
  if (failure !== undefined) return { reason: SYNC_FAILED, message: failure };
  if (stoppedReadiness(status)) return undefined;
  const rivals = multipleLeadersProblem(status, nowMs);
  if (rivals) return rivals;
  // `Held` has no message when the set has reached what its partition, pause or strategy asks for.
  const isSettled = ['', 'Complete', 'Held', 'RecreateComplete'].includes(reason) && !message;
  // The message of `Updating` changes with each pod, so only `Progressing` has it.
  const lasting = reason === 'Updating' ? undefined : message;
  if (!isSettled)
    return {
      reason,
      message: lasting ?? `not all members are up to date and ready yet; ${SEE_WHY}`,
    };
  const { count, indexOf } = desiredOrdinals(set);
  // Check for leaving members separately, because `Progressing` does not report them under the
  // strategy Recreate.
  if (ordinalsIn(parseOrdinals(status.leavingMembers)).some((ordinal) => indexOf(ordinal) >= 0)) {
    return { reason: 'Leaving', message: `a member is still leaving; ${SEE_WHY}` };
  }
  if ((status.availableReplicas ?? 0) < count) {
    return { reason: 'MembersUnavailable', message: `some members are not available; ${SEE_WHY}` };
  }
  if (status.unverifiedMembers !== undefined) {
    return { reason: 'Verifying', message: 'hooks.verify has yet to succeed in some members' };
  }
  if (status.replicas > count) {
    return { reason: 'ScalingDown', message: 'some members are still to be removed' };
  }
  const owing = [...listedOrdinals(status.startedMembers)].find((ordinal) =>
    isBeyondReplicas(set, ordinal),
  );
  if (owing === undefined) return undefined;
  return { reason: 'ScalingDown', message: `${podNameOf(set, owing)} has yet to run hooks.leave` };
}
