// Which pod uses which PVCs. The PVCs of one pod share a helper pod, so that new volumes end up on
// one node or in one zone. Pure.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import { namedPodTemplatesOf, podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import type {
  PersistentVolumeClaim,
  Pod,
  PodSpec,
  PodTemplateSpec,
} from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import {
  memberClaimParts,
  podNameOf,
  activeOrdinalsOf,
} from '../../../core/api/ordinal/members.ts';
import { isBlock } from '../../../core/api/storage/volume-disk.ts';
import { memberOf, type MemberBlueprint } from '../../../core/volume-copy/plan/member.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';

export interface ClaimUser {
  readonly member: MemberBlueprint;
  readonly claims: readonly PersistentVolumeClaim[];
  /** Absent: the PVCs belong to no member of a set. */
  readonly set?: AnySet;
  /** True for a member that is neither offline nor scaled away, also in a stopped set. */
  readonly isActive: boolean;
}

/** `claims` and `pods` are those of one namespace. Every PVC is in exactly one entry. */
export function claimUsers(
  claims: readonly PersistentVolumeClaim[],
  { objects, pods }: { objects: readonly KubernetesObject[]; pods: readonly Pod[] },
): ClaimUser[] {
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(claims[0] ?? {}));
  const rest = new Set(claims);
  const take = (isWanted: (claim: PersistentVolumeClaim) => boolean) => {
    const taken = [...rest].filter(isWanted);
    for (const claim of taken) rest.delete(claim);
    return taken;
  };
  const users: ClaimUser[] = [];
  for (const set of near.filter(isSet)) {
    const active = activeOrdinalsOf(set);
    const ordinalOf = (claim: PersistentVolumeClaim) =>
      Number(memberClaimParts(nameOf(claim), set)?.ordinal ?? -1);
    const ordinals = new Set([...active.slice(0, 1), ...[...rest].map(ordinalOf)]);
    for (const ordinal of [...ordinals]
      .filter((candidate) => candidate >= 0)
      .toSorted((a, b) => a - b)) {
      const pod = pods.find((candidate) => isPodOf(set, candidate, ordinal));
      const member = memberOf(set, ordinal, pod);
      const named = namedClaims(member.template);
      const own = take((claim) => ordinalOf(claim) === ordinal || named.has(nameOf(claim)));
      users.push({ member, claims: own, set, isActive: active.includes(ordinal) });
    }
  }
  for (const [name, template] of near.flatMap(namedPodTemplatesOf)) {
    const own = take((claim) => namedClaims(template).has(nameOf(claim)));
    const [pod] = podsUsing(own, pods);
    users.push({ member: { name, template, pod }, claims: own, isActive: false });
  }
  for (const claim of rest) {
    const [pod] = podsUsing([claim], pods);
    const member = { name: `PVC ${nameOf(claim)}`, template: { spec: pod?.spec }, pod };
    users.push({ member, claims: [claim], isActive: false });
  }
  return users.filter((user) => user.claims.length > 0);
}

const isPodOf = (set: AnySet, pod: Pod, ordinal: number) =>
  nameOf(pod) === podNameOf(set, ordinal) && controllerOf(pod)?.name === nameOf(set);

export const namedClaims = ({ spec }: PodTemplateSpec) =>
  podReferences({ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec }).claims;

/** The pods on a node that have one of the PVCs. */
export function podsUsing(claims: readonly PersistentVolumeClaim[], pods: readonly Pod[]): Pod[] {
  const uses = (pod: Pod) => claims.some((claim) => podReferences(pod).claims.has(nameOf(claim)));
  return pods.filter((pod) => pod.spec?.nodeName && !isTerminal(pod) && uses(pod));
}

/** Describes the PVCs in the form that `mountAll` takes. */
export const mountRequestsOf = (claims: readonly PersistentVolumeClaim[]) =>
  claims.map((claim) => ({ claim: nameOf(claim), isRaw: isBlock(claim) }));

export function byNamespace(claims: readonly PersistentVolumeClaim[]): PersistentVolumeClaim[][] {
  const namespaces = new Set(claims.map(namespaceOf));
  return [...namespaces].map((namespace) =>
    claims.filter((claim) => namespaceOf(claim) === namespace),
  );
}

export function isClaimOfActiveMember(claim: PersistentVolumeClaim, set: AnySet): boolean {
  const parts = memberClaimParts(nameOf(claim), set);
  if (!parts || namespaceOf(claim) !== namespaceOf(set)) return false;
  return activeOrdinalsOf(set).includes(Number(parts.ordinal));
}

/** Changes the pod spec of a pod or of a workload's template. Other objects stay as they are. */
export function withPodSpec<T extends KubernetesObject>(
  object: T,
  change: (spec: PodSpec) => PodSpec,
): T {
  if (!podTemplateOf(object)?.spec) return object;
  const changed = structuredClone(object);
  const template = podTemplateOf(changed) as { spec: PodSpec };
  template.spec = change(template.spec);
  return changed;
}
