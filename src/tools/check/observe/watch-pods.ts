// Follows the pods of an application.
import type { Pod } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { systemRandom } from '../../../core/base/random.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { poll } from '../../../core/client/poll.ts';
import { SharedInformer } from '../../../core/client/shared-informer.ts';
import type { Application } from './application.ts';

const SYNC_MS_MAX = 60_000;

/** Calls back for each change until the result is stopped. */
export async function watchPods(
  application: Application,
  see: (pod: Pod, isGone: boolean) => void,
): Promise<Runnable> {
  const informer = new SharedInformer({
    client: application.client,
    resource: pods,
    selection: application.selection,
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
  });
  const seeOwn = (pod: Pod, isGone = false) => {
    if (application.includes(pod)) see(pod, isGone);
  };
  informer.addEventHandler({
    add: (pod) => seeOwn(pod),
    update: (_previous, pod) => seeOwn(pod),
    delete: (pod) => seeOwn(pod, true),
  });
  await informer.start();
  const waiting = { timeoutMs: SYNC_MS_MAX, intervalMs: 20 };
  if ((await poll(async () => informer.hasSynced, Boolean, waiting)).last) return informer;
  await informer.stop();
  throw new Error('the pods could not be watched');
}
