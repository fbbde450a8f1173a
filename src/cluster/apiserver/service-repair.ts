// Restores the Service `kubernetes` and its endpoints when they are deleted or changed. Users often
// run `kubectl delete services --all`, and every pod needs this Service to find the API server.
import { endpoints, endpointSlices, services } from '../../core/api/resources.ts';
import type { Clock, Timer } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Store, Watch } from '../storage/store.ts';
import { API_SERVICE_NAME, publishKubernetesService, type BootstrapOptions } from './bootstrap.ts';
import { objectKey } from './registry/object-keys.ts';

/**
 * The delay before a repair, which lets the client that deleted an object observe the deletion.
 * Upstream checks every 10 s.
 */
const DELAY_MS = 1_000;
const RETRY_MS = 5_000;

export interface ServiceRepairOptions extends BootstrapOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Creates the repair task. Start it after `bootstrapObjects`, and pass the same options. */
export function createServiceRepair(options: ServiceRepairOptions): Runnable {
  const { store, clock, logger } = options;
  const watches = new Map<string, Watch>();
  let timer: Timer | undefined;
  let publishing: Promise<void> | undefined;
  let isStopped = false;

  const publish = async () => {
    timer = undefined;
    try {
      await publishKubernetesService(options);
    } catch (error) {
      logger.warn('cannot publish the Service "kubernetes"', { error: errorMessage(error) });
      publishIn(RETRY_MS);
    }
  };
  const publishIn = (delayMs: number) => {
    if (isStopped) return;
    timer ??= clock.schedule(delayMs, () => {
      publishing = publish();
    });
  };
  const follow = (key: string) => {
    const events = () => publishIn(DELAY_MS);
    const end = (error?: Error) => {
      if (!error || isStopped) return;
      follow(key);
      events();
    };
    watches.set(key, store.watch(key, store.revision, { events, end }));
  };
  return {
    async start() {
      for (const resource of [services, endpoints, endpointSlices]) {
        follow(objectKey(resource, API_SERVICE_NAME));
      }
    },
    async stop() {
      isStopped = true;
      timer?.cancel();
      for (const watch of watches.values()) watch.stop();
      await publishing;
    },
  };
}
