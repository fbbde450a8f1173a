// A revision that has failed is assumed to fail again in the next pod that gets it.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { cannotRun } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { recordedFailure } from '../../../../core/workload/plan/revision-data.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { makeReason, type Reason } from '../reason.ts';

export interface RevisionFailure {
  readonly reason: Reason;
  /** Otherwise its containers run without becoming ready. */
  readonly crashes: boolean;
}

/** The forecast finds out by itself whether these causes still apply. */
const OF_THE_CLUSTER = /cannot be (scheduled|created)/;

/**
 * By the name of the revision. `broken` has the present pods that their template keeps from
 * becoming ready, for another cause than a missing node, Secret or ConfigMap.
 */
export function failingRevisions(
  { pods, revisions }: Snapshot,
  broken: readonly Pod[],
): ReadonlyMap<string, RevisionFailure> {
  const failing = new Map<string, RevisionFailure>();
  const add = (name: string, message: string, crashes: boolean) => {
    const opens = 'correct the template, or roll back';
    failing.set(name, { reason: makeReason('RevisionFailed', { message, opens }), crashes });
  };
  for (const revision of revisions.known ?? []) {
    const name = nameOf(revision);
    const own = pods.filter((pod) => revisionOf(pod) === name);
    if (name === nameOf(revisions.current) || own.some(isRunningReady)) continue;
    const example = broken.find((pod) => own.includes(pod));
    const recorded = own.length === 0 ? recordedFailure(revision) : undefined;
    if (example) add(name, `its revision does not work in ${nameOf(example)}`, cannotRun(example));
    else if (recorded !== undefined && !OF_THE_CLUSTER.test(recorded))
      add(name, `its revision has failed before (${recorded})`, true);
  }
  return failing;
}
