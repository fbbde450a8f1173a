// Kills the containers of a pod once (`ordinal break --kill`). No fault remains, so the controller
// reports success by removing the annotation.
import type { Pod } from '../api/generated/types.ts';
import { keyOf, splitKey, uidOf } from '../api/meta/object.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { breakageAnnotation, breakageState, refusal } from '../api/ordinal/breakage.ts';
import { pods } from '../api/resources.ts';
import { errorMessage } from '../base/errors.ts';
import type { Runnable } from '../base/runnable.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { createController } from '../client/controller.ts';
import { watchMapped } from '../client/watches.ts';
import type { BreakageBackend } from './breakage-backend.ts';

const ANNOTATION = breakageAnnotation('kill');

export function createKillController(
  { client, informers, clock, logger, metrics }: ControllerContext,
  backend: Pick<BreakageBackend, 'killPod'>,
): Runnable {
  const api = client.resource(pods);
  const keysOf = (pod: Pod) => (breakageState(pod, 'kill') ? [keyOf(pod)] : []);
  const kill = (pod: Pod) =>
    backend.killPod(pod).then(
      () => null,
      (error: unknown) => refusal(errorMessage(error)),
    );
  return createController({
    name: 'breakage-kill',
    watches: [watchMapped(informers.informer(pods), keysOf)],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      // The cache may still show a request that was carried out, which would kill the pod twice.
      const pod = await api.get(splitKey(key)).catch(ignoring(isNotFound));
      const phase = pod && breakageState(pod, 'kill')?.phase;
      if (!pod || phase === undefined || phase === 'refused') return;
      const value = phase === 'mending' ? null : await kill(pod);
      const body = { metadata: { uid: uidOf(pod), annotations: { [ANNOTATION]: value } } };
      await api.patch(splitKey(key), { type: 'merge', body }).catch(ignoring(isNotFound));
    },
  });
}
