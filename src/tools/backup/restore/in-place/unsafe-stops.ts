// Refuses a restore that would take a healthy member down for good.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { withoutRepeats } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { type StopReason } from '../../../stops/plan/stop-reasons.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { RestoredMember } from './restored-members.ts';
import { undoesFailedUpgrade } from './stuck-rollout.ts';

const PLAN_INTERVAL_MS = 2000;

class UnsafeStop extends OrdinalError {
  readonly reason: StopReason;

  constructor(reason: StopReason) {
    const orWait = reason.isTransient ? '; if the rollout is only slow, wait for it' : '';
    super('ORD_RESTORE_IN_PLACE', `nothing was changed, because ${reason.message}`, {
      action: `${reason.remedy}, and restore again${orWait}`,
    });
    this.reason = reason;
  }
}

/** Changes nothing. Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function refuseUnsafeStops(
  client: Client,
  { members, backup }: { members: readonly RestoredMember[]; backup: ReadBackup },
  work: OperationContext,
): Promise<void> {
  const gate = new StopGate({ client }, 'restore', work);
  const isResumed = members.some(({ unfinished }) => unfinished);
  const reasons: StopReason[] = [];
  for (const { set, member, volumes, surplus } of members) {
    const { pod } = member;
    if (!pod || !isUp(pod)) continue;
    const claims = volumes.flatMap(({ live, loss }) => (!loss && live) || []);
    const own = await gate.review({ set, member: { ...member, pod }, claims }, (facts) => ({
      isResumed,
      isSurplus: !!surplus,
      undoesUpgrade: undoesFailedUpgrade(facts, backup),
    }));
    reasons.push(...own);
  }
  const refusals = reasons.filter(({ isRefusal }) => isRefusal);
  const reason = refusals.find(({ isTransient }) => !isTransient) ?? refusals[0];
  if (reason) throw new UnsafeStop(reason);
  gate.enforce(reasons);
}

/**
 * Repeats a plan while a rollout that may only be slow is in its way. Each attempt reads the
 * cluster again, because the rollout replaces the pods.
 */
export async function planAfterRollout<T>(
  plan: (work: OperationContext) => Promise<T>,
  work: OperationContext,
): Promise<T> {
  const warn = withoutRepeats(work.warn);
  const attempt = () =>
    plan({ ...work, warn }).catch((error: unknown) => {
      if (!(error instanceof UnsafeStop) || !error.reason.isTransient) throw error;
      warn(`waiting, because ${error.reason.message}`, `If it is stuck, ${error.reason.remedy}`);
      return error;
    });
  const waiting = { signal: work.signal, timeoutMs: timeoutOf(work), intervalMs: PLAN_INTERVAL_MS };
  const { last } = await poll(attempt, (outcome) => !(outcome instanceof UnsafeStop), waiting);
  if (last instanceof UnsafeStop) throw last;
  return last;
}
