// Frees the space of forgotten snapshots, and checks a share of the data, in each repository.
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { timeoutOf } from '../../../../core/volume-copy/operation-context.ts';
import { namespaceOfSnapshot } from '../../format/restic-snapshot.ts';
import type { MaintenanceResult } from '../../format/volume-data.ts';
import { volumeRepository } from './location.ts';
import { withLockRetries, stdoutOrThrow, resticSummaryOf, listSnapshots } from './outcome.ts';
import { forgetLeftovers, type ResticStore, storedSnapshots } from './restic-store.ts';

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
  const { descriptions, repositories } = store;
  const backups = await storedSnapshots(store);
  const used = new Set([...backups.values()].flatMap((some = []) => some.map(namespaceOfSnapshot)));
  const namespaces = [...new Set([...descriptions.namespaces, ...used])];
  const results = [(await checkAndPrune(store, undefined, true)).result];
  const emptied: string[] = [];
  for (const namespace of namespaces
    .filter((candidate) => candidate === (only ?? candidate))
    .toSorted()) {
    const { result, isEmpty } = await checkAndPrune(store, namespace, used.has(namespace));
    results.push(result);
    if (isEmpty) emptied.push(namespace);
  }
  const newest = [...backups.keys()].at(-1);
  if (newest && emptied.length > 0) {
    await descriptions.dropNamespaces(emptied, newest);
    for (const namespace of emptied)
      repositories.work.warn(
        `${volumeRepository(repositories.base, namespace)} is empty, so later prunes skip it until a backup uses it again`,
      );
  }
  return results;
}

/** `namespace` is undefined for the main repository. */
async function checkAndPrune(
  store: ResticStore,
  namespace: string | undefined,
  isUsed: boolean,
): Promise<{ result: MaintenanceResult; isEmpty?: boolean }> {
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
    isDamaged = Number(resticSummaryOf(checked.stdout)?.['num_errors']) > 0;
    if (isDamaged) await damage.add(namespace);
    // A repository with errors is not pruned, because its unused data may help to repair it.
    stdoutOrThrow(checked, 'confirm that it is intact');
    await damage.remove(namespace);
    const isEmpty = !isUsed && (await listSnapshots(restic)).length === 0;
    stdoutOrThrow(await restic(['prune']), 'prune it');
    return { result: { repository, share }, isEmpty };
  } catch (error) {
    work.signal.throwIfAborted();
    const failure = errorMessage(error);
    return { result: { repository, share, failure, ...(isDamaged && { isDamaged }) } };
  }
}
