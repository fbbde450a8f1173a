// The pods of workloads, and their reasons in few lines: pods of one template mostly share them.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { HASH_LABEL } from '../../../cluster/controllers/deployment/plan/replica-sets.ts';
import { explainPod } from './explain-pod.ts';
import type { Facts } from './facts.ts';
import { reasonAbout, type Reason } from './reason.ts';

/** A ReplicaSet is named for its Deployment, so nobody has to read all of them. */
export function workloadKeyOf(pod: Pod): string {
  const owner = controllerOf(pod);
  const suffix = `-${pod.metadata.labels?.[HASH_LABEL]}`;
  const isOfDeployment = owner?.kind === 'ReplicaSet' && owner.name.endsWith(suffix);
  return isOfDeployment ? `Deployment/${owner.name.slice(0, -suffix.length)}` : (owner?.uid ?? '');
}

const keyOfWorkload = (workload: KubernetesObject) =>
  workload.kind === 'Deployment' ? `Deployment/${nameOf(workload)}` : uidOf(workload);

/** Of all that tell of their pods themselves. */
export function workloadKeysOf(facts: Facts): ReadonlySet<string> {
  const { sets = [], deployments = [], daemonSets = [], jobs = [] } = facts;
  return new Set([...sets, ...deployments, ...daemonSets, ...jobs].map(keyOfWorkload));
}

/** By the list: all workloads of a namespace are explained from the same. */
const indexes = new WeakMap<readonly Pod[], Map<string, Pod[]>>();

export function podsOf(workload: KubernetesObject, { pods }: Facts): readonly Pod[] {
  let index = indexes.get(pods);
  if (!index) {
    index = new Map();
    indexes.set(pods, index);
    for (const pod of pods) {
      const key = workloadKeyOf(pod);
      const others = index.get(key);
      if (others) others.push(pod);
      else index.set(key, [pod]);
    }
  }
  return index.get(keyOfWorkload(workload)) ?? [];
}

/** Each reason once, with a pod that has it; first those for which somebody has to act. */
export function explainPods(pods: readonly Pod[], facts: Facts): Reason[] {
  const groups = new Map<string, { pod: Pod; reason: Reason; count: number }>();
  for (const pod of pods) {
    for (const reason of explainPod(pod, facts)) {
      // What follows the colon has addresses and times in it.
      const key = `${reason.reason} ${reason.message.split(/[:,]/, 1)[0]}`;
      const known = groups.get(key);
      const isBetter = !known || tellsMore(reason, known.reason);
      groups.set(key, { ...(isBetter ? { pod, reason } : known), count: (known?.count ?? 0) + 1 });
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
