// Frees the space of forgotten snapshots, and checks a share of the data, in each repository.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { timeoutOf } from '../../../core/volume-copy/work.ts';
import type { Maintained } from '../format/volume-data.ts';
import { volumeRepository } from './location.ts';
import { outlastingLocks, succeeded, type Restic } from './outcome.ts';
import { forgetLeftovers, type ResticStore } from './restic-store.ts';

/** Daily runs read all data in so many days. */
const SHARES = 30;
const DAY_MS = 24 * 3600 * 1000;

/** A repository that fails does not end the others. */
export async function maintain(
  store: ResticStore,
  only: string | undefined,
): Promise<Maintained[]> {
  const { repositories, descriptions } = store;
  const { base, work } = repositories;
  const share = `${(Math.floor(systemClock.now() / DAY_MS) % SHARES) + 1}/${SHARES}`;
  const checkAndPrune = async (local: Restic) => {
    const restic = outlastingLocks(local, { ...work, waitMs: timeoutOf(work) });
    // A repository with errors is left as it is, because its unused data may help to repair it.
    succeeded(await restic(['check', `--read-data-subset=${share}`]), 'confirm that it is intact');
    succeeded(await restic(['prune']), 'prune it');
  };
  const results: Maintained[] = [];
  const attempt = async (repository: string, steps: () => Promise<void>) => {
    const failure = await steps().catch(errorMessage);
    work.signal.throwIfAborted();
    results.push({ repository, share, ...(failure !== undefined && { failure }) });
  };
  await descriptions.list();
  await attempt(base, () => checkAndPrune(repositories.main));
  for (const namespace of [...descriptions.namespaces].toSorted()) {
    if (namespace !== (only ?? namespace)) continue;
    await attempt(volumeRepository(base, namespace), async () => {
      await forgetLeftovers(store, { namespace, own: new Map() });
      await checkAndPrune(repositories.volumes(namespace));
    });
  }
  return results;
}
