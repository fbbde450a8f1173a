// Forecasts a manifest's effect on a set: the changed fields, the affected pods in order, and the
// cost in time and availability.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { missingClaimWarnings } from '../../../../core/api/ordinal/stopped-claims.ts';
import { asWarning } from '../../../../core/base/pure/concern.ts';
import {
  isLeaderless,
  noLeaderMessage,
} from '../../../../statefulset/controller/plan/leader/no-leader.ts';
import { plannedSet } from '../../../../statefulset/controller/plan/observed-set.ts';
import type { Command } from '../command.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import type { Step } from '../reason.ts';
import { snapshotOf } from '../sets/engine-view.ts';
import { notesOnBudgets } from '../sets/explain-budgets.ts';
import { notesOnLeaving } from '../sets/explain-leaving.ts';
import { podsLackingVolumes } from '../sets/outdated-pods.ts';
import { laterSet } from '../sets/planned-set.ts';
import { notesOnChange, noteOnStall } from './change-notes.ts';
import { forecastClaims, possibleLosses, type ClaimForecast } from './claim-forecast.ts';
import { obstacleOf, rolloutOf, unforeseen, type Rollout } from './forecast-rollout.ts';
import type { RecoveredRollout } from './simulate-rollout.ts';
import type { ClaimDeletion } from './simulated-claims.ts';
import { storedChange, type SetChange } from './stored-change.ts';
import { replacementSteps } from './workarounds.ts';

export interface SetForecast<C = Command> extends ClaimForecast {
  readonly fields: readonly FieldChange[];
  /** Those of `fields` that the API server refuses to change. */
  readonly immutable: readonly string[];
  /** The steps that the change needs in addition to an apply, or instead of it. */
  // Programs read this key in the output of `ordinal plan`.
  readonly wayAround: readonly Step<C>[];
  readonly rollout: Rollout<C>;
  /**
   * The pods that are restarted or removed, also after members have recovered. Absent if the
   * planner could not be run.
   */
  readonly stoppedPods?: readonly string[];
  /** Why the controller would not carry out the spec. The set is then only repaired and scaled. */
  readonly stall?: string;
}

/** The forecast assumes that the user runs the commands of the steps. */
export function forecastSet(change: SetChange, read: ClusterFacts): SetForecast {
  const { live, wanted, stall, isQuick = false } = change;
  const { fields, immutable, steps, stored, facts, members, stopsPods } = storedChange(
    change,
    read,
  );
  const base = { fields, immutable, ...(stall && { stall: stall.message }) };
  const next = plannedSet(stored, stall, facts);
  const obstacle = next ? obstacleOf(next, members) : 'the controller has no valid spec to go by';
  if (!next || obstacle !== undefined) {
    const claims = possibleLosses({ before: live, wanted: next ?? withoutPolicy(wanted) }, facts);
    return { ...base, ...claims, wayAround: steps, rollout: unforeseen(wanted, obstacle ?? '') };
  }

  const snapshot = snapshotOf(next, facts);
  const later = laterSet(stored, stall, facts);
  const { rollout, recovered } = rolloutOf(snapshot, { known: members, later, isQuick }, facts);
  const withHeld = recovered && withHeldClaims(recovered, stopsPods ? members : [], facts);
  const isDeletedLater =
    !!stall && stored.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  const claims = withHeld
    ? forecastClaims(snapshot, withHeld, { before: live, facts, isDeletedLater })
    : possibleLosses({ before: live, wanted }, facts);
  const lacking = podsLackingVolumes({ set: next, pods: snapshot.pods });
  const missing = (live ? missingClaimWarnings(live, read.claims) : []).map((text) =>
    asWarning('missing-claim', text),
  );
  return {
    ...base,
    ...claims,
    warnings: [...claims.warnings, ...missing],
    wayAround: [...steps, ...replacementSteps(next, lacking)],
    rollout,
    ...(recovered && { stoppedPods: stoppedPodsOf(recovered, rollout) }),
    notes: [
      ...(stall
        ? [noteOnStall(stall, { stored, next })]
        : notesOnChange({ live, wanted: stored, fields, facts, keepsPods: !stopsPods })),
      ...claims.notes,
      ...missing,
      ...(rollout.reachesEnd ? notesOnLeaving(snapshot, []) : []),
      ...notesOnBudgets(snapshot),
      ...(isLeaderless(snapshot) ? [asWarning('no-leader', noLeaderMessage(next))] : []),
    ],
  };
}

function stoppedPodsOf({ steps }: RecoveredRollout, { mayRestart }: Rollout): string[] {
  const stops = steps.filter(({ does }) => does === 'restart' || does === 'end');
  return [...new Set([...stops.map(({ pod }) => pod), ...mayRestart])];
}

/** A set that the controller cannot run removes no member. */
const withoutPolicy = ({ spec, ...set }: AnySet): AnySet => ({
  ...set,
  spec: spec && { ...spec, persistentVolumeClaimRetentionPolicy: undefined },
});

/** Adds the terminating PVCs of the pods that are deleted together with their set. */
function withHeldClaims(recovered: RecoveredRollout, pods: readonly Pod[], facts: ClusterFacts) {
  const held = pods
    .flatMap(claimNames)
    .flatMap((name) => findNamed(facts.claims, name) ?? [])
    .filter(isTerminating)
    .map((claim): ClaimDeletion => ({ claim, cause: 'terminating', isNew: false }));
  return { ...recovered, deletions: [...held, ...recovered.deletions] };
}
