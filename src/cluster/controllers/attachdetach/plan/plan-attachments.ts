// Plans the attachments and detachments of a CSI volume or a cloud disk. Pure.
import { TAINT } from '../../../../core/api/core/node/taint.ts';
import type {
  CSIDriver,
  Node,
  PersistentVolume,
  Pod,
  VolumeAttachment,
} from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { attachmentIdentityOf, isCloudDisk } from '../../../../core/api/storage/cloud-disk.ts';
import {
  attachmentName,
  needsAttachment,
  uniqueVolumeName,
  type CsiIdentity,
} from '../../../../core/api/storage/csi-volume.ts';

export interface VolumeView {
  /** Undefined when it is gone. */
  readonly volume: PersistentVolume | undefined;
  readonly driver: CSIDriver | undefined;
  /** The pods that use the volume's PVC. */
  readonly pods: readonly Pod[];
  readonly attachments: readonly VolumeAttachment[];
  readonly nodeOf: (name: string) => Node | undefined;
  /** The attachments that have been unneeded for so long that they are detached by force. */
  readonly overdue: ReadonlySet<string>;
}

export interface AttachmentPlan {
  readonly attach: readonly VolumeAttachment[];
  readonly detach: readonly VolumeAttachment[];
  /** Unneeded attachments whose nodes still have the volume mounted. */
  readonly mounted: readonly VolumeAttachment[];
  /** Pods that have to wait until the volume is detached from another node. */
  readonly refused: readonly Pod[];
}

/** Matches the names of our attachments. Third-party ones are left alone. */
const OUR_NAME = /^csi-[0-9a-f]{64}$/;

export function planAttachments(view: VolumeView): AttachmentPlan {
  const { volume, driver, attachments, nodeOf, overdue } = view;
  const csi = attachmentIdentityOf(volume);
  const users = csi && needsAttachment(driver) ? view.pods.filter(isUser) : [];
  const wanted = new Set(users.map(({ spec }) => spec?.nodeName ?? ''));
  const unwanted = attachments.filter(
    ({ metadata, spec }) =>
      !wanted.has(spec.nodeName) &&
      metadata.deletionTimestamp === undefined &&
      OUR_NAME.test(metadata.name ?? ''),
  );
  const isMounted = (attachment: VolumeAttachment) =>
    !overdue.has(nameOf(attachment)) && hasMounted(nodeOf(attachment.spec.nodeName), csi);
  const missing = [...wanted].filter(
    (node) => !attachments.some(({ spec }) => spec.nodeName === node),
  );
  const isTaken = volume !== undefined && attachments.length > 0 && !isForMany(volume);
  // If two nodes need an exclusive volume at once, the first one gets it.
  const allowed = isTaken ? [] : volume && !isForMany(volume) ? missing.slice(0, 1) : missing;
  return {
    attach: volume && csi ? allowed.map((node) => newAttachment(volume, csi, node)) : [],
    detach: unwanted.filter((attachment) => !isMounted(attachment)),
    mounted: unwanted.filter(isMounted),
    refused: users.filter(({ spec }) => {
      const node = spec?.nodeName ?? '';
      return missing.includes(node) && !allowed.includes(node);
    }),
  };
}

/**
 * True for a scheduled pod that has not ended. This includes terminating pods, which still need
 * their volumes.
 */
function isUser({ spec, status }: Pod): boolean {
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return (spec?.nodeName ?? '') !== '' && !hasEnded;
}

function isForMany(volume: PersistentVolume): boolean {
  if (isCloudDisk(volume)) return false;
  const modes = volume.spec?.accessModes ?? [];
  return modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany');
}

/** A deleted or out-of-service node counts as having nothing mounted. */
function hasMounted(node: Node | undefined, csi: CsiIdentity | undefined): boolean {
  if (node === undefined || isTerminating(node)) return false;
  if ((node.spec?.taints ?? []).some(({ key }) => key === TAINT.outOfService)) return false;
  const inUse = node.status?.volumesInUse ?? [];
  return csi !== undefined && inUse.includes(uniqueVolumeName(csi));
}

function newAttachment(
  volume: PersistentVolume,
  { driver, volumeHandle }: CsiIdentity,
  nodeName: string,
): VolumeAttachment {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: attachmentName({ driver, volumeHandle }, nodeName) },
    spec: { attacher: driver, nodeName, source: { persistentVolumeName: nameOf(volume) } },
  };
}
