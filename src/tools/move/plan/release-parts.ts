// The workloads that belong to the Helm release of a set.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import { helmReleaseOf } from '../../../core/api/meta/helm-release.ts';
import {
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../core/api/ordinal/members.ts';
import {
  annotationOf,
  hasMovedGate,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../core/api/ordinal/move-record.ts';
import { commandOf } from '../../../core/base/pure/command.ts';

export const isOfSameRelease = (one: KubernetesObject, other: KubernetesObject) =>
  helmReleaseOf(one) !== undefined &&
  helmReleaseOf(one) === helmReleaseOf(other) &&
  namespaceOf(one) === namespaceOf(other);

/** False for a set that is scaled to 0, or that a move has left behind. */
export const hasMembers = (set: AnySet) =>
  ordinalsOf(set).length > 0 && annotationOf(set, PLACEHOLDER_FOR_ANNOTATION) === undefined;

/** The other workloads of the set's release, without empty sets and what has moved. */
export const workloadsBeside = (set: AnySet, workloads: readonly KubernetesObject[]) =>
  workloads.filter(
    (other) =>
      uidOf(other) !== uidOf(set) &&
      isOfSameRelease(set, other) &&
      (isSet(other) ? hasMembers(other) : !hasMovedGate(podTemplateOf(other)?.spec)),
  );

/** Such as `deployment/web`. */
export const workloadWordOf = (workload: KubernetesObject) =>
  `${workload.kind.toLowerCase()}/${nameOf(workload)}`;

/** The command that moves the release of the workload. */
export const releaseMoveCommand = (set: KubernetesObject, options: readonly string[]) =>
  commandOf('ordinal', 'move', `release/${helmReleaseOf(set)}`, '-n', namespaceOf(set), ...options);
