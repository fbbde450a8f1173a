// The naming conventions for CSI volumes that controllers and kubelets share.
import { createHash } from 'node:crypto';
import type { CSIDriver } from '../generated/types.ts';

/** Identifies a volume to its CSI driver. */
export interface CsiIdentity {
  readonly driver: string;
  readonly volumeHandle: string;
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Name of the VolumeAttachment of a volume to a node. */
export function attachmentName({ driver, volumeHandle }: CsiIdentity, nodeName: string): string {
  return `csi-${sha256(volumeHandle + driver + nodeName)}`;
}

/** The name of a volume in `status.volumesInUse` of a Node. */
export function uniqueVolumeName({ driver, volumeHandle }: CsiIdentity): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}

/** Attachment is the default, also for a driver without a CSIDriver object. */
export function needsAttachment(driver: CSIDriver | undefined): boolean {
  return driver?.spec?.attachRequired !== false;
}
