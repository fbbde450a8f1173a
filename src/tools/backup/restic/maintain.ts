// Frees the space of forgotten snapshots, and checks a share of the data, in each repository.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { timeoutOf } from '../../../core/volume-copy/operation-context.ts';
import type { MaintenanceResult } from '../format/volume-data.ts';
import { volumeRepository } from './location.ts';
import { withLockRetries, stdoutOrThrow, summaryOf } from './outcome.ts';
import { forgetLeftovers, type ResticStore } from './restic-store.ts';

/** Daily runs read all data in this many days. */
const SHARES = 30;
const DAY_MS = 24 * 3600 * 1000;

/**
 * Checks and prunes the repositories. A failure in one repository does not stop the work on the
 * others.
 */
export async function checkAndPruneRepositories(
  store: ResticStore,
  only: string | undefined,
): Promise<MaintenanceResult[]> {
  await store.descriptions.list();
  const namespaces = [...store.descriptions.namespaces].filter((one) => one === (only ?? one));
  const results: MaintenanceResult[] = [];
  for (const namespace of [undefined, ...namespaces.toSorted()])
    results.push(await checkAndPrune(store, namespace));
  return results;
}

/** `namespace` is undefined for the main repository. */
async function checkAndPrune(
  store: ResticStore,
  namespace: string | undefined,
): Promise<MaintenanceResult> {
  const {
    repositories,
    descriptions: { damage },
  } = store;
  const { base, main, work } = repositories;
  const repository = namespace ? volumeRepository(base, namespace) : base;
  const restic = withLockRetries(namespace ? repositories.volumes(namespace) : main, {
    ...work,
    waitMs: timeoutOf(work),
  });
  // A repository with known damage is checked completely, because today's share might not include
  // the damaged data.
  const share = damage.has(namespace)
    ? '1/1'
    : `${(Math.floor(systemClock.now() / DAY_MS) % SHARES) + 1}/${SHARES}`;
  let isDamaged = false;
  try {
    if (namespace) await forgetLeftovers(store, { namespace, own: new Map() });
    const checked = await restic(['check', `--read-data-subset=${share}`]);
    isDamaged = Number(summaryOf(checked.stdout)?.['num_errors']) > 0;
    if (isDamaged) await damage.add(namespace);
    // A repository with errors is not pruned, because its unused data may help to repair it.
    stdoutOrThrow(checked, 'confirm that it is intact');
    await damage.remove(namespace);
    stdoutOrThrow(await restic(['prune']), 'prune it');
    return { repository, share };
  } catch (error) {
    work.signal.throwIfAborted();
    return { repository, share, failure: errorMessage(error), ...(isDamaged && { isDamaged }) };
  }
}
