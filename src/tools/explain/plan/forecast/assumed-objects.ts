// Fills in the PVCs and the revisions that a set must have, for a user who may not read them.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { buildClaims } from '../../../../statefulset/controller/plan/claims.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { buildRevision } from '../../../../statefulset/controller/plan/revisions.ts';
import type { ClusterFacts } from '../facts.ts';

export function withAssumedObjects(set: AnySet, facts: ClusterFacts): ClusterFacts {
  const pods = memberPodsOf(set, facts.pods);
  return {
    ...facts,
    claims: facts.claims ?? assumedClaims(set, pods),
    revisions: facts.revisions ?? assumedRevisions(set, pods),
  };
}

const assumedClaims = (set: AnySet, pods: readonly Pod[]) =>
  pods
    .flatMap((pod) => buildClaims(set, ordinalOf(pod)))
    .map((claim) => ({ ...claim, status: { phase: 'Bound' } }));

/** The update revision has the set's template, and the others have one that differs from it. */
function assumedRevisions(set: AnySet, pods: readonly Pod[]): ControllerRevision[] {
  const { spec, status } = set;
  const { currentRevision, updateRevision } = status ?? {};
  const names = new Set([...pods.map(revisionOf), currentRevision, updateRevision]);
  return [...names].flatMap((name) => {
    if (!name || !spec) return [];
    const isUpdate = name === updateRevision;
    const metadata = { ...spec.template.metadata, annotations: { revision: name } };
    const template = isUpdate ? spec.template : { ...spec.template, metadata };
    const numbers = { revision: isUpdate ? 2 : 1, collisionCount: 0 };
    const built = buildRevision({ ...set, spec: { ...spec, template } }, numbers);
    return { ...built, metadata: { ...built.metadata, name } };
  });
}
