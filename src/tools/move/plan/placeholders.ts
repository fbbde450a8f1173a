// Keeps members from starting in the cluster that they have left, also if somebody applies the old
// manifest there while no command is running. It needs only a namespace administrator's
// permissions.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import { MOVED_GATE, hasMovedGate } from '../../../core/api/ordinal/move-record.ts';
import { memberOf } from '../../../core/volume-copy/plan/member.ts';

const PLACEHOLDER = 'ordinal.dev/placeholder';

export const isPlaceholder = ({ metadata }: Pod) => metadata.labels?.[PLACEHOLDER] !== undefined;

/**
 * A pod that never runs and takes the name of a member, so that the set cannot create that member.
 * It has the member's images, resources and security context, which the namespace has admitted.
 */
export function placeholderPodFor(set: AnySet, ordinal: number): Pod {
  const {
    containers = [],
    securityContext,
    priorityClassName,
  } = memberOf(set, ordinal).template.spec ?? {};
  const owner = { apiVersion: set.apiVersion, kind: set.kind, name: nameOf(set), uid: uidOf(set) };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace: namespaceOf(set),
      name: podNameOf(set, ordinal),
      labels: { [PLACEHOLDER]: 'true' },
      ownerReferences: [owner],
    },
    spec: {
      schedulingGates: [{ name: MOVED_GATE }],
      automountServiceAccountToken: false,
      ...(securityContext && { securityContext }),
      ...(priorityClassName && { priorityClassName }),
      containers: containers.map((container) => ({
        name: container.name,
        ...(container.image && { image: container.image }),
        ...(container.resources && { resources: container.resources }),
        ...(container.securityContext && { securityContext: container.securityContext }),
      })),
    },
  };
}

/**
 * A merge patch of the spec that adds or removes the scheduling gate of a set without members. No
 * manifest mentions the gate, so applying one leaves it in place.
 */
export function schedulingGatePatch(set: AnySet, isGated: boolean): object {
  const { spec } = set.spec?.template ?? {};
  if (hasMovedGate(spec) === isGated) return {};
  const others = (spec?.schedulingGates ?? []).filter(({ name }) => name !== MOVED_GATE);
  const gates = isGated ? [...others, { name: MOVED_GATE }] : others;
  return { template: { spec: { schedulingGates: gates.length > 0 ? gates : null } } };
}
