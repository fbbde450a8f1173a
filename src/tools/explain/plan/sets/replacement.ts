// A well-known problem of StatefulSets: an unready pod is not replaced when its template is
// corrected, because the set waits for that very pod. The planner is asked whether this is the
// case.
import { requiredObjects } from '../../../../core/api/core/pod/required-objects.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../../../core/api/meta/object.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { revisionForNewPod } from '../../../../core/api/ordinal/update-reach.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { outlookOf } from '../../../../statefulset/controller/plan/outlook.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { podWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason, type Step } from '../reason.ts';
import { forcedRolloutSteps } from './forced-rollout.ts';
import { undoStep } from './undo-step.ts';

const STUCK = 'StuckRollout';

/** Adds the manual steps that are needed when the fix is a template change. */
export function explainReplacement(
  pod: Pod,
  reasons: readonly Reason[],
  { snapshot, facts }: { snapshot: Snapshot; facts: ClusterFacts },
): Reason[] {
  const broken = reasons.find(({ ofTemplate, byItself }) => ofTemplate === true && !byItself);
  if (!broken) return [...reasons];
  if (hasNewTemplate(pod, snapshot)) {
    const opens = [{ how: 'the new template may already fix this', commands: [] }];
    const isOutdated =
      broken.reason === 'ConfigMissing'
        ? !isStillNeeded(broken, snapshot)
        : holdsItself(pod, snapshot);
    const others = reasons.map((reason) =>
      reason === broken && isOutdated ? { ...reason, opens } : reason,
    );
    if (!holdsItself(pod, snapshot)) return others;
    const stuck = makeReason(STUCK, {
      message:
        'it has an old template, and the set waits for it to become ready before updating it',
      opens: 'delete the pod; it is recreated with the new template:',
      commands: [kubectl('delete', pod)],
    });
    return [stuck, ...others];
  }
  // No template is at fault for that.
  if (reasons.some(({ reason }) => reason === 'VolumeFull')) return [...reasons];
  const steps = [...stepsAfter(pod, snapshot, facts), ...forcedRolloutSteps(pod, snapshot)];
  return reasons.map((reason) =>
    reason === broken ? { ...reason, opens: [...reason.opens, ...steps] } : reason,
  );
}

/** Whether the new template also needs the Secret or ConfigMap that the pod lacks. */
function isStillNeeded({ lacks }: Reason, { set }: Snapshot): boolean {
  const needed = requiredObjects(set.spec?.template.spec);
  return needed.some(({ kind, name }) => lacks === `${kind.toLowerCase()}/${name}`);
}

export const isStuck = ({ reason }: Reason) => reason === STUCK;

/** Suggests a rollback if possible, and the pod deletion that a corrected template requires. */
function stepsAfter(pod: Pod, snapshot: Snapshot, facts: ClusterFacts): Step[] {
  const { set, revisions } = snapshot;
  const { current, update } = revisions;
  const isRolling = nameOf(current) !== nameOf(update) && revisionOf(pod) === nameOf(update);
  const deletion = {
    how:
      'after you fix the template, delete this pod, because the set ' +
      'does not replace a pod that is not ready:',
    commands: [kubectl('delete', pod)],
  };
  // An operator would restore its template.
  const canUndo = isRolling && !controllerOf(set);
  return [
    ...(canUndo ? [undoStep(set, facts)] : []),
    ...(needsDeletion(pod, snapshot) ? [deletion] : []),
  ];
}

/** True if the set would not replace this broken pod after a change of its template. */
export const needsDeletion = (pod: Pod, snapshot: Snapshot): boolean =>
  holdsItself(pod, withNextTemplate(snapshot));

/** Whether the pod would be recreated from a different revision. */
export function hasNewTemplate(pod: Pod, { set, revisions }: Snapshot): boolean {
  return revisionOf(pod) !== nameOf(revisionForNewPod(set, ordinalOf(pod), revisions));
}

/** Whether the broken pod's update waits for that same pod to be ready, which is a deadlock. */
function holdsItself(pod: Pod, snapshot: Snapshot): boolean {
  const { gate, waitsFor } = outlookOf(snapshot, ordinalOf(pod)).wait ?? {};
  // `ScalingFirst` waits for all members, and the other gates for a specific one.
  if (gate === 'ScalingFirst') return true;
  const isOfUpdate = gate === 'UpdateOrder' || gate === 'UpdateBudget';
  return isOfUpdate && waitsFor?.object === podWaitKey(nameOf(pod));
}

/** The set after its template was changed once more. A set may have a thousand broken pods. */
const withNextTemplate = memoized((snapshot: Snapshot): Snapshot => {
  const { revisions } = snapshot;
  const metadata = { ...revisions.update.metadata, name: `${nameOf(revisions.update)}-next` };
  return { ...snapshot, revisions: { ...revisions, update: { ...revisions.update, metadata } } };
});
