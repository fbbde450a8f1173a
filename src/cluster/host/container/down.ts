// The part of `ordinal down` that the container engine performs.
import { discarded } from '../../../core/volume-guard/plan/reason.ts';
import { releaseDirectory } from '../directory/directory-owner.ts';
import { takeDirectory } from '../lifecycle/take-directory.ts';
import { readContainerRecord } from './container-record.ts';
import { inspectContainer } from './container-state.ts';
import { removeVolume, stopContainer, stopPods, type StopOptions } from './stop-container.ts';

/** Returns false if the cluster was not running. */
export async function downInContainer(options: StopOptions): Promise<boolean> {
  const { directory, now, wipe } = options;
  const seen = readContainerRecord(directory);
  if (!seen) return false;
  const { engine, status } = await inspectContainer(seen);
  // With `--now`, kills the pods before taking the directory lock, which another `down` may hold
  // while it waits for them.
  if (now && seen.isStopped && status === 'running')
    await stopPods(engine, seen, { directory, now });
  const found = await takeDirectory(directory);
  try {
    const record = readContainerRecord(directory) ?? seen;
    const wasThere = await stopContainer(engine, record, options);
    if (wipe) await removeVolume(engine, discarded(record, { is: 'asked', by: '--wipe' }));
    return wasThere;
  } finally {
    if ('held' in found) releaseDirectory(found.held);
  }
}
