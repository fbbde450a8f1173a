// Finds the PVCs that have no usable volume, and that a restore therefore recreates.
import type {
  NodeCondition,
  PersistentVolumeClaim,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, uidOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../../../core/api/meta/status-error.ts';
import { nodes, persistentVolumes } from '../../../../core/api/resources.ts';
import { isPinnedToMissingNode } from '../../../../core/api/storage/lost-volume.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { poll, pollUntilDefined } from '../../../../core/client/poll.ts';
import { Unschedulable } from '../../../../core/volume-copy/node-wait.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { activePodsUsing } from './claim-facts.ts';

/**
 * Matches the scheduler's message for a volume's node affinity conflict, whose wording depends on
 * the Kubernetes version.
 */
const OUT_OF_REACH = /volume node affinity conflict|match PersistentVolume's node affinity/;

/**
 * How long to wait for an unreachable node to return. After an API server outage, healthy nodes
 * count as unreachable until they report again.
 */
const RETURN_MS_MAX = 45_000;

/** True if the volume of the PVC no longer exists, or is tied to a node that does not. */
export async function isVolumeLost(
  client: Client,
  claim: PersistentVolumeClaim | undefined,
  pod: Pod | undefined,
): Promise<boolean> {
  const name = claim?.spec?.volumeName;
  if (!name || isTerminating(claim) || (pod?.spec?.nodeName && !isTerminating(pod))) return false;
  try {
    const volume = await client.resource(persistentVolumes).get({ name });
    if (!volume.spec?.nodeAffinity) return false;
    return isPinnedToMissingNode(volume, (await listAll(client.resource(nodes), {})).items);
  } catch (error) {
    if (isNotFound(error)) return true;
    if (!isForbidden(error)) throw error;
    const { status, message = '' } = findCondition(pod?.status?.conditions, 'PodScheduled') ?? {};
    if (status !== 'False' || !OUT_OF_REACH.test(message)) return false;
    // The volume is not assumed to be lost, because the scheduler reports the same conflict if the
    // volume's node is only full or cordoned.
    const problem = `pod ${nameOf(pod ?? {})} cannot reach the volume of PVC ${nameOf(claim)}, and you may not read nodes to see why`;
    const deletion = ['delete', 'pvc', nameOf(claim), '-n', namespaceOf(claim), '--wait=false'];
    const action = `if its node is gone for good, run ${quotedCommand('kubectl', ...deletion)} and restore again`;
    throw new OrdinalError('ORD_RESTORE_MEMBER', problem, { action });
  }
}

/**
 * Throws if the pod's node does not respond, because only the kubelet can confirm that a member has
 * stopped.
 */
export async function assertNodeResponds(
  client: Client,
  pod: Pod | undefined,
  { signal }: OperationContext,
): Promise<void> {
  const name = pod?.spec?.nodeName;
  if (!pod || !name) return;
  const readReady = async () => {
    const node = await client.resource(nodes).get({ name }).catch(ignoring(isNotFoundOrForbidden));
    return findCondition(node?.status?.conditions, 'Ready');
  };
  const mayReturn = ({ status, lastTransitionTime = '' }: Partial<NodeCondition> = {}) =>
    status === 'Unknown' && systemClock.now() - Date.parse(lastTransitionTime) < RETURN_MS_MAX;
  const { last } = await poll(readReady, (ready) => !mayReturn(ready), {
    timeoutMs: RETURN_MS_MAX,
    signal,
  });
  if (last?.status !== 'Unknown') return;
  const message = `pod ${nameOf(pod)} cannot be stopped, because its node ${name} is unreachable`;
  const action = `if that node is gone for good, run ${quotedCommand('kubectl', 'delete', 'node', name)} and restore again`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
}

/** Waits until Kubernetes has removed the pods of deleted nodes, which takes 40 to 60 seconds. */
export async function awaitPodsOfDeletedNodes(
  client: Client,
  { namespace, claims }: { readonly namespace: string; readonly claims: readonly string[] },
  work: OperationContext,
): Promise<void> {
  const isDeleted = async (name: string) => {
    const reading = client.resource(nodes).get({ name });
    return await reading.then(
      () => false,
      (error: unknown) => isNotFound(error) || ignoring(isForbidden)(error),
    );
  };
  for (const pod of activePodsUsing(claims, await listPods(client, namespace))) {
    const node = pod.spec?.nodeName ?? '';
    if (!(await isDeleted(node))) continue;
    const what = `Kubernetes has removed pod ${nameOf(pod)} of the deleted node ${node}`;
    work.warn(`waiting until ${what}`);
    const look = async () =>
      !activePodsUsing(claims, await listPods(client, namespace)).some(
        (other) => uidOf(other) === uidOf(pod),
      ) || undefined;
    await pollUntilDefined(look, { what, timeoutMs: timeoutOf(work), signal: work.signal });
  }
}

/**
 * A `catch` handler that adds advice about a deleted node. A user who may not read nodes sees only
 * that the helper pod cannot be scheduled.
 */
export function withLostNodeAdvice(error: unknown): never {
  if (!(error instanceof Unschedulable) || error.action) throw error;
  const action =
    "if the member's node was just deleted, wait until its pod is gone, and run this again";
  throw new OrdinalError(error.code, error.message, { action, cause: error });
}
