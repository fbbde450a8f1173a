// Writes to nodes, which are retried on the newest object after a conflict.
import type { Node } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { nodes } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import { retryOnConflict } from '../../../core/client/retry-on-conflict.ts';
import { changedTaints, type TaintChange } from './plan/taint-change.ts';

const TRIES_MAX = 5;

export interface NodeWriter {
  readonly client: Client;
  readonly clock: Clock;
}

/**
 * Calls `write` with the node, and after a conflict with its newest version. Returns undefined if
 * the node no longer exists.
 */
export async function writeNodeWithRetry<T>(
  { client }: NodeWriter,
  node: Node,
  write: (node: Node) => Promise<T>,
): Promise<T | undefined> {
  return await retryOnConflict(TRIES_MAX, async (isRetry) =>
    write(isRetry ? await client.resource(nodes).get({ name: nameOf(node) }) : node),
  ).catch(ignoring(isNotFound));
}

/** Sets and removes taints in one write, if that changes anything. */
export async function changeTaints(
  writer: NodeWriter,
  node: Node,
  change: (node: Node) => TaintChange,
): Promise<void> {
  await writeNodeWithRetry(writer, node, async (newest) => {
    const taints = changedTaints(newest, change(newest), formatTime(writer.clock.now()));
    if (taints === undefined) return;
    const { resourceVersion, uid } = newest.metadata;
    const body = {
      metadata: { resourceVersion, uid },
      spec: { taints: taints.length === 0 ? null : taints },
    };
    await writer.client.resource(nodes).patch({ name: nameOf(node) }, { type: 'merge', body });
  });
}
