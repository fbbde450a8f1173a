// Warns if a copy of a running server's volume lacks the writes that are only in its memory. Pure.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { directoriesOf, serverIn } from '../../catalog/plan/data/data-directories.ts';
import { runsOtherProgram } from '../../catalog/plan/data/hidden-settings.ts';
import { keepsWritesInMemory } from '../../catalog/plan/data/persistence.ts';
import { mountsOf, podWorkloadOf, type KnownObjects } from '../../catalog/plan/data/workload.ts';
import { hookOf, type BackupHooks } from './plan-hooks.ts';

interface Copy {
  /** The pod's workload, such as `StatefulSet shop/cache`. */
  readonly title: string;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly known: KnownObjects;
  readonly hooks: BackupHooks;
}

export function unsavedWritesWarning(pod: Pod, copy: Copy): string | undefined {
  const server = serverIn(podWorkloadOf(pod), copy.known);
  if (!server || runsOtherProgram(server) || !keepsWritesInMemory(server)) return undefined;
  const { container, workload, database } = server;
  const status = pod.status?.containerStatuses?.find(({ name }) => name === container.name);
  const copied = new Set(copy.claims.map(nameOf));
  const isCopied = workload.disks.some(
    (disk) => mountsOf(container, disk).length > 0 && disk.claims.some((one) => copied.has(one)),
  );
  // Saving does not help a server whose files are elsewhere, which has a warning of its own.
  const isOnPvc = directoriesOf(server).every(({ storage }) => storage === 'pvc');
  if (!status?.state?.running || !isCopied || !isOnPvc) return undefined;
  if (hookOf(pod, 'before', copy.hooks)) return undefined;
  return `warning: ${database.name} in ${copy.title} has its append-only file turned off, so the backup lacks the keys that were written since its last save. ${database.persistence?.advice} Or let a hook save the keys before each backup; see "Redis" in docs/guides/backup.md`;
}
