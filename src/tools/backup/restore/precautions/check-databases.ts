// Lets each database check the files that a restore in place would give to it.
import type { Concern } from '../../../../core/base/pure/concern.ts';
import { stepsFor } from '../../../databases/databases.ts';
import type { RestoredWorkload } from '../../../databases/steps.ts';
import { findUnfinishedRestores } from '../../plan/unfinished-restore.ts';
import { findStoredFile, readStoredText } from '../../read/stored-files.ts';
import type { CheckedRestore } from './precaution.ts';

export async function restoredDatabases(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup, work } = restore;
  const concerns: Concern[] = [];
  for (const { object, volumes } of restore.replaced) {
    const stored = (claim: string) => ({ backup, volume: volumes.get(claim)! });
    const restored: RestoredWorkload = {
      object,
      claims: [...volumes.keys()],
      findFile: (claim, isWanted) => findStoredFile(stored(claim), isWanted, work),
      readText: (claim, path) => readStoredText(stored(claim), path, work),
      isUndoOrResumed: (pods) =>
        !!backup.info.previous ||
        findUnfinishedRestores({ pods, claims: [] }).some(({ claimNames }) =>
          claimNames.some((claim) => volumes.has(claim)),
        ),
    };
    for (const check of stepsFor('beforeRestore'))
      concerns.push(...(await check(cluster.client, restored)));
  }
  return concerns;
}
