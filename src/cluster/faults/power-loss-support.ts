// A power loss can drop unflushed writes only from a volume that has its own file system. With any
// other volume, a test would pass without having tested anything.
import { claimKeys } from '../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolume } from '../../core/api/generated/types.ts';
import { splitKey } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../../core/api/resources.ts';
import { hasOwnDisk, isBlock } from '../../core/api/storage/volume-disk.ts';
import type { Client } from '../../core/client/client.ts';

/** Throws Error for the first PVC in use on the node whose unflushed writes would survive. */
export async function assertPowerLossSupported(client: Client, node: string): Promise<void> {
  const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` });
  const active = items.filter(({ status }) => !ENDED.includes(status?.phase ?? ''));
  for (const key of new Set(active.flatMap(claimKeys))) {
    const volume = await volumeOf(client, key);
    if (!volume || (hasOwnDisk(volume) && !isBlock(volume))) continue;
    throw new Error(
      `the volume of PVC ${key} ${formOf(volume)}, so its unflushed writes cannot be dropped; ` +
        'use --stop to turn the node off and keep them',
    );
  }
}

const ENDED = ['Succeeded', 'Failed'];

function formOf(volume: PersistentVolume): string {
  if (isBlock(volume)) return 'is a raw block device';
  return volume.spec?.csi ? 'belongs to a CSI driver' : 'is a directory (see `ordinal doctor`)';
}

async function volumeOf(client: Client, claimKey: string): Promise<PersistentVolume | undefined> {
  const claims = client.resource(persistentVolumeClaims);
  const claim = await claims.get(splitKey(claimKey)).catch(ignoring(isNotFound));
  const name = claim?.spec?.volumeName;
  if (!name) return undefined;
  return await client.resource(persistentVolumes).get({ name }).catch(ignoring(isNotFound));
}
