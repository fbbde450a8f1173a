// Warns if a copy of a running server's volume lacks the writes that are only in its memory. Pure.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { directoriesOf } from '../../../catalog/plan/data/data-directories.ts';
import { keepsWritesInMemory } from '../../../catalog/plan/data/persistence.ts';
import { serversIn, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import {
  mountedClaimsOf,
  podWorkloadOf,
  type KnownObjects,
} from '../../../catalog/plan/data/workload.ts';
import { containerStatusOf } from '../../../stops/plan/lost-data.ts';
import { hookOf, type BackupHooks } from '../hooks/plan-hooks.ts';

interface Copy {
  /** The pod's workload, such as `StatefulSet shop/cache`. */
  readonly title: string;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly known: KnownObjects;
  readonly hooks: BackupHooks;
}

export function unsavedWritesWarning(pod: Pod, copy: Copy): string | undefined {
  const copied = new Set(copy.claims.map(nameOf));
  const hasUnsavedWrites = (server: DatabaseContainer) =>
    keepsWritesInMemory(server) &&
    containerStatusOf(pod, server.container)?.state?.running !== undefined &&
    mountedClaimsOf(server).some((name) => copied.has(name)) &&
    // Saving does not help a server whose files are elsewhere, which has a warning of its own.
    directoriesOf(server).every(({ storage }) => storage === 'pvc');
  const { database } = serversIn(podWorkloadOf(pod), copy.known).find(hasUnsavedWrites) ?? {};
  if (!database || hookOf(pod, 'before', copy.hooks)) return undefined;
  return `warning: ${database.name} in ${copy.title} has its append-only file turned off, so the backup lacks the keys that were written since its last save. ${database.persistence?.advice} Or let a hook save the keys before each backup; see "Redis" in docs/guides/backup.md`;
}
