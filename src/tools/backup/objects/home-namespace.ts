// The namespace with which an object is stored, excluded and restored.
import { isVolume, groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { namespaceOf, nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';

/** A Namespace belongs to itself, and a PersistentVolume to the namespace of its PVC. */
export function homeNamespaceOf(object: KubernetesObject): string {
  if (groupKindOf(object) === '/Namespace') return nameOf(object);
  return isVolume(object) ? (object.spec?.claimRef?.namespace ?? '') : namespaceOf(object);
}
