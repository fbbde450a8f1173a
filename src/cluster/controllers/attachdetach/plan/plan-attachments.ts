// To which nodes a CSI volume or a cloud disk is to be attached, and which it may leave. Pure.
import { TAINT } from '../../../../core/api/core/node/taint.ts';
import type {
  CSIDriver,
  Node,
  PersistentVolume,
  Pod,
  VolumeAttachment,
} from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { attachedAs, isCloudDisk } from '../../../../core/api/storage/cloud-disk.ts';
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
  /** All that use its claim. */
  readonly pods: readonly Pod[];
  readonly attachments: readonly VolumeAttachment[];
  readonly nodeOf: (name: string) => Node | undefined;
  /** Names of attachments of no use for so long that their nodes are not waited for. */
  readonly overdue: ReadonlySet<string>;
}

export interface AttachmentPlan {
  readonly attach: readonly VolumeAttachment[];
  readonly detach: readonly VolumeAttachment[];
  /** Nobody wants them, but their nodes have them mounted. */
  readonly mounted: readonly VolumeAttachment[];
  /** Pods whose node has to wait until the volume has left another one. */
  readonly refused: readonly Pod[];
}

/** The names that we give them. Third-party ones are left alone. */
const OUR_NAME = /^csi-[0-9a-f]{64}$/;

export function planAttachments(view: VolumeView): AttachmentPlan {
  const { volume, driver, attachments, nodeOf, overdue } = view;
  const csi = attachedAs(volume);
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
  // Two pods that come at once: the first node has it.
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

/** A pod that ends needs its volumes until it is gone. */
function isUser({ spec, status }: Pod): boolean {
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return (spec?.nodeName ?? '') !== '' && !hasEnded;
}

function isForMany(volume: PersistentVolume): boolean {
  if (isCloudDisk(volume)) return false;
  const modes = volume.spec?.accessModes ?? [];
  return modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany');
}

/** A node that is gone, or that somebody has declared dead, has nothing mounted. */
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
