// The interface of a fault, and the helpers that inject faults into an embedded cluster.
import {
  injectFaults,
  FaultRefused,
  type FaultTarget,
} from '../../../cluster/faults/inject-faults.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { namespacedName } from '../../../core/api/meta/object.ts';
import type { Breakage } from '../../../core/api/ordinal/breakage.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Injection } from '../plan/schedules/schedule.ts';
import type { CheckedMember, PodGroup } from '../plan/subject.ts';
import { RunSkippedError, type Run } from '../run/run.ts';
import { skipForMissingDisks, skipForMissingSandbox } from './machine-limits.ts';

const SEE_DOCTOR = '(see `ordinal doctor`)';

/** A step's target, resolved when the step runs. */
export interface ResolvedTarget {
  readonly step: Injection;
  readonly members: readonly CheckedMember[];
  readonly groups: readonly PodGroup[];
  readonly nodes: readonly string[];
  /** The members' names, for messages. */
  readonly names: string;
  /**
   * Records the beginning of the fault. `after` describes it in words that complete "after …", such
   * as "all members were stopped".
   */
  readonly begin: (text: string, after: string, members?: readonly CheckedMember[]) => void;
}

/** A fault that lasts until it is healed. */
export interface ActiveFault {
  /** Returns when Kubernetes has noticed the fault. */
  readonly untilNoticed?: () => Promise<void>;
  /** A description of the unavailable members, if others should take over their writes. */
  readonly away?: string;
  readonly heal: () => Promise<void>;
}

/** Returns when the fault has taken effect, and throws if it has not. */
export type Fault = (run: Run, aim: ResolvedTarget) => Promise<ActiveFault | undefined>;

export const podTarget = (pod: Pod): FaultTarget => ({ resource: pods, ...namespacedName(pod) });

/** Skips the run if the cluster cannot inject the fault. */
export async function breakAll(
  run: Run,
  targets: readonly FaultTarget[],
  breakage: Breakage,
): Promise<void> {
  await injectFaults(run.client, targets, [breakage]).catch(async (error: unknown) => {
    if (!(error instanceof FaultRefused && error.obstacle === 'unsupported')) throw error;
    // Strips the advice, which is meant for users of `ordinal break`.
    const cause = error.message.replace(/; use --.*/, '');
    const problem = cause.includes(SEE_DOCTOR) ? cause : `${cause} ${SEE_DOCTOR}`;
    if (cause.includes(' is a directory')) throw skipForMissingDisks(run, problem);
    throw breakage === 'cut'
      ? await skipForMissingSandbox(run, problem)
      : new RunSkippedError(problem);
  });
}

/**
 * Thrown if a fault does not apply to this application. The schedule's other faults may still
 * apply.
 */
export class NotApplicable extends Error {}
