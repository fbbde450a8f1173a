// Carries out the VolumeAttachments of simulated cloud disks, as a CSI attacher would.
import type { PersistentVolume, VolumeAttachment } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { volumeAttachments } from '../../../core/api/other-resources.ts';
import { isExclusiveDisk } from '../../../core/api/storage/cloud-disk.ts';
import type { Client } from '../../../core/client/client.ts';
import type { VolumeView } from './plan/plan-attachments.ts';

/** Resolves when no node other than `nodeName` can write to the disk. */
export type DiskAttacher = (volume: PersistentVolume, nodeName: string) => Promise<void>;

export async function attachCloudDisk(
  { volume, attachments }: VolumeView,
  { client, attachDisk }: { client: Client; attachDisk: DiskAttacher | undefined },
): Promise<void> {
  const isPending = ({ status }: VolumeAttachment) => status?.attached !== true;
  if (!volume || !isExclusiveDisk(volume) || !attachments.some(isPending)) return;
  const api = client.resource(volumeAttachments);
  // List the attachments live, because a stale cache could take the disk away from the node that
  // now uses it.
  const { items } = await api.list();
  const live = items.filter(({ spec }) => spec.source.persistentVolumeName === nameOf(volume));
  const wanted = live.find((attachment) => !isTerminating(attachment));
  if (!wanted || !live.every(isPending)) return;
  await attachDisk?.(volume, wanted.spec.nodeName);
  await api.updateStatus({ ...wanted, status: { attached: true } });
}
