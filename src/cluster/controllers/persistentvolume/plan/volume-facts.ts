// Annotations and predicates that binding, provisioning and reclaiming share.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  LOCAL_PROVISIONER,
  LOCAL_PROVISIONER_ALIASES,
} from '../../../../core/api/storage/volume-disk.ts';

export const BIND_COMPLETED = 'pv.kubernetes.io/bind-completed';
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
export const BETA_STORAGE_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner';

export function isLocalProvisioner(provisioner: string): boolean {
  return provisioner === LOCAL_PROVISIONER || LOCAL_PROVISIONER_ALIASES.includes(provisioner);
}

export function annotationOf(object: KubernetesObject, name: string): string {
  return object.metadata.annotations?.[name] ?? '';
}

/** The object with the annotation set. */
export function annotated<T extends KubernetesObject>(
  object: T,
  annotations: Readonly<Record<string, string>>,
): T {
  const merged = { ...object.metadata.annotations, ...annotations };
  return { ...object, metadata: { ...object.metadata, annotations: merged } };
}

/** The object without the annotation. */
export function withoutAnnotation<T extends KubernetesObject>(object: T, name: string): T {
  const { [name]: _, ...annotations } = object.metadata.annotations ?? {};
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** True once the binding of the claim was finished (SS-861). */
export function isBindCompleted(claim: PersistentVolumeClaim): boolean {
  return claim.metadata.annotations?.[BIND_COMPLETED] !== undefined;
}
