// Brings back the status that an operator needs. An object cannot be created with its status, so it
// is created paused, and resumed when it has the status.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { statusToBackUp, statusOf } from '../../../catalog/plan/judge-recovery.ts';
import { pausePatchesOf } from '../../../owners/plan/suspension.ts';
import type { TwoStepCreation } from '../objects/create-objects.ts';
import { withMergePatches } from './for-operators.ts';

/**
 * How long to wait for the operator's first status. A running operator immediately records the
 * pause in the status, which could overwrite the status that we restore.
 */
const FIRST_STATUS_MS_MAX = 5000;

/**
 * Returns the steps that create the object and restore its status. Undefined if the backed-up
 * object has no status.
 */
export function statusRestoreSteps(
  { transport }: Client,
  object: KubernetesObject,
  work: OperationContext,
): TwoStepCreation | undefined {
  if (!statusOf(object)) return undefined;
  const bare = withMergePatches(object, { status: null });
  const status = statusToBackUp(object) ?? {};
  if (Object.keys(status).length === 0) return { first: bare, finish: async () => {} };
  const pause = pausePatchesOf(object);
  const patch = async (path: string, body: object) => {
    const contentType = 'application/merge-patch+json';
    const reply = await transport.request({ method: 'PATCH', path, contentType, body });
    return reply as unknown as KubernetesObject;
  };
  const finish = async (path: string) => {
    if (pause) {
      const get = async () =>
        (await transport.request({ method: 'GET', path })) as unknown as KubernetesObject;
      const timeoutMs = Math.min(FIRST_STATUS_MS_MAX, timeoutOf(work));
      const { last } = await poll(get, (live) => !!statusOf(live), { ...work, timeoutMs });
      // An earlier run has already resumed the object, so its operator now maintains the status.
      if (!pausePatchesOf(last)?.isPaused && statusOf(last)) return;
    }
    const { metadata } =
      (await patch(`${path}/status`, { status }).catch(ignoring(isNotFound))) ??
      (await patch(path, { status }));
    if (!pause || pause.isPaused) return;
    // If the status has changed meanwhile, the conflict makes the queue write it again.
    const { resourceVersion } = metadata;
    const resume = pause.resume as { metadata?: object };
    await patch(path, { ...resume, metadata: { ...resume.metadata, resourceVersion } });
  };
  return { first: pause ? withMergePatches(bare, pause.suspend) : bare, finish };
}
