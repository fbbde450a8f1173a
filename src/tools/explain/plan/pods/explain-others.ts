// Failing pods that no workload explains: those without an owner, and those of third-party kinds.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, uidOf } from '../../../../core/api/meta/object.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { explainLonePod } from '../explain-object.ts';
import type { ClusterFacts } from '../facts.ts';
import type { DerivedExplanation } from '../reason.ts';
import { workloadKeysOf } from './owned-pods.ts';
import { owningWorkloadKeyOf } from './owning-workload.ts';

/** Explains one pod per owner, because the others usually have the same reason. */
export function explainOtherPods(facts: ClusterFacts): DerivedExplanation[] {
  const known = workloadKeysOf(facts);
  const groups = new Map<string, Pod[]>();
  for (const pod of facts.pods.filter((candidate) => !known.has(owningWorkloadKeyOf(candidate)))) {
    const owner = controllerOf(pod)?.uid ?? uidOf(pod);
    groups.set(owner, [...(groups.get(owner) ?? []), pod]);
  }
  return [...groups.values()].flatMap((group) => {
    // A Job's failed pods need no explanation once another of its pods has succeeded.
    const isDone = group.some(({ status }) => status?.phase === 'Succeeded');
    const living = group.filter((pod) => !isTerminal(pod));
    const candidates = living.length > 0 ? living : isDone ? [] : group;
    const told = candidates
      .map((pod) => explainLonePod(pod, facts))
      .filter(({ waits }) => waits.some(({ byItself }) => !byItself));
    const [first] = told;
    if (!first) return [];
    const [owner] = group.map(controllerOf);
    const others = told.length - 1;
    const more =
      others > 0 ? `, like ${others} more of ${owner?.kind.toLowerCase()}/${owner?.name}` : '';
    return [{ ...first, summary: `${first.summary}${more}` }];
  });
}
