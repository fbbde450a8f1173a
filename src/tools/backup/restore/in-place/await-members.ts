// Finds the pods that a restored application must have, and waits until they work.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Deployment, Pod } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../../core/api/ordinal/members.ts';
import { KindFinder } from '../../../../core/client/kind-finder.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isActive } from '../../../../core/workload/plan/pod-state.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { liveSet } from '../../../members/live-set.ts';
import { isLeaderPod } from '../../create/plan/stopping.ts';
import { claimWorkloads, isPodOf, listWorkloads } from '../../objects/claim-workloads.ts';
import type { SetName } from '../../objects/set-name.ts';
import { operatorObstacles } from '../waiting/await-operators.ts';
import { awaitWorkingPods, type ExpectedPod } from '../waiting/await-working.ts';
import type { RestoredMember } from './restored-members.ts';

/**
 * Waits until the pods of these sets and Deployments work. It assumes that nobody changes the
 * workloads meanwhile.
 */
export async function awaitWorkloads(
  cluster: OpenCluster,
  { subject, workloads }: { subject: SetName; workloads: readonly KubernetesObject[] },
  work: OperationContext,
): Promise<readonly Pod[]> {
  const podsOf = (workload: KubernetesObject, pods: readonly Pod[]) =>
    isSet(workload)
      ? named(memberNames(workload), pods)
      : replicasOf(
          workload,
          pods.filter((pod) => belongsTo(workload, pod)),
        );
  const find = (pods: readonly Pod[]) =>
    Promise.resolve(workloads.flatMap((object) => podsOf(object, pods)));
  return await awaitWorkingPods(cluster, { subject, find }, work);
}

/**
 * True if the pod belongs to the workload. Names are compared, because the selectors of two
 * workloads may overlap.
 */
export function belongsTo(workload: KubernetesObject, pod: Pod): boolean {
  if (isSet(workload)) return memberNames(workload).includes(nameOf(pod));
  return (
    controllerOf(pod)?.name === `${nameOf(workload)}-${pod.metadata.labels?.['pod-template-hash']}`
  );
}

const memberNames = (set: AnySet) =>
  runningOrdinalsOf(set).map((ordinal) => `${nameOf(set)}-${ordinal}`);

/**
 * Waits until the restored application works. Each poll reads the workloads again, because their
 * owner or an autoscaler may change them.
 */
export async function awaitApplication(
  cluster: OpenCluster,
  { subject, members }: { readonly subject: SetName; readonly members: readonly RestoredMember[] },
  work: OperationContext,
): Promise<readonly Pod[]> {
  const { client } = cluster;
  const { workloads = [] } = members[0] ?? {};
  const claims = members.flatMap(({ volumes }) => volumes.map(({ stored }) => nameOf(stored)));
  const kinds = new KindFinder(client);
  const isDeployment = ({ kind }: KubernetesObject) => kind === 'Deployment';
  // A Deployment has kept running if the backup has no data of its PVCs.
  const users = claimWorkloads(claims, { live: workloads, stored: [], pods: [] });
  const isRestored = (workload: KubernetesObject) =>
    isDeployment(workload) && users.some(({ object }) => object === workload);
  const find = async (pods: readonly Pod[]) => {
    const found: ExpectedPod[] = [];
    const live = workloads.some(isDeployment) ? await listWorkloads(client, subject.namespace) : [];
    for (const object of workloads.filter((workload) => isSet(workload) || isRestored(workload))) {
      const present = isSet(object)
        ? await liveSet(client, object)
        : live.find((other) => isDeployment(other) && nameOf(other) === nameOf(object));
      if (present) found.push(...expectedOf(present, { claims, pods }));
      else found.push(`${object.kind} ${nameOf(object)} does not exist`);
      // `awaitWorkingPods` reads an owner that the user has named.
      if (present && !subject.custom)
        found.push(...(await operatorObstacles(client, present, kinds)));
    }
    // An operator creates these pods itself.
    for (const { member, volumes } of members.filter(({ set }) => !set)) {
      const name = nameOf(volumes[0]!.stored);
      if (!controllerOf(member.pod ?? volumes[0]!.stored)?.apiVersion.includes('.')) continue;
      const pod = pods.find(
        (candidate) => claimNames(candidate).includes(name) && !isTerminating(candidate),
      );
      if (member.pod) found.push(pod ?? `PVC ${name} has no pod`);
    }
    return found;
  };
  return await awaitWorkingPods(cluster, { subject, find }, work);
}

function expectedOf(
  workload: KubernetesObject,
  { claims, pods }: { claims: readonly string[]; pods: readonly Pod[] },
): ExpectedPod[] {
  if (isSet(workload)) {
    const names = memberNames(workload);
    const isLeader = (pod: Pod) =>
      isControlledBy(pod, workload) && isUp(pod) && isLeaderPod(workload, pod);
    const lacksLeader = workload.spec?.leader && names.length > 0 && !pods.some(isLeader);
    return [...named(names, pods), ...(lacksLeader ? [`${nameOf(workload)} has no leader`] : [])];
  }
  const [user] = claimWorkloads(claims, { live: [workload], stored: [], pods: [] });
  if (!user) return [`Deployment ${nameOf(workload)} no longer uses the restored PVCs`];
  return replicasOf(
    workload,
    pods.filter((pod) => isPodOf(user, pod)),
  );
}

function replicasOf(workload: KubernetesObject, pods: readonly Pod[]): ExpectedPod[] {
  const own = pods.filter(isActive);
  const replicas = (workload as Deployment).spec?.replicas ?? 1;
  if (own.filter(isUp).length >= replicas) return own.filter(isUp);
  return own.length < replicas ? [...own, `Deployment ${nameOf(workload)} lacks a pod`] : own;
}

const named = (names: readonly string[], pods: readonly Pod[]): ExpectedPod[] =>
  names.map((name) => pods.find((pod) => nameOf(pod) === name) ?? `${name} has no pod`);
