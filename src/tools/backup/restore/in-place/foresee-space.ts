// Finds out for a dry run whether the data of a backup fits into the present volumes.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { formatBytes } from '../../../../core/api/meta/byte-size.ts';
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { bytesOf } from '../../../../core/api/storage/volume-usage.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isReadWriteOncePod } from '../../../../core/volume-copy/plan/helper-pod.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { forbidsSecondMount } from '../../../../core/volume-copy/second-mount.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { withStorageAccess } from '../isolated/storage-access.ts';
import { VolumeRefill } from './refill-volumes.ts';
import type { RestoredMember, RestoredVolume } from './restored-members.ts';

const sizeOf = ({ spec, status }: PersistentVolumeClaim) =>
  bytesOf(status?.capacity ?? spec?.resources?.requests);

/**
 * Returns a warning if the backed-up data is larger than the PVC. That can happen because some
 * storage classes do not enforce sizes.
 */
export function oversizeWarningOf(
  backup: ReadBackup,
  claim: PersistentVolumeClaim,
  key = keyOf(claim),
): string | undefined {
  const { measure } = backup.info.volumes?.find((record) => record.claim === key) ?? {};
  const bytes = measure?.fileBytes ?? measure?.storedBytes ?? 0;
  if (bytes <= sizeOf(claim)) return undefined;
  return `PVC ${nameOf(claim)} may be too small: it has ${formatBytes(sizeOf(claim))}, and the files in the backup have ${formatBytes(bytes)}`;
}

/**
 * Throws the OrdinalError that the restore would throw. Sizes alone cannot decide, because of
 * sparse files and the overhead of file systems, so a helper pod measures each volume that is in
 * doubt.
 */
export async function checkFreeSpace(
  cluster: OpenCluster,
  { backup, members }: { backup: ReadBackup; members: readonly RestoredMember[] },
  work: OperationContext,
): Promise<void> {
  const isInDoubt = ({ live, stored, loss }: RestoredVolume) =>
    !!live &&
    !loss &&
    (sizeOf(live) < sizeOf(stored) ||
      live.spec?.storageClassName !== stored.spec?.storageClassName ||
      !!oversizeWarningOf(backup, live));
  for (const member of members) {
    const volumes = member.volumes.filter(isInDoubt);
    if (volumes.length === 0) continue;
    const names = abbreviatedList(volumes.map(({ stored }) => nameOf(stored)));
    if (volumes.some(({ live }) => live && isReadWriteOncePod(live))) {
      work.warn(
        `PVC ${names} may be too small; it is ReadWriteOncePod, so only the restore can measure it, before it changes data`,
      );
      continue;
    }
    work.warn(`a temporary helper pod checks whether the data fits into PVC ${names}`);
    const access = { backup, namespace: namespaceOf(volumes[0]!.stored), work };
    await withStorageAccess(cluster.client, access, async (source) => {
      const target = { ...member, volumes };
      const refill = new VolumeRefill({ cluster, backup: source, target }, work);
      try {
        await refill.prepare();
        if (refill.mounted.some(forbidsSecondMount))
          work.warn(`PVC ${names} cannot be mounted twice, so only the restore can measure it`);
      } finally {
        await refill.close();
      }
    });
  }
}
