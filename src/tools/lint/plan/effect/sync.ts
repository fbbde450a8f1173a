// What kubectl, Argo CD and Flux's kustomize-controller have in common: they apply objects one by
// one, and prune the objects that are no longer in the manifests. They differ in the annotations
// and labels that they honour.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { ClusterModel } from './cluster-model.ts';

/** How a tool updates an object that exists. */
export type UpdateMethod =
  | { readonly is: 'apply' | 'skip' }
  /**
   * `force` deletes and recreates the object if the update is rejected. `replace` always does so.
   */
  | { readonly is: 'force' | 'replace'; readonly by: string; readonly setting: string };

export const APPLY: UpdateMethod = { is: 'apply' };
export const SKIP: UpdateMethod = { is: 'skip' };

export type UpdateMethodOf = (wanted: KubernetesObject, stored: KubernetesObject) => UpdateMethod;

/** `original` is the manifest that was applied before. */
export function syncObject(
  cluster: ClusterModel,
  { wanted, original }: { wanted: KubernetesObject; original: KubernetesObject | undefined },
  methodOf: UpdateMethodOf,
): void {
  const stored = cluster.find(wanted);
  const method = stored ? methodOf(wanted, stored) : APPLY;
  if (method.is === 'skip') return;
  if (method.is === 'force' || method.is === 'replace') {
    const { by, setting } = method;
    const rejection = method.is === 'force' ? cluster.rejectionOf(wanted, original) : undefined;
    if (rejection || method.is === 'replace') {
      cluster.delete(wanted, { is: 'forced', by, setting, rejection });
    }
  }
  cluster.apply(wanted, original);
}
