// Identifies the workload that a pod belongs to.
import { HASH_LABEL } from '../../../../cluster/controllers/deployment/plan/replica-sets.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf } from '../../../../core/api/meta/object.ts';

/** Derives the Deployment from the ReplicaSet's name, so that ReplicaSets need not be read. */
export function owningWorkloadKeyOf(pod: Pod): string {
  const owner = controllerOf(pod);
  const suffix = `-${pod.metadata.labels?.[HASH_LABEL]}`;
  const isOfDeployment = owner?.kind === 'ReplicaSet' && owner.name.endsWith(suffix);
  return isOfDeployment ? `Deployment/${owner.name.slice(0, -suffix.length)}` : (owner?.uid ?? '');
}
