// The set that the planner gets in place of a stored one, once nothing holds it back.
import type { Stall } from '../../../../core/api/ordinal/accepted-spec.ts';
import { isStopped, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { plannedSet } from '../../../../statefulset/controller/plan/observed-set.ts';
import type { ClusterFacts } from '../facts.ts';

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
