// Erases memory-backed emptyDirs when a node is powered off.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { unmountBelow } from './tmpfs.ts';

/** Call it when no container runs. The kubelet creates the volumes again when it starts. */
export async function dropMemoryVolumes(
  podsDirectory: string,
  pods: readonly Pod[],
): Promise<void> {
  for (const pod of pods) {
    for (const { name, emptyDir } of pod.spec?.volumes ?? []) {
      if (emptyDir?.medium !== 'Memory') continue;
      const directory = join(podsDirectory, uidOf(pod), 'volumes', name);
      await unmountBelow(directory);
      await rm(directory, { recursive: true, force: true });
    }
  }
}
