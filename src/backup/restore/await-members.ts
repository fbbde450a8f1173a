// Waits until the members of a restored set are ready, and reports why they are not.
import type { Condition, Pod } from '../../api/generated/types.ts';
import { isControlledBy, nameOf, type KubernetesObject } from '../../api/meta/object.ts';
import { ignoring, isNotFound } from '../../api/meta/status-error.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import { untilSeen } from '../../client/until-seen.ts';
import { timeoutOf, type Work } from '../../volume-copy/work.ts';
import { listPods } from '../objects/list-pods.ts';
import { leads, works } from '../create/plan-stop.ts';
import type { SetName } from '../objects/set-name.ts';

interface Awaited {
  readonly set: SetName;
  readonly members: readonly { readonly name: string }[];
  /** Those of them that declare a leader must have one. */
  readonly sets?: readonly AnySet[];
}

/** Throws OrdinalError `ORD_TIMEOUT`. */
export async function awaitMembers(
  { client }: OpenCluster,
  { set, members, sets = [] }: Awaited,
  work: Work,
): Promise<void> {
  let obstacles: string[] = [];
  const look = async () => {
    const pods = await listPods(client, set.namespace);
    obstacles = members.flatMap(({ name }) => {
      const pod = pods.find((one) => nameOf(one) === name);
      return pod && works(pod) ? [] : `${name} ${stateOf(pod)}`;
    });
    for (const one of sets.filter(({ spec }) => spec?.leader && spec.replicas !== 0)) {
      const isLeader = (pod: Pod) => isControlledBy(pod, one) && works(pod) && leads(one, pod);
      if (!pods.some(isLeader)) obstacles.push(`${nameOf(one)} has no leader`);
    }
    const { custom, namespace, name } = set;
    const api = custom && client.resource(custom);
    const owner = await api?.get({ namespace, name }).catch(ignoring(isNotFound));
    const ready = owner && readyConditionOf(owner);
    if (ready && ready.status !== 'True') obstacles.push(`${set.kind} ${name}: ${ready.message}`);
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
