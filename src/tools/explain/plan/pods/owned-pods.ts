// Finds a workload's pods and merges their reasons, which pods of one template usually share.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, uidOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { indexedBy } from '../../../../core/base/pure/memoize.ts';
import type { ClusterFacts } from '../facts.ts';
import { reasonAbout, type Reason } from '../reason.ts';
import { explainPod } from './explain-pod.ts';
import { owningWorkloadKeyOf } from './owning-workload.ts';

const keyOfWorkload = (workload: KubernetesObject) =>
  workload.kind === 'Deployment' ? `Deployment/${nameOf(workload)}` : uidOf(workload);

/** The keys of all workloads whose explanations cover their own pods. */
export function workloadKeysOf(facts: ClusterFacts): ReadonlySet<string> {
  const { sets = [], deployments = [], daemonSets = [], jobs = [] } = facts;
  return new Set([...sets, ...deployments, ...daemonSets, ...jobs].map(keyOfWorkload));
}

const ownedBy = indexedBy(owningWorkloadKeyOf);

export const podsOf = (workload: KubernetesObject, { pods }: ClusterFacts): readonly Pod[] =>
  ownedBy(pods, keyOfWorkload(workload));

/** Returns each reason once with an example pod. Reasons that need the user's action come first. */
export function explainPods(pods: readonly Pod[], facts: ClusterFacts): Reason[] {
  const groups = new Map<string, { pod: Pod; reason: Reason; count: number }>();
  for (const pod of pods) {
    for (const wait of explainPod(pod, facts)) {
      // The text after the colon varies with addresses and times.
      const key = `${wait.reason} ${wait.message.split(/[:,]/, 1)[0]}`;
      const known = groups.get(key);
      const isBetter = !known || tellsMore(wait, known.reason);
      groups.set(key, {
        ...(isBetter ? { pod, reason: wait } : known),
        count: (known?.count ?? 0) + 1,
      });
    }
  }
  return [...groups.values()]
    .map(({ pod, reason, count }) => {
      const more = count > 1 ? ` and ${count - 1} more` : '';
      return reasonAbout(pod, `pod ${nameOf(pod)}${more}`, reason);
    })
    .toSorted((left, right) => Number(left.byItself) - Number(right.byItself));
}

const tellsMore = (one: Reason, other: Reason) =>
  (one.lastLines !== undefined && other.lastLines === undefined) ||
  (other.byItself && !one.byItself);
