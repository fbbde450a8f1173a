// Kills the containers of a pod once (`ordinal break --kill`). No fault remains, so the controller
// reports success by removing the annotation.
import type { Pod } from '../../core/api/generated/types.ts';
import { keyOf, splitKey, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import {
  breakageAnnotation,
  breakageState,
  refusedFaultAnnotation,
} from '../../core/api/ordinal/breakage.ts';
import { pods } from '../../core/api/resources.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import { createController } from '../../core/client/controller.ts';
import { watchMapped } from '../../core/client/watches.ts';
import type { FaultBackend } from './fault-backend.ts';

const ANNOTATION = breakageAnnotation('kill');

export function createKillController(
  { client, informers, clock, logger, metrics }: ControllerContext,
  backend: Pick<FaultBackend, 'killPod'>,
): Runnable {
  const api = client.resource(pods);
  const keysOf = (pod: Pod) => (breakageState(pod, 'kill') ? [keyOf(pod)] : []);
  const kill = (pod: Pod) =>
    backend.killPod(pod).then(
      () => null,
      (error: unknown) => refusedFaultAnnotation(errorMessage(error)),
    );
  return createController({
    name: 'breakage-kill',
    watches: [watchMapped(informers.informer(pods), keysOf)],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      // Read the pod live, because the cache may still show a request that was carried out, and the
      // pod would be killed twice.
      const pod = await api.get(splitKey(key)).catch(ignoring(isNotFound));
      const phase = pod && breakageState(pod, 'kill')?.phase;
      if (!pod || phase === undefined || phase === 'refused') return;
      const value = phase === 'mending' ? null : await kill(pod);
      const body = { metadata: { uid: uidOf(pod), annotations: { [ANNOTATION]: value } } };
      await api.patch(splitKey(key), { type: 'merge', body }).catch(ignoring(isNotFound));
    },
  });
}
