// Sends the eviction of a pod. A running pod is evicted only through the gate.
import assert from 'node:assert';
import type { Pod } from '../../core/api/generated/types.ts';
import {
  isConflict,
  isNotFound,
  isTooManyRequests,
  type StatusError,
} from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';

/** Returns the reason if a PodDisruptionBudget or a precondition forbids the eviction. */
export async function requestEviction(
  client: Client,
  pod: Pod,
  { preconditions, isDryRun }: { preconditions: object; isDryRun?: boolean },
): Promise<string | undefined> {
  const { namespace = '', name = '', uid } = pod.metadata;
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: {
      preconditions: { uid, ...preconditions },
      ...(isDryRun && { dryRun: ['All'] }),
    },
  };
  try {
    await client
      .resource(pods)
      .createSubresource({ namespace, name, subresource: 'eviction' }, eviction);
    return undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    if (!isTooManyRequests(error) && !isConflict(error)) throw error;
    const { message, status } = error as StatusError;
    return status.details?.causes?.[0]?.message ?? message;
  }
}

/** The precondition spares a pod that has just been scheduled. */
export async function evictPendingPod(client: Client, pod: Pod): Promise<void> {
  assert(!pod.spec?.nodeName, 'only a pod without a node passes by the gate');
  const { resourceVersion } = pod.metadata;
  await requestEviction(client, pod, { preconditions: { resourceVersion } });
}
