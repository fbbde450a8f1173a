// Finds the objects that a change newly protects from deletion. Later commits rely on that
// protection.
import type { KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { fluxFate } from '../../../../owners/plan/deployers.ts';
import { applicationOf } from '../../application.ts';
import { identityOf, kindAndNameOf, listText } from '../../object-names.ts';
import type { RenderedApplication } from '../rendered-application.ts';
import { applyingToolOf, fateOnUninstall } from '../tools.ts';
import { objectsWithData } from './setting-check.ts';

/**
 * Returns the new manifests of the objects that the change protects from deletion, in an
 * application that Flux deploys.
 */
export function newlyProtectedObjects(
  old: RenderedApplication,
  next: RenderedApplication,
): KubernetesObject[] {
  const before = applicationOf(old.objects);
  const after = applicationOf(next.objects);
  const isKept = (object: KubernetesObject) =>
    (applyingToolOf(next) === 'helm' ? fateOnUninstall(object) : fluxFate(object, next.declaration))
      .is === 'kept';
  const namespaces = old.objects.filter(({ kind }) => kind === 'Namespace');
  return [...objectsWithData(old), ...namespaces].flatMap((object) => {
    const identity = identityOf(object);
    const successor = after.objects.get(identity);
    const workload = before.workloads.get(identity);
    if (!successor || (workload && !workload.deletesClaims)) return [];
    if (workload && !after.workloads.get(identity)?.deletesClaims) return successor;
    return !isKept(object) && isKept(successor) ? successor : [];
  });
}

export const unprotectedText = (objects: readonly KubernetesObject[]) =>
  `The setting that keeps the data of ${listText(objects.map(kindAndNameOf))} does not reach the cluster, so a later removal would still delete it.`;
