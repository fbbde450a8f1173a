// Decides which `local` PersistentVolume may write to a folder that is the path of several, on
// different nodes. On Kubernetes each node would have a folder of its own.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';

/** On a PersistentVolume: the folder of the machine that has its data. */
export const OWNED_FOLDER = 'ordinal.dev/owned-folder';

export const ownsFolder = ({ metadata }: PersistentVolume, folder: string) =>
  metadata.annotations?.[OWNED_FOLDER] === folder;

/**
 * The rival that keeps `volume` out of the folder, if any. The volume that was mounted there keeps
 * it. Until then it is the oldest one that has had a PVC, because that may have data there.
 */
export function precedingOwner(
  volume: PersistentVolume,
  { rivals, folder }: { rivals: readonly PersistentVolume[]; folder: string },
): PersistentVolume | undefined {
  const rankOf = (one: PersistentVolume) =>
    `${ownsFolder(one, folder) ? 0 : 1} ${one.metadata.creationTimestamp} ${nameOf(one)}`;
  const [first] = [volume, ...rivals.filter((one) => ownsFolder(one, folder) || one.spec?.claimRef)]
    .map((one) => ({ one, rank: rankOf(one) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1));
  return first?.one === volume ? undefined : first?.one;
}
