// The set that the planner gets in place of a stored one, now and once nothing holds it back.
import { DEFAULT_VERSION } from '../../../../core/api/emulated-version.ts';
import { isControlledBy } from '../../../../core/api/meta/object.ts';
import type { Stall } from '../../../../core/api/ordinal/accepted-spec.ts';
import { isStopped, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { sortRevisions } from '../../../../core/workload/plan/revision-data.ts';
import { lastAcceptedSpec } from '../../../../statefulset/controller/plan/acceptance/last-accepted.ts';
import { stalledSet } from '../../../../statefulset/controller/plan/acceptance/stalled-set.ts';
import { withDefaults } from '../../../../core/api/ordinal/ordinalset-defaults.ts';
import { validationErrorsOf as faultsOf } from '../../../../core/api/ordinal/ordinalset-validation.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { membersOf } from './engine-view.ts';

const read = withDefaults({ featureGates: new Map(), emulatedVersion: DEFAULT_VERSION });

/** OS-109. Undefined for a stalled set that has no earlier spec with which it could run. */
export function plannedSet(
  set: AnySet,
  stall: Stall | undefined,
  facts: ClusterFacts,
): AnySet | undefined {
  if (!stall) return set;
  const accepted = lastAcceptedSpec(set, {
    revisions: sortRevisions((facts.revisions ?? []).filter((one) => isControlledBy(one, set))),
    pods: membersOf(set, facts.pods),
    claim: (name) => findNamed(facts.claims, name),
    read,
    faultsOf,
  });
  return accepted && stalledSet(set, accepted, { stall, faultsOf });
}

/**
 * The set once it is started, and once a stall has ended whose cause is outside the spec. Undefined
 * if the set waits for neither.
 */
export function laterSet(
  set: AnySet,
  stall: Stall | undefined,
  facts: ClusterFacts,
): AnySet | undefined {
  const lasting = stall?.reason === 'InvalidSpec' ? stall : undefined;
  if (!isStopped(set) && stall === lasting) return undefined;
  const spec = set.spec && { ...set.spec, stopped: false };
  const later = plannedSet({ ...set, spec }, lasting, facts);
  // The planner caches by generation.
  const generation = (set.metadata.generation ?? 0) + 1;
  return later && { ...later, metadata: { ...later.metadata, generation } };
}
