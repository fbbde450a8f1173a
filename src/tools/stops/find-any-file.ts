// Finds out whether the volumes that a helper pod has mounted have any file.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { isBlock } from '../../core/api/storage/volume-disk.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { mountPathOf, outputOf, type Shell } from '../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { STORAGE_ENTRIES } from '../../core/volume-guard/plan/storage-entries.ts';
import { savesOnPvc } from '../catalog/plan/data/persistence.ts';
import { serversIn } from '../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../catalog/plan/data/workload.ts';
import type { LookResult } from './plan/finding-states.ts';

/** The start of a `find` command for the mounted volumes, which skips what storage puts there. */
export function findInVolumes(indexes: readonly number[], options = ''): string {
  const roots = indexes.map(mountPathOf);
  const skipped = roots.flatMap((root) =>
    STORAGE_ENTRIES.map((name) => `-path ${shellWord(`${root}/${name}`)}`),
  );
  return `find ${roots.join(' ')} ${options} \\( ${skipped.join(' -o ')} \\) -prune -o`;
}

/**
 * Ends at the first regular file, also one that a backup excludes. `claims` are in the order of
 * their mounts. It throws only if the operation is aborted.
 */
export async function lookForAnyFile(
  shell: Shell,
  claims: readonly PersistentVolumeClaim[],
  { signal }: OperationContext,
): Promise<LookResult> {
  if (claims.some(isBlock)) return 'not-examined';
  try {
    const first = await outputOf(
      shell,
      `${findInVolumes([...claims.keys()])} -type f -print -quit`,
    );
    return first === '' ? 'absent' : 'found';
  } catch {
    signal.throwIfAborted();
    return 'not-examined';
  }
}

/** For a command that stops the pod in any case. Redis may write its first file only then. */
export async function warnOfEmptyVolumes(
  shell: Shell,
  { pod, claims }: { pod: Pod | undefined; claims: readonly PersistentVolumeClaim[] },
  work: OperationContext,
): Promise<void> {
  if (!pod?.spec) return;
  const servers = serversIn(podWorkloadOf(pod), { objects: new Map() });
  if (servers.some((server) => server.database.savesOnStop && savesOnPvc(server))) return;
  if ((await lookForAnyFile(shell, claims, work)) !== 'absent') return;
  work.warn(
    `PVC ${claims.map(nameOf).join(', ')} is empty, so the data may be elsewhere, such as in the container of pod ${nameOf(pod)}, and is then lost when that pod stops`,
  );
}
