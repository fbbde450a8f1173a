// Updates the annotations of PVCs and pods that the set has adopted, or that an earlier version
// created (OS-205, OS-411, OS-412), restores lost labels (OS-103), and removes the mark of a hold
// whose rollout is over (OS-342). This restarts no pod.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import {
  CLAIM_TEMPLATE_ANNOTATION,
  pruningProtection,
  claimTemplateHash,
} from '../../../../core/api/ordinal/claim-marks.ts';
import { podNameOf } from '../../../../core/api/ordinal/members.ts';
import { legacyOverrideMark, overrideMark } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { selectorMatchesAll } from '../cache/pod-facts.ts';
import { buildClaims } from '../claims.ts';
import { OVERRIDE_ANNOTATION } from '../identity.ts';
import { withRestoredLabels } from '../membership/lost-labels.ts';
import { withoutHeldBackMark } from '../rollout/held-back.ts';
import type { ClaimChanges, Snapshot, PlanStage, MemberTask } from '../snapshot.ts';
import { planOutdatedMarks } from './abandoned-migration.ts';
import { mayBeFromTemplate } from './unbound-claims.ts';

/**
 * Plans the annotation updates. `stages` is the rest of the plan, and members that it writes to are
 * annotated in a later sync.
 */
export function planClaimAnnotations(snapshot: Snapshot, stages: readonly PlanStage[]): PlanStage {
  const { set, pods, unmarkedClaims = [] } = snapshot;
  const tasks = [
    ...unmarkedClaims.flatMap((claim) => markClaim(snapshot, claim)),
    ...planOutdatedMarks(snapshot),
    ...podUpdates(selectorMatchesAll(set, pods) ? [] : pods, snapshot, withRestoredLabels),
    ...podUpdates(set.spec?.overrides ? pods : [], snapshot, withOverrideMark),
    ...podUpdates(pods, snapshot, withoutHeldBackMark),
  ];
  const isBusy = ({ ordinal }: MemberTask) =>
    stages.some((stage) => stage.tasks.some((task) => task.ordinal === ordinal && writes(task)));
  return { step: 'marks', order: 'serial', tasks: tasks.filter((task) => !isBusy(task)) };
}

/**
 * True if the task does more than run a hook. Annotations do not wait for hooks, which may run for
 * hours.
 */
const writes = ({ actions }: MemberTask) => actions.some(({ type }) => type !== 'run-hook');

function noClaimChanges(podName: string): ClaimChanges {
  return { podName, create: [], update: [], terminating: [], conflicting: [] };
}

function markClaim({ set }: Snapshot, claim: PersistentVolumeClaim): MemberTask[] {
  const { ordinal } = parsePodName(nameOf(claim));
  const wanted = buildClaims(set, ordinal).find((other) => nameOf(other) === nameOf(claim));
  if (!wanted || isTerminating(claim)) return [];
  const builtFrom = mayBeFromTemplate(claim, wanted) && {
    [CLAIM_TEMPLATE_ANNOTATION]: claimTemplateHash(wanted),
  };
  const annotations = { ...builtFrom, ...pruningProtection(claim) };
  const update = [{ ...claim, metadata: { ...claim.metadata, annotations } }];
  const claims = { ...noClaimChanges(podNameOf(set, ordinal)), update };
  return [{ ordinal, actions: [{ type: 'update-claims', claims }] }];
}

/** `change` returns undefined for a pod that stays as it is. */
function podUpdates(
  pods: readonly Pod[],
  snapshot: Snapshot,
  change: (snapshot: Snapshot, pod: Pod) => Pod | undefined,
): MemberTask[] {
  return pods.flatMap((stored) => {
    const pod = change(snapshot, stored);
    if (!pod) return [];
    const claims = noClaimChanges(nameOf(pod));
    return [{ ordinal: ordinalOf(pod), actions: [{ type: 'update-pod', pod, claims }] }];
  });
}

function withOverrideMark({ set }: Snapshot, pod: Pod): Pod | undefined {
  const ordinal = ordinalOf(pod);
  const mark = pod.metadata.annotations?.[OVERRIDE_ANNOTATION];
  if (mark === undefined || isTerminating(pod)) return undefined;
  const wanted = overrideMark(set, ordinal);
  if (mark === wanted || mark !== legacyOverrideMark(set, ordinal)) return undefined;
  const annotations = { ...pod.metadata.annotations, [OVERRIDE_ANNOTATION]: wanted };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}
