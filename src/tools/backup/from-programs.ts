// Backup and restore for programs. They are loaded on first use, which most programs never reach.
import { keepAlive, systemClock } from '../../core/base/clock.ts';
import { type Warn, warningLine } from '../../core/base/pure/warning.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { BackupOptions, BackupResult } from './create/backup-options.ts';
import type { RestoreResult } from './restore/creation/restore-result.ts';
import type { RestoreOptions } from './restore/request/restore-options.ts';

/**
 * Backs up a set or the whole cluster. Throws OrdinalError; see `leftOut` for a partial backup.
 *
 * @example
 * ```ts
 * import { backup, openCluster } from 'ordinalset';
 *
 * const cluster = openCluster({ namespace: 'default' });
 * const { name, leftOut } = await backup(cluster, { set: 'sts/web', to: 'backups', keep: 7 });
 * if (leftOut.length > 0) console.warn(`the backup ${name} is partial`, leftOut);
 * ```
 */
export async function backup(cluster: OpenCluster, options: BackupOptions): Promise<BackupResult> {
  const module = await import('./create/backup.ts');
  return await keepAlive(systemClock, module.backup(cluster, withWholeWarnings(options)));
}

/**
 * Restores the objects and volumes that the cluster lacks. Throws OrdinalError; calling it again
 * resumes the restore.
 *
 * @example
 * ```ts
 * import { openCluster, restore } from 'ordinalset';
 *
 * // Restores the latest backup in the folder as an isolated copy, beside the original.
 * const options = { from: 'backups', newNamespace: 'rehearsal', isolated: true };
 * const { backup, volumes } = await restore(openCluster(), options);
 * console.log(`restored ${volumes} volumes from ${backup}`);
 * ```
 */
export async function restore(
  cluster: OpenCluster,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const module = await import('./restore/restore.ts');
  return await keepAlive(systemClock, module.restore(cluster, withWholeWarnings(options)));
}

/** A program gets each warning as one text, with its remedy. */
function withWholeWarnings<T extends { readonly warn?: Warn | undefined }>(options: T): T {
  const warn: Warn = (...warning) => options.warn?.(warningLine(...warning));
  return { ...options, warn };
}
