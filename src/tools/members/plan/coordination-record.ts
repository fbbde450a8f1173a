// Some applications, such as Patroni, record their leader and its position in the annotations of
// empty ConfigMaps.
import type { ConfigMap } from '../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { HELM_RELEASE_NAME } from '../../../core/api/meta/helm-release.ts';
import { matches, selectorFromObject } from '../../../core/api/meta/labels.ts';
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

const OF_MANIFESTS = ['kubectl.kubernetes.io/last-applied-configuration', HELM_RELEASE_NAME];

/**
 * A coordination record has a set's labels, annotations and no data, and no manifest or owner
 * manages it.
 */
export function isCoordinationRecord(object: KubernetesObject, sets: readonly AnySet[]): boolean {
  const { metadata, data = {}, binaryData = {} } = object as ConfigMap;
  const { labels, annotations = {}, ownerReferences = [] } = metadata;
  const isOfSet = (set: AnySet) =>
    namespaceOf(set) === namespaceOf(object) &&
    matches(selectorFromObject(set.spec?.selector), labels);
  return (
    groupKindOf(object) === '/ConfigMap' &&
    Object.keys({ ...data, ...binaryData }).length === 0 &&
    Object.keys(annotations).length > 0 &&
    ownerReferences.length === 0 &&
    !OF_MANIFESTS.some((key) => key in annotations) &&
    sets.some(isOfSet)
  );
}
