// Marks the pods of an unresponsive node as not ready (SS-941).
import type { Pod, PodCondition } from '../../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { retryOnConflict } from '../../../core/client/retry-on-conflict.ts';

export interface MarkPodsContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
}

const TRIES_MAX = 3;

/**
 * Sets Ready to False and records NodeNotReady for pods where it is not yet False. Tries all of
 * them, then throws the first error.
 */
export async function markPodsNotReady(
  marker: MarkPodsContext,
  list: readonly Pod[],
): Promise<void> {
  const errors: unknown[] = [];
  for (const pod of list) {
    try {
      await markNotReady(marker, pod);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

async function markNotReady({ client, clock, recorder }: MarkPodsContext, pod: Pod): Promise<void> {
  const resource = client.resource(pods);
  await retryOnConflict(TRIES_MAX, async (isRetry) => {
    const newest = isRetry ? await resource.get(namespacedName(pod)) : pod;
    if (uidOf(newest) !== uidOf(pod)) return;
    const conditions = notReady(newest, formatTime(clock.now()));
    if (conditions === undefined) return;
    await resource.updateStatus({ ...newest, status: { ...newest.status, conditions } });
    recorder.event(pod, 'Warning', { reason: 'NodeNotReady', message: 'Node is not ready' });
  }).catch(ignoring(isNotFound));
}

function notReady({ status }: Pod, now: string): PodCondition[] | undefined {
  const ready = findCondition(status?.conditions, 'Ready');
  if (ready === undefined || ready.status === 'False') return undefined;
  const { lastTransitionTime: _was, ...rest } = ready;
  return [...setCondition(status?.conditions, { ...rest, status: 'False' }, now)];
}
