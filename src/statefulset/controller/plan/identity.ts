// Names, ordinals and labels: what makes pod `web-2` the third member of `web` (section 1 of the
// rules).
import type { OwnerReference, Pod } from '../../../core/api/generated/types.ts';
import { controllerReference, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  isMemberOf,
  ordinalOf,
  POD_INDEX_LABEL,
  POD_NAME_LABEL,
} from '../../../core/api/ordinal/pod-identity.ts';

/** OS-204: identifies the override that the pod was built with. */
export { OVERRIDE_ANNOTATION } from '../../../core/api/ordinal/overrides.ts';
/**
 * OS-316: the annotation with the target revision of a pod that is being resized in place. Until
 * the resize is done, the pod counts as having neither the old nor the new revision, so reverting
 * the template also reverts the pod.
 */
export const RESIZING_ANNOTATION = 'apps.ordinal.dev/resizing';

/** The set as controller of its pods, revisions and claims (SS-109). */
export function ownerReferenceToSet(set: AnySet): OwnerReference {
  return controllerReference(set);
}

/**
 * An OrdinalSet keeps the objects that it controls. Its selector is mutable and applies only to
 * orphans (OS-103).
 */
export function keepsControlledObjects({ kind }: AnySet): boolean {
  return kind === 'OrdinalSet';
}

/** True if the pod has the name of `ordinal` (SS-101): `web-2`, not `web-02`. */
export function hasCanonicalName(set: AnySet, pod: Pod, ordinal: number): boolean {
  const name = nameOf(pod);
  const start = nameOf(set).length + 1;
  const hasZeros = name[start] === '0' && name.length > start + 1;
  return ordinalOf(pod) === ordinal && isMemberOf(set, pod) && !hasZeros;
}

/**
 * SS-117: true if the pod's identity matches its ordinal. The pod-index label, hostname and
 * subdomain are not compared.
 */
export function identityMatches(set: AnySet, pod: Pod): boolean {
  const ordinal = ordinalOf(pod);
  return (
    ordinal >= 0 &&
    hasCanonicalName(set, pod, ordinal) &&
    namespaceOf(pod) === namespaceOf(set) &&
    pod.metadata.labels?.[POD_NAME_LABEL] === nameOf(pod)
  );
}

/** SS-103, SS-104: the labels that identify a pod by its name and by its ordinal. */
export function identityLabels(podName: string, ordinal: number): Record<string, string> {
  return { [POD_NAME_LABEL]: podName, [POD_INDEX_LABEL]: String(ordinal) };
}

/** Gives a mutable pod the identity of its ordinal (SS-118). */
export function setIdentity(set: AnySet, pod: Pod, ordinal = ordinalOf(pod)): void {
  const name = podNameOf(set, ordinal);
  pod.metadata.name = name;
  const namespace = namespaceOf(set);
  if (namespace !== '') pod.metadata.namespace = namespace;
  pod.metadata.labels = { ...pod.metadata.labels, ...identityLabels(name, ordinal) };
}
