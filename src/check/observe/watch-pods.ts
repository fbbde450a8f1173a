// Follows the pods of an application.
import type { Pod } from '../../api/generated/types.ts';
import { pods } from '../../api/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { systemRandom } from '../../base/random.ts';
import type { Runnable } from '../../base/runnable.ts';
import { SharedInformer } from '../../client/shared-informer.ts';
import { poll } from '../../client/until-seen.ts';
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
  const seeOwn = (pod: Pod, isGone = false) => void (application.includes(pod) && see(pod, isGone));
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
