// The volume bound to a PVC: a directory of this node (`local`, `hostPath`) or a CSI volume.
import { basename } from 'node:path';
import { matchesNodeSelector } from '../../../core/api/core/node/node-affinity.ts';
import { foreignClaimFault } from '../../../core/api/core/volume/claims-of-pod.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isExclusiveDisk } from '../../../core/api/storage/cloud-disk.ts';
import {
  hasOwnDisk,
  isBlock,
  isLocallyProvisioned,
  LOCAL_PROVISIONER,
  PROVISIONED_BY,
} from '../../../core/api/storage/volume-disk.ts';
import { exists } from '../../../core/base/path-exists.ts';
import type { CsiVolumes } from '../csi/csi-volumes.ts';
import { csiVolumeOfPersistentVolume } from '../plan/csi-volume.ts';
import type { CloudDisks } from './cloud-disks.ts';
import { prepareHostPath } from './host-path.ts';
import { mountedPath, type NodeMount } from './node-mounts.ts';
import type { ObjectReader } from './object-reader.ts';
import { provideDirectory, emptyVolumeSettings } from './volume-directory.ts';
import { diskFile, type VolumeDisks } from './volume-disks.ts';
import { VolumeError } from './volume-error.ts';
import type { VolumeUsers } from './volume-users.ts';

export interface ClaimSources {
  readonly reader: ObjectReader;
  /** Undefined if disk images cannot be mounted. */
  readonly disks?: VolumeDisks | undefined;
  readonly csi?: Pick<CsiVolumes, 'publish' | 'grow'> | undefined;
  readonly cloud?: Pick<CloudDisks, 'acquire'> | undefined;
  readonly users: VolumeUsers;
  readonly nodeName: string;
  readonly mounts?: readonly NodeMount[] | undefined;
}

export const CSI_NEEDS_SANDBOX_MESSAGE =
  'CSI volumes require sandboxed pods (see `ordinal doctor`)';

export interface ClaimedDirectory {
  readonly path: string;
  /** `fsGroup` applies to local volumes, not to host paths. */
  readonly ownable: boolean;
  /** `path` is a block device. */
  readonly isDevice?: boolean;
  /** The node's mount is read-only. */
  readonly isReadOnly?: boolean;
  /** The PersistentVolume, if a user has chosen its path and pods may write to it. */
  readonly handWritten?: PersistentVolume | undefined;
  /** See MountedVolume. */
  readonly requireAttached?: () => void;
}

/** The PVC and its bound PV. Throws VolumeError if either is missing. */
async function boundVolume(
  reader: ObjectReader,
  namespace: string,
  name: string,
): Promise<{ claim: PersistentVolumeClaim; volume: PersistentVolume }> {
  const claim = await reader.claim({ namespace, name });
  if (claim === undefined) throw new VolumeError(`persistentvolumeclaim "${name}" not found`);
  const volumeName = claim.spec?.volumeName ?? '';
  if (claim.status?.phase !== 'Bound' || volumeName === '') {
    throw new VolumeError(`PVC ${namespace}/${name} is not bound`);
  }
  const volume = await reader.volume(volumeName);
  if (volume === undefined) throw new VolumeError(`persistentvolume "${volumeName}" not found`);
  const owner = volume.spec?.claimRef?.uid;
  if (owner !== undefined && owner !== claim.metadata.uid) {
    throw new VolumeError(`volume ${volumeName} is bound to a PVC other than ${name}`);
  }
  return { claim, volume };
}

/** Checks node affinity and access modes, because a pod with `nodeName` bypasses the scheduler. */
async function requireAccess(
  volume: PersistentVolume,
  { reader, users, nodeName }: ClaimSources,
  { podUid, link }: { podUid: string; link: string },
): Promise<void> {
  const { nodeAffinity, accessModes = [], local } = volume.spec ?? {};
  const node = nodeAffinity?.required && (await reader.node(nodeName));
  if (nodeAffinity?.required && !(node && matchesNodeSelector(nodeAffinity.required, node))) {
    throw new VolumeError(
      `volume ${nameOf(volume)} is not available on this node: no matching NodeSelectorTerms`,
    );
  }
  const alone = accessModes.length === 1 && accessModes[0] === 'ReadWriteOncePod';
  if (local && !(await users.add(local.path, { podUid, link, alone }))) {
    const what =
      'volume uses the ReadWriteOncePod access mode and is already in use by another pod';
    throw new VolumeError(what);
  }
}

export interface ClaimUse {
  readonly claimName: string;
  readonly link: string;
  readonly readOnly: boolean;
  /** An earlier sync already mounted it for the pod. */
  readonly running: boolean;
}

/**
 * The directory behind a PVC, created on first use. `link` is the symlink that records the pod's
 * use of it.
 */
export async function claimedDirectory(
  sources: ClaimSources,
  pod: Pod,
  use: ClaimUse,
): Promise<ClaimedDirectory> {
  const { reader, cloud } = sources;
  const { claim, volume } = await boundVolume(reader, namespaceOf(pod), use.claimName);
  const foreign = foreignClaimFault(pod, claim);
  if (foreign) throw new VolumeError(foreign);
  const bound = { ...use, claim, volume };
  if (!isExclusiveDisk(volume)) {
    const handWritten = isHandWrittenAndWritable(volume) ? volume : undefined;
    return { ...(await provideVolume(sources, pod, bound)), handWritten };
  }
  if (!cloud) throw new VolumeError('cloud disks cannot be attached to this node');
  const requireAttached = await cloud.acquire(uidOf(pod), nameOf(volume), basename(use.link));
  return { ...(await provideVolume(sources, pod, bound)), requireAttached };
}

export function isHandWrittenAndWritable(volume: PersistentVolume): boolean {
  const { csi, accessModes = [] } = volume.spec ?? {};
  const isWritable = accessModes.some((mode) => mode !== 'ReadOnlyMany');
  return !csi && !isLocallyProvisioned(volume) && isWritable;
}

async function provideVolume(
  sources: ClaimSources,
  pod: Pod,
  use: ClaimUse & { claim: PersistentVolumeClaim; volume: PersistentVolume },
): Promise<ClaimedDirectory> {
  const { disks, csi } = sources;
  const { claim, volume, link, readOnly, running } = use;
  const empty = emptyVolumeSettings(volume);
  const { local, hostPath } = volume.spec ?? {};
  await requireAccess(volume, sources, { podUid: uidOf(pod), link });
  if (local !== undefined && isBlock(volume)) {
    const path = await localDevice(volume, disks, { podUid: uidOf(pod), readOnly });
    return { path, ownable: false, isDevice: true };
  }
  if (local !== undefined && hasOwnDisk(volume)) {
    if (disks === undefined) throw noDisks(volume);
    const isWritable = await disks.attach(local.path, local.fsType ?? '', uidOf(pod), empty);
    return { path: local.path, ownable: isWritable };
  }
  const onNode = isLocallyProvisioned(volume) ? undefined : (local ?? hostPath)?.path;
  const mounted = onNode && mountedPath(onNode, sources.mounts);
  if (mounted) {
    // The directory is the user's, so its ownership is not changed.
    await prepareHostPath(mounted.hostPath, hostPath?.type);
    return { path: mounted.hostPath, ownable: false, isReadOnly: mounted.readOnly };
  }
  if (local !== undefined) {
    if (local.fsType !== undefined && (await exists(diskFile(local.path)))) throw notMarked(volume);
    await provideDirectory(local.path, empty);
    return { path: local.path, ownable: true };
  }
  if (hostPath !== undefined) {
    await prepareHostPath(hostPath.path, hostPath.type);
    return { path: hostPath.path, ownable: false };
  }
  const ofDriver = csiVolumeOfPersistentVolume(volume, readOnly);
  if (ofDriver !== undefined) {
    if (csi === undefined) throw new VolumeError(CSI_NEEDS_SANDBOX_MESSAGE);
    const published = await csi.publish(pod, ofDriver, running);
    await csi.grow(pod, ofDriver, { claim, storage: volume.spec?.capacity?.['storage'] ?? '0' });
    return published;
  }
  throw new VolumeError(`volume ${nameOf(volume)} is not a local, hostPath or csi volume`);
}

/** The device of a block volume: its disk's loop device, or the one at `local.path`. */
async function localDevice(
  volume: PersistentVolume,
  disks: VolumeDisks | undefined,
  user: { podUid: string; readOnly: boolean },
): Promise<string> {
  const path = volume.spec?.local?.path ?? '';
  if (!isLocallyProvisioned(volume)) {
    await prepareHostPath(path, 'BlockDevice');
    return path;
  }
  if (disks === undefined) throw noDisks(volume);
  return await disks.attachRaw(path, user);
}

/**
 * The error for a PV that has a disk image but lacks the provisioner annotation. Without it, the
 * pod would start with an empty directory instead of its data.
 */
function notMarked(volume: PersistentVolume): VolumeError {
  const annotation = `${PROVISIONED_BY}=${LOCAL_PROVISIONER}`;
  return new VolumeError(
    `volume ${nameOf(volume)} has a disk, but lacks the annotation ${annotation}`,
  );
}

function noDisks(volume: PersistentVolume): VolumeError {
  const why = 'is a disk image, which cannot be mounted on this machine (see `ordinal doctor`)';
  return new VolumeError(`volume ${nameOf(volume)} ${why}`);
}
