// Waits until the pods of a restored application are ready, and reports why they are not.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { Condition, Deployment, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  isControlledBy,
  isTerminating,
  nameOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { untilSeen } from '../../../core/client/until-seen.ts';
import { timeoutOf, type Work } from '../../../core/volume-copy/work.ts';
import { listPods } from '../objects/list-pods.ts';
import { leads, works } from '../create/plan-stop.ts';
import { activeOrdinalsOf } from '../objects/claim-users.ts';
import type { SetName } from '../objects/set-name.ts';
import { isSet } from '../objects/set-objects.ts';
import { claimWorkloads, isPodOf, listWorkloads } from './blockers/claim-workloads.ts';
import { liveSet, type RestoredMember } from './in-place/restored-members.ts';

/** Throws OrdinalError `ORD_TIMEOUT`. */
export async function awaitMembers(
  cluster: OpenCluster,
  {
    set,
    members,
  }: { readonly set: SetName; readonly members: readonly { readonly name: string }[] },
  work: Work,
): Promise<void> {
  const obstacles = (pods: readonly Pod[]) =>
    Promise.resolve(
      unready(
        members.map(({ name }) => name),
        pods,
      ),
    );
  await awaitReady(cluster, { subject: set, obstacles }, work);
}

/** The workloads are read again each time, because their owner or an autoscaler may change them. */
export async function awaitApplication(
  cluster: OpenCluster,
  { subject, members }: { readonly subject: SetName; readonly members: readonly RestoredMember[] },
  work: Work,
): Promise<void> {
  const { client } = cluster;
  const { workloads = [] } = members[0] ?? {};
  const claims = members.flatMap(({ volumes }) => volumes.map(({ stored }) => nameOf(stored)));
  const obstacles = async (pods: readonly Pod[]) => {
    const found: string[] = [];
    const isDeployment = ({ kind }: KubernetesObject) => kind === 'Deployment';
    const live = workloads.some(isDeployment) ? await listWorkloads(client, subject.namespace) : [];
    for (const one of workloads.filter((workload) => isSet(workload) || isDeployment(workload))) {
      const present = isSet(one)
        ? await liveSet(client, one)
        : live.find((other) => isDeployment(other) && nameOf(other) === nameOf(one));
      if (present) found.push(...obstaclesOf(present, { claims, pods }));
      else found.push(`${one.kind} ${nameOf(one)} does not exist`);
    }
    // An operator creates these pods itself.
    for (const { member, volumes, set } of members) {
      const name = nameOf(volumes[0]!.stored);
      if (set || !controllerOf(member.pod ?? volumes[0]!.stored)?.apiVersion.includes('.'))
        continue;
      const pod = pods.find((one) => claimNames(one).includes(name) && !isTerminating(one));
      if (member.pod && (!pod || !works(pod))) found.push(`PVC ${name} ${stateOf(pod)}`);
    }
    return found;
  };
  await awaitReady(cluster, { subject, obstacles }, work);
}

function obstaclesOf(
  workload: KubernetesObject,
  { claims, pods }: { claims: readonly string[]; pods: readonly Pod[] },
): string[] {
  if (isSet(workload)) {
    const names = activeOrdinalsOf(workload).map((ordinal) => `${nameOf(workload)}-${ordinal}`);
    const isLeader = (pod: Pod) =>
      isControlledBy(pod, workload) && works(pod) && leads(workload, pod);
    const lacksLeader = workload.spec?.leader && names.length > 0 && !pods.some(isLeader);
    return [...unready(names, pods), ...(lacksLeader ? [`${nameOf(workload)} has no leader`] : [])];
  }
  const [user] = claimWorkloads(claims, { live: [workload], stored: [], pods: [] });
  if (!user) return [`Deployment ${nameOf(workload)} no longer uses the restored PVCs`];
  const own = pods.filter((pod) => isPodOf(user, pod) && !isTerminating(pod));
  if (own.filter(works).length >= ((workload as Deployment).spec?.replicas ?? 1)) return [];
  const pod = own.find((one) => !works(one));
  return [`${pod ? nameOf(pod) : `Deployment ${nameOf(workload)}`} ${stateOf(pod)}`];
}

function unready(names: readonly string[], pods: readonly Pod[]): string[] {
  return names.flatMap((name) => {
    const pod = pods.find((one) => nameOf(one) === name);
    return pod && works(pod) ? [] : `${name} ${stateOf(pod)}`;
  });
}

async function awaitReady(
  { client }: OpenCluster,
  awaited: { subject: SetName; obstacles: (pods: readonly Pod[]) => Promise<string[]> },
  work: Work,
): Promise<void> {
  const { kind, custom, namespace, name } = awaited.subject;
  let obstacles: string[] = [];
  const look = async () => {
    obstacles = await awaited.obstacles(await listPods(client, namespace));
    const api = custom && client.resource(custom);
    const owner = await api?.get({ namespace, name }).catch(ignoring(isNotFound));
    const ready = owner && readyConditionOf(owner);
    if (ready && ready.status !== 'True') obstacles.push(`${kind} ${name}: ${ready.message}`);
    return obstacles.length === 0 || undefined;
  };
  await untilSeen(look, {
    what: 'the restored members are ready',
    reason: () => obstacles.join('; '),
    timeoutMs: timeoutOf(work),
    signal: work.signal,
  });
}

function readyConditionOf(object: KubernetesObject): Condition | undefined {
  const { status } = object as { status?: { conditions?: Condition[] } };
  return status?.conditions?.find(({ type }) => type === 'Ready');
}

/** The pod of a trial is deleted, so this may be all that the user learns about it. */
function stateOf(pod: Pod | undefined): string {
  if (!pod) return 'has no pod';
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  for (const { name, state, lastState, ready } of [
    ...initContainerStatuses,
    ...containerStatuses,
  ]) {
    const ended = state?.terminated ?? lastState?.terminated;
    if (ready || ended?.exitCode === 0) continue;
    if (ended)
      return `has a container ${name} that exited with ${ended.exitCode} ${ended.message ?? ''}`.trim();
    if (state?.waiting?.message) return `cannot start ${name}: ${state.waiting.message}`;
  }
  const cause = conditions.find(({ status, message }) => status === 'False' && message)?.message;
  return cause ? `is not ready: ${cause}` : 'is not ready';
}
