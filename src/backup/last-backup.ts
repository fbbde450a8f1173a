// Decides which backup "the last one" is, in a location that several clusters may share.
import { OrdinalError } from '../base/errors.ts';
import { listOf } from '../volume-copy/plan/tar-messages.ts';
import { isPartial, type DescribedBackup } from './backup-description.ts';

export interface Choice {
  readonly name: string;
  readonly warnings: readonly string[];
}

/**
 * `backups` are the candidates, the oldest first. Throws OrdinalError `ORD_BACKUP_AMBIGUOUS`, or
 * `ORD_BACKUP_DAMAGED` if the last one is damaged: falling back would silently lose recent data.
 */
export function lastBackup(
  backups: readonly DescribedBackup[],
  clusterIds: readonly string[],
): Choice | undefined {
  const isOwn = ({ info }: DescribedBackup) => clusterIds.includes(info?.cluster ?? '');
  const hasOwn = backups.some(isOwn);
  const eligible = hasOwn ? backups.filter((one) => isOwn(one) || !one.info) : backups;
  const [last, newest] = [eligible.at(-1), backups.at(-1)];
  if (!last || !newest) return undefined;
  const complete = eligible.findLast(({ info }) => info && !isPartial(info));
  if (!last.info) {
    const message = `the last backup, ${last.name}, is damaged: its description cannot be read`;
    const action = complete
      ? `to restore an older one, add /${complete.name} to the source`
      : 'see `ordinal restore SOURCE --list`';
    throw new OrdinalError('ORD_BACKUP_DAMAGED', message, { action });
  }
  if (!hasOwn) refuseSeveralClusters(backups);
  const warnings: string[] = [];
  if (newest !== last) {
    warnings.push(
      `using ${last.name}, the last backup of this cluster; ${newest.name} is newer, but is not known to be from this cluster`,
    );
  }
  if (isPartial(last.info)) {
    const other = complete
      ? `the last complete one is ${complete.name}`
      : 'there is no complete one';
    warnings.push(`the last backup, ${last.name}, is partial; ${other}`);
  }
  return { name: last.name, warnings };
}

/** A cluster whose last backup was restored into another one has been succeeded by it. */
function refuseSeveralClusters(backups: readonly DescribedBackup[]): void {
  const lastByCluster = new Map<string, string>();
  for (const { name, info } of backups) if (info?.cluster) lastByCluster.set(info.cluster, name);
  const restored = new Set(backups.flatMap(({ info }) => info?.restoredFrom ?? []));
  const names = [...lastByCluster.values()].filter((name) => !restored.has(name));
  if (names.length < 2) return;
  const message = `this location has backups of ${names.length} other clusters; their last ones are ${listOf(names)}`;
  const action = 'add the name of the backup that you want to the source';
  throw new OrdinalError('ORD_BACKUP_AMBIGUOUS', message, { action });
}
