// While an updated member is seen to fail, no advice may give its template to members that work.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import { revisionOf } from '../../../../statefulset/controller/plan/identity.ts';
import { runningSteadilyFromMs } from '../../../../statefulset/controller/plan/rollout/pod-health.ts';
import { isSteadilyReady } from '../../../../statefulset/controller/plan/rollout/trial.ts';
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

/** After this long without a crash, the kubelet forgets its back-off. */
const RECOVERED_MS = 600_000;

function crashes(pod: Pod, nowMs: number): boolean {
  if (isSteadilyReady(pod, nowMs) || runningSteadilyFromMs(pod) + RECOVERED_MS <= nowMs)
    return false;
  return containerStatusesOf(pod).some(
    ({ restartCount, state }) => restartCount > 0 || (state?.terminated?.exitCode ?? 0) !== 0,
  );
}

/** Each reason of each member asks for this, and a set may have thousands. */
const failingMembersOf = memoized(({ pods, revisions, nowMs }: Snapshot): FailingMember[] => {
  const update = nameOf(revisions.update);
  if (update === nameOf(revisions.current)) return [];
  const mayLackPeers = !pods.some((pod) => isSteadilyReady(pod, nowMs));
  return pods
    .filter((pod) => revisionOf(pod) === update && !isTerminating(pod))
    .filter((pod) => crashes(pod, nowMs) || verifyFailureOf(pod))
    .map((pod) => {
      const what = crashes(pod, nowMs) ? 'crashes' : 'has failed hooks.verify';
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
