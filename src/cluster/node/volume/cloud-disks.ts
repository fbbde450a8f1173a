// The kubelet's part of attaching cloud disks. A pod gets a disk only while the disk is attached to
// the node, and the node reports the disk as in use until the last pod has released it.
import { cloudIdentity } from '../../../core/api/storage/cloud-disk.ts';
import { attachmentName, uniqueVolumeName } from '../../../core/api/storage/csi-volume.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { PodDirectories } from '../pod-directories.ts';
import { DiskHolders } from './disk-holders.ts';
import type { ObjectReader } from './object-reader.ts';
import { VolumeError } from './volume-error.ts';

export interface CloudDisksOptions {
  readonly nodeName: string;
  readonly directories: PodDirectories;
  readonly reader: Pick<ObjectReader, 'attachment'>;
  /** Writes `volumesInUse` of the node now. */
  readonly reportInUse: () => Promise<void>;
}

export class CloudDisks {
  readonly #options: CloudDisksOptions;
  readonly #holders: DiskHolders;

  constructor(options: CloudDisksOptions) {
    this.#options = options;
    this.#holders = new DiskHolders(options.directories);
  }

  /** As nodes list them in `volumesInUse`. */
  async inUse(): Promise<string[]> {
    const names = await this.#holders.all();
    return names.map((name) => uniqueVolumeName(cloudIdentity(name))).toSorted();
  }

  /**
   * Records that the pod holds the disk. Throws VolumeError until the disk is attached. Resolves
   * with a function to call just before a container starts, which throws if another node has taken
   * the disk in the meantime.
   */
  async acquire(podUid: string, volumeName: string, nameInPod: string): Promise<() => void> {
    const holders = this.#holders;
    if (!holders.has(podUid, volumeName)) {
      await this.#requireAttachment(volumeName);
      await holders.add(podUid, volumeName, nameInPod);
      try {
        await this.#options.reportInUse();
        // Checks again, because the disk may have been detached before the controller saw the
        // report.
        await this.#requireAttachment(volumeName);
      } catch (error) {
        await holders.remove(podUid, volumeName);
        throw error;
      }
    }
    return () => {
      if (holders.has(podUid, volumeName)) return;
      throw new VolumeError(`volume ${volumeName} was detached from this node`);
    };
  }

  /** Call it after the pod's disks were unmounted. */
  async release(podUid: string): Promise<void> {
    const names = await this.#holders.ofPod(podUid);
    for (const name of names) await this.#holders.remove(podUid, name);
    // If the API server is unreachable, the next heartbeat reports that the disks were released.
    if (names.length > 0) await this.#options.reportInUse().catch(() => {});
  }

  async #requireAttachment(volumeName: string): Promise<void> {
    const { nodeName, reader } = this.#options;
    const attachment = await reader.attachment(attachmentName(cloudIdentity(volumeName), nodeName));
    if (attachment?.status?.attached === true) return;
    const message = `volume ${volumeName} is not attached to this node yet; see ${quotedCommand('kubectl', 'get', 'volumeattachments')}`;
    throw new VolumeError(message, { isAttaching: true });
  }
}
