// Which objects the controller's caches receive, and what they keep of them. On a shared cluster,
// most pods belong to other teams, and must not decide how much memory the controller needs.
import { controllerOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { POD_NAME_LABEL } from '../../core/api/ordinal/pod-identity.ts';
import type { InformerSelection } from '../../core/client/informer.ts';

/**
 * - `shared`: everything, in informers that other controllers of the process use too.
 * - `trimmed`: every object, without its `managedFields`.
 * - `ordinalsets`: as `trimmed`, but only the pods and revisions that have the labels of a set's.
 *   unlabelled-dependents.ts finds those that have lost them.
 */
export type CacheScope = 'shared' | 'trimmed' | 'ordinalsets';

/** SS-516: the revisions of sets have this label, and those of DaemonSets have another. */
export const REVISION_HASH_LABEL = 'controller.kubernetes.io/hash';

type Selections = Readonly<Record<'pods' | 'revisions' | 'others', InformerSelection>>;

const TRIMMED = { trim: withoutManagedFields };

export const INFORMER_SELECTIONS_BY_SCOPE: Readonly<Record<CacheScope, Selections>> = {
  shared: { pods: {}, revisions: {}, others: {} },
  trimmed: { pods: TRIMMED, revisions: TRIMMED, others: TRIMMED },
  ordinalsets: {
    pods: { labelSelector: POD_NAME_LABEL, trim: onlyNameIfForeign },
    revisions: { labelSelector: REVISION_HASH_LABEL, trim: onlyNameIfForeign },
    others: TRIMMED,
  },
};

/** An update without `managedFields` leaves the stored ones as they are. */
function withoutManagedFields<T extends KubernetesObject>(object: T): T {
  const { managedFields, ...metadata } = object.metadata;
  return managedFields ? { ...object, metadata } : object;
}

/** A StatefulSet's pod or revision is needed only once it is orphaned, which delivers it again. */
function onlyNameIfForeign<T extends KubernetesObject>(object: T): T {
  const owner = controllerOf(object);
  if (!owner || owner.kind === 'OrdinalSet') return withoutManagedFields(object);
  const { name, namespace, uid, resourceVersion } = object.metadata;
  return { metadata: { name, namespace, uid, resourceVersion, ownerReferences: [owner] } } as T;
}
