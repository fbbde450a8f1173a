// While an updated member is seen to fail, no advice may give its template to members that work.
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { healthOf, isSteadilyReady } from '../../../../core/workload/plan/pod-health.ts';
import { verifyFailureOf } from '../../../../statefulset/controller/plan/rollout/verify.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Reason, Step } from '../reason.ts';
import { undoStep } from './undo-step.ts';

interface FailingMember {
  /** A clause, such as `db-2 crashes with the new template`. */
  readonly text: string;
  /** No member is ready, so it may fail only for lack of its peers. */
  readonly mayLackPeers: boolean;
}

/** Each reason of each member asks for this, and a set may have thousands. */
const failingMembersOf = memoized(({ pods, revisions, nowMs }: Snapshot): FailingMember[] => {
  const update = nameOf(revisions.update);
  if (update === nameOf(revisions.current)) return [];
  const mayLackPeers = !pods.some((pod) => isSteadilyReady(pod, nowMs));
  return pods
    .filter((pod) => revisionOf(pod) === update && !isTerminating(pod))
    .filter((pod) => healthOf(pod, nowMs).crashes || verifyFailureOf(pod))
    .map((pod) => {
      const what = healthOf(pod, nowMs).crashes ? 'crashes' : 'has failed hooks.verify';
      return { text: `${nameOf(pod)} ${what} with the new template`, mayLackPeers };
    });
});

export const failingMemberOf = (snapshot: Snapshot) => failingMembersOf(snapshot).at(0);

/** Empty if an operator would restore its template. */
export function rollbackSteps({ set }: Snapshot, facts: ClusterFacts): Step[] {
  return controllerOf(set) ? [] : [undoStep(set, facts)];
}

/** The reasons whose steps update further members. */
const SPREADING = new Set([
  'Partition',
  'Paused',
  'OnDelete',
  'RevertsOnRestart',
  'RepelledByOldPod',
]);

/** Revises the steps of a member's reason, if an updated member fails. */
export function withoutSpreading(wait: Reason, snapshot: Snapshot, facts: ClusterFacts): Reason {
  const failing = failingMemberOf(snapshot);
  if (!failing) return wait;
  if (wait.reason === 'MemberVerifies' && !wait.byItself)
    return { ...wait, opens: [...wait.opens, ...rollbackSteps(snapshot, facts)] };
  const isLastResort = wait.reason === 'RepelledByOldPod' && failing.mayLackPeers;
  if (!SPREADING.has(wait.reason) || isLastResort) return wait;
  const how = `update no further member while ${failing.text}`;
  return { ...wait, opens: [{ how, commands: [] }, ...rollbackSteps(snapshot, facts)] };
}
