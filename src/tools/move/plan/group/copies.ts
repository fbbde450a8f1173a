// Divides the PVCs of a group among helper pods. The PVCs of one pod share a helper, so that their
// new volumes end up on one node or in one zone.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { MemberBlueprint } from '../../../../core/volume-copy/plan/member.ts';
import { workloadWordOf } from '../release-parts.ts';
import type { GroupView, Workload } from '../view.ts';
import { claimsOfPodsOf, isCronJob, podsOfWorkload, scaleOf, withGate } from './workloads.ts';

export interface GroupCopy {
  /** Undefined for a PVC that no workload mounts. */
  readonly workload: Workload | undefined;
  readonly member: MemberBlueprint;
  /** Empty if the workload has no PVC, or if another entry has them. */
  readonly claims: readonly PersistentVolumeClaim[];
}

export const isForManyNodes = ({ spec }: PersistentVolumeClaim) =>
  spec?.accessModes?.some((mode) => mode.endsWith('Many')) === true;

/** The pods that an affinity names do not run yet when the helper is scheduled in their place. */
export function blueprintOf(workload: Workload): MemberBlueprint {
  const { metadata, spec } = podTemplateOf(withGate(workload, false)) ?? {};
  const { podAffinity: _later, ...affinity } = spec?.affinity ?? {};
  const placed = spec && { ...spec, ...(spec.affinity && { affinity }) };
  return { name: workloadWordOf(workload), template: { metadata, spec: placed } };
}

/** The pods that a workload runs all the time. */
export const replicasOf = (workload: Workload): MemberBlueprint[] =>
  Array.from({ length: scaleOf(workload).replicas ?? 0 }, () => blueprintOf(workload));

/** Each workload has an entry, and each of the `claims` is in exactly one. */
export function groupCopiesOf(
  group: GroupView,
  claims: readonly PersistentVolumeClaim[],
): GroupCopy[] {
  const podOf = (workload: Workload) =>
    podsOfWorkload(group, workload).find((pod) => pod.spec?.nodeName);
  const rankOf = (workload: Workload) => Number(isCronJob(workload)) * 2 + Number(!podOf(workload));
  const copies: (GroupCopy & { claims: PersistentVolumeClaim[] })[] = [];
  const holderOf = (claim: PersistentVolumeClaim) =>
    copies.find((one) => one.claims.includes(claim));
  for (const workload of group.workloads.toSorted((one, other) => rankOf(one) - rankOf(other))) {
    const mounted = claims.filter((claim) => claimsOfPodsOf(workload).includes(nameOf(claim)));
    const own = {
      workload,
      member: { ...blueprintOf(workload), pod: podOf(workload) },
      claims: [],
    };
    // Workloads that share a PVC for one node run on the same node, with all their PVCs.
    const tied = new Set(mounted.filter((claim) => !isForManyNodes(claim)).map(holderOf));
    const [first = own, ...others] = copies.filter((one) => tied.has(one));
    copies.push(own);
    const free = mounted.filter((claim) => !holderOf(claim));
    (first.claims as PersistentVolumeClaim[]).push(
      ...free,
      ...others.flatMap((one) => one.claims.splice(0)),
    );
  }
  const unused = claims.filter((claim) => !holderOf(claim));
  // Such a helper runs as the application does, in case the namespace forbids root.
  const { securityContext } = copies[0]?.member.template.spec ?? {};
  const template = { spec: { containers: [], ...(securityContext && { securityContext }) } };
  const alone = (claim: PersistentVolumeClaim) => ({
    workload: undefined,
    member: { name: `pvc/${nameOf(claim)}`, template },
    claims: [claim],
  });
  return [...copies, ...unused.map(alone)];
}
