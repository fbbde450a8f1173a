// Marks pods as affected by a node shutdown before they are stopped. Failed writes are skipped,
// because stopping matters more.
import { withShutdownMark } from '../../../core/api/core/node/node-shutdown.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespacedName, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isConflict } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import { changeIfExists } from '../../apiserver/registry/object-store.ts';
import type { Store } from '../../storage/store.ts';

/** Writes one marked pod. */
type Write = (marked: Pod, now: string) => Promise<unknown>;

/** Marks the pods through the running API server. */
export async function markPodsForShutdown(
  items: readonly Pod[],
  { client, logger }: { client: Client; logger: Logger },
): Promise<void> {
  const resource = client.resource(pods);
  await announce(items, logger, async (marked, now) => {
    try {
      await resource.updateStatus(marked);
    } catch (error) {
      if (!isConflict(error)) throw error;
      const name = namespacedName(marked);
      const newest = withShutdownMark(await resource.get(name), now);
      if (newest) await resource.updateStatus(newest);
    }
  });
}

/** Marks the pods directly in the store of a killed server. */
export function markStoredPodsForShutdown(
  items: readonly Pod[],
  { store, logger }: { store: Store; logger: Logger },
): Promise<void> {
  return announce(items, logger, (marked) => {
    const target = { resource: pods, namespace: namespaceOf(marked), name: nameOf(marked) };
    return changeIfExists(store, target, (current) =>
      uidOf(current) === uidOf(marked) ? { action: 'put', object: marked } : { action: 'keep' },
    );
  });
}

async function announce(items: readonly Pod[], logger: Logger, write: Write): Promise<void> {
  const now = formatTime(systemClock.now());
  await Promise.all(
    items.map(async (pod) => {
      const marked = withShutdownMark(pod, now);
      if (!marked) return;
      try {
        await write(marked, now);
      } catch (error) {
        const name = `${namespaceOf(pod)}/${nameOf(pod)}`;
        logger.warn('cannot notify a pod that its node is shutting down', {
          pod: name,
          error: errorMessage(error),
        });
      }
    }),
  );
}
