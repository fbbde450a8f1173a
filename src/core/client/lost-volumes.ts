// Tells the volumes that can still be mounted from those that are gone with their node.
import type { PersistentVolume } from '../api/generated/types.ts';
import { ignoring, isForbidden } from '../api/meta/status-error.ts';
import { nodes } from '../api/resources.ts';
import { isPinnedToMissingNode } from '../api/storage/lost-volume.ts';
import type { Client } from './client.ts';
import { listAll } from './list-all.ts';

/** Leaves out the volumes of deleted nodes. All stay if the user may not list nodes. */
export async function withoutLostVolumes(
  client: Client,
  volumes: readonly PersistentVolume[],
): Promise<readonly PersistentVolume[]> {
  if (!volumes.some(({ spec }) => spec?.nodeAffinity)) return volumes;
  const list = await listAll(client.resource(nodes), {}).catch(ignoring(isForbidden));
  return volumes.filter((volume) => !isPinnedToMissingNode(volume, list?.items ?? []));
}
