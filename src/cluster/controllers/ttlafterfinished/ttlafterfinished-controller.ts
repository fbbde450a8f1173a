// Deletes finished Jobs after their `ttlSecondsAfterFinished`.
import { splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { expiryMs } from './plan/expiry.ts';

export function createTtlAfterFinishedController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const informer = informers.informer(jobs);
  const api = client.resource(jobs);
  return createController({
    clock,
    logger,
    metrics,
    name: 'ttl-after-finished',
    watches: [watchObjects(informer)],
    async reconcile(key) {
      const name = splitKey(key);
      const job = informer.lister.get(name);
      const dueMs = job && expiryMs(job);
      if (dueMs === undefined) return;
      const waitMs = dueMs - clock.now();
      if (waitMs > 0) return { requeueAfterMs: waitMs };
      try {
        // Read the Job again, because its TTL may just have changed.
        const fresh = await api.get(name);
        if ((expiryMs(fresh) ?? Infinity) > clock.now()) return;
        const preconditions = {
          uid: uidOf(fresh),
          resourceVersion: fresh.metadata.resourceVersion ?? '',
        };
        await api.delete(name, { propagationPolicy: 'Foreground', preconditions });
      } catch (error) {
        if (!isNotFoundOrConflict(error)) throw error;
      }
    },
  });
}
