// Finds out whether a running pod could start again, before a backup or a restore stops it.
import { matchesPodAffinityToNode } from '../../../core/api/core/node/node-affinity.ts';
import {
  requiredObjects,
  type RequiredObject,
} from '../../../core/api/core/pod/required-objects.ts';
import type { ConfigMap, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import { configMaps, nodes, secrets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { volumeOfClaim } from '../../../core/volume-guard/guard.ts';
import {
  canReach,
  nextPodSpec,
  nodeObstacle,
  type RestartObstacle,
  type RunningMember,
} from '../plan/next-pod.ts';

interface Restart extends RunningMember {
  /** The PVCs that the next pod gets with their present volumes. */
  readonly claims: readonly PersistentVolumeClaim[];
}

/** The warnings that each command has given, so that it does not repeat them for each member. */
const warned = new WeakMap<Client, Set<string>>();

/** What the user may not read is no obstacle, and causes a warning. */
export async function restartObstacle(
  client: Client,
  restart: Restart,
  { warn }: OperationContext,
): Promise<RestartObstacle | undefined> {
  const { pod } = restart.member;
  const unlessForbidden = (what: string) => (error: unknown) => {
    if (!isForbidden(error)) throw error;
    const given = warned.get(client) ?? new Set();
    if (!given.has(what))
      warn(
        `you may not read ${what}, so it is not fully checked that a stopped pod can start again`,
      );
    warned.set(client, given.add(what));
    return undefined;
  };
  const spec = nextPodSpec(restart);
  // A pod that names its node passes by the scheduler.
  const checks = spec?.nodeName
    ? []
    : [placementObstacle(client, restart).catch(unlessForbidden('Nodes or PersistentVolumes'))];
  for (const one of requiredObjects(spec))
    checks.push(objectObstacle(client, pod, one).catch(unlessForbidden(`${one.kind}s`)));
  const obstacle = (await Promise.all(checks)).find(Boolean);
  const reason = `${nameOf(pod)} could not start again if it were stopped: ${obstacle?.reason}`;
  return obstacle && { ...obstacle, reason };
}

async function placementObstacle(client: Client, { member: { pod }, claims }: Restart) {
  const api = client.resource(nodes);
  const own = await api.get({ name: pod.spec?.nodeName ?? '' }).catch(ignoring(isNotFound));
  const obstacle = own && nodeObstacle(pod, own);
  if (!obstacle) return undefined;
  const { items } = await listAll(api, {});
  let open = items.filter((one) => !nodeObstacle(pod, one) && matchesPodAffinityToNode(pod, one));
  for (const claim of claims) {
    const volume = await volumeOfClaim(client, claim);
    if (!volume?.spec?.nodeAffinity?.required) continue;
    open = open.filter((node) => canReach(node, volume));
    if (open.length === 0)
      return { ...obstacle, reason: `its PVC ${nameOf(claim)} is tied to ${obstacle.reason}` };
  }
  const reason = `no other node takes it, and it runs on ${obstacle.reason}`;
  return open.length === 0 ? { ...obstacle, reason } : undefined;
}

async function objectObstacle(client: Client, pod: Pod, { kind, name, keys }: RequiredObject) {
  const found = (await client
    .resource<Pick<ConfigMap, 'apiVersion' | 'kind' | 'metadata'>>(
      kind === 'Secret' ? secrets : configMaps,
    )
    .get({ namespace: namespaceOf(pod), name })
    .catch(ignoring(isNotFound))) as ConfigMap | undefined;
  if (!found)
    return {
      reason: `it needs ${kind} ${name}, which does not exist`,
      action: `create that ${kind} first`,
    };
  const key = keys.find((one) => !Object.hasOwn({ ...found.data, ...found.binaryData }, one));
  if (key === undefined) return undefined;
  return { reason: `${kind} ${name} lacks the key ${key}`, action: 'add that key first' };
}
