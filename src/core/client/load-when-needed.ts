// Loads a controller when its first object appears, so that unused kinds do not slow down the
// start.
import type { KubernetesObject } from '../api/meta/object.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { errorMessage } from '../base/errors.ts';
import type { Runnable } from '../base/runnable.ts';
import type { ControllerContext } from './controller-context.ts';
import type { InformerFactory } from './informer.ts';

export interface LoadTrigger<T extends KubernetesObject> {
  readonly resource: ResourceDefinition<T>;
  readonly selection?: Parameters<InformerFactory['informer']>[1];
  /** Absent: every object of the resource. */
  readonly concerns?: (object: T) => boolean;
  readonly load: () => Promise<(context: ControllerContext) => Runnable>;
}

export function loadWhenNeeded<T extends KubernetesObject>(
  { resource, selection, concerns = () => true, load }: LoadTrigger<T>,
  context: ControllerContext,
): Runnable {
  const { informers, logger } = context;
  const informer = informers.informer(resource, selection);
  let unsubscribe = () => {};
  let loading: Promise<void> | undefined;
  let controller: Runnable | undefined;
  let isStopped = false;
  const begin = async () => {
    const create = await load();
    if (isStopped) return;
    controller = create(context);
    await controller.start();
  };
  const look = (object: T) => {
    if (loading || !concerns(object)) return;
    loading = begin().catch((error: unknown) =>
      logger.error('the controller could not be loaded', { error: errorMessage(error) }),
    );
    unsubscribe();
  };
  return {
    async start() {
      const stop = informer.addEventHandler({ add: look, update: (_previous, next) => look(next) });
      if (loading) stop();
      else unsubscribe = stop;
    },
    async stop() {
      isStopped = true;
      unsubscribe();
      // Stop first, to interrupt a controller that is still waiting for its informers.
      await controller?.stop();
      await loading;
      await controller?.stop();
    },
  };
}

/** Creates and starts the Runnable on the first call of start(). */
export function lazyRunnable(make: () => Promise<Runnable>): Runnable {
  let made: Promise<Runnable> | undefined;
  let started: Promise<void> | undefined;
  return {
    start: () => (started ??= (made = make()).then((part) => part.start())),
    async stop() {
      await (await made)?.stop();
    },
  };
}
