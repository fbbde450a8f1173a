// Resizes a running member's CPU and memory (OS-315 … OS-317). The pod is annotated first, so that
// later syncs know that its revision label no longer describes its resources.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { isForbidden, isInvalid } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { REVISION_LABEL } from '../../../core/api/ordinal/pod-identity.ts';
import { pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { WriteLog } from '../../../core/workload/write-log.ts';
import { RESIZING_ANNOTATION } from '../plan/identity.ts';
import { resizeRefusedAnnotation } from '../plan/rollout/resize.ts';
import type { TrackedCache } from '../set-caches.ts';
import type { SetEvents } from '../status/set-events.ts';

export interface ResizeContext {
  readonly client: Client;
  readonly set: AnySet;
  readonly writes: WriteLog<TrackedCache>;
  readonly events: Pick<SetEvents, 'pod' | 'resizeRefused'>;
}

/** `pod` has the desired resources. */
export async function resizePod(pod: Pod, revision: string, context: ResizeContext): Promise<void> {
  const { client, events } = context;
  const { containers = [], initContainers } = pod.spec ?? {};
  const amounts = (list: typeof containers) =>
    list.map(({ name, resources }) => ({ name, resources }));
  const spec = {
    containers: amounts(containers),
    ...(initContainers ? { initContainers: amounts(initContainers) } : {}),
  };
  const target = { namespace: namespaceOf(pod), name: nameOf(pod), subresource: 'resize' };
  try {
    await mark(pod, { annotations: { [RESIZING_ANNOTATION]: revision } }, context);
    const body = { metadata: { uid: uidOf(pod) }, spec };
    record(await client.resource(pods).patch(target, { type: 'strategic', body }), context);
  } catch (error) {
    if (!isInvalid(error) && !exceedsNode(error)) {
      events.pod('Update', nameOf(pod), error);
      throw error;
    }
    await mark(
      pod,
      { annotations: { [RESIZING_ANNOTATION]: resizeRefusedAnnotation(revision) } },
      context,
    );
    events.resizeRefused(nameOf(pod), error);
  }
}

/**
 * From 1.36, the API server refuses a size that the node can never grant. Any other 403, such as a
 * quota's, would refuse the replacement too, so the member keeps running.
 */
const exceedsNode = (error: unknown) =>
  isForbidden(error) && errorMessage(error).includes('enough allocatable resources');

/** Labels a resized pod with its new revision. */
export async function finishResize(
  pod: Pod,
  revision: string,
  context: ResizeContext,
): Promise<void> {
  const labels = { [REVISION_LABEL]: revision };
  await mark(pod, { labels, annotations: { [RESIZING_ANNOTATION]: null } }, context);
  context.events.pod('Update', nameOf(pod));
}

async function mark(pod: Pod, marks: object, context: ResizeContext): Promise<void> {
  const name = namespacedName(pod);
  const body = { metadata: { uid: uidOf(pod), ...marks } };
  record(await context.client.resource(pods).patch(name, { type: 'merge', body }), context);
}

function record(pod: Pod, { writes, set }: ResizeContext): void {
  writes.record({ key: keyOf(set), uid: uidOf(set) }, 'pods', pod);
}
