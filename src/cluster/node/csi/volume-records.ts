// Records the CSI volumes of each pod in a file beside their mount points. A restarted kubelet
// finds them by that file, and some drivers read it.
import { mkdir, readdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CsiIdentity } from '../../../core/api/storage/csi-volume.ts';
import type { CsiVolume } from '../plan/csi-volume.ts';

/** The field names are those of upstream's kubelet. */
interface VolumeData {
  readonly specVolID: string;
  readonly volumeHandle: string;
  readonly driverName: string;
  readonly nodeName: string;
  /** The name of the VolumeAttachment. Empty if the driver does not attach volumes. */
  readonly attachmentID: string;
  readonly volumeLifecycleMode: 'Persistent' | 'Ephemeral';
  /** Not in upstream's format. */
  readonly isBlock?: boolean;
}

export interface CsiVolumeRecord extends CsiIdentity {
  readonly podUid: string;
  readonly name: string;
  readonly attachmentID: string;
  readonly lifecycle: 'Persistent' | 'Ephemeral';
  readonly isBlock: boolean;
}

const CSI_VOLUMES = 'kubernetes.io~csi';
const DATA_FILE = 'vol_data.json';

export class VolumeRecords {
  readonly #podsDirectory: string;
  #recalled: Promise<CsiVolumeRecord[]> | undefined;

  constructor(podsDirectory: string) {
    this.#podsDirectory = podsDirectory;
  }

  /** Includes the records from before a restart. */
  all(): Promise<CsiVolumeRecord[]> {
    return (this.#recalled ??= this.#recall());
  }

  async ofPod(podUid: string): Promise<CsiVolumeRecord[]> {
    return (await this.all()).filter((record) => record.podUid === podUid);
  }

  /** The directory at which the driver mounts the volume. */
  mountPath({ podUid, name }: Pick<CsiVolumeRecord, 'podUid' | 'name'>): string {
    return join(this.#directory(podUid, name), 'mount');
  }

  /** Records a pod's volume. Call this before the first driver call for that volume. */
  async add(
    podUid: string,
    volume: CsiVolume,
    attachment: { nodeName: string; attachmentID: string },
  ): Promise<void> {
    const { name, driver, volumeHandle, lifecycle, isBlock } = volume;
    const records = await this.all();
    if (records.some((record) => record.podUid === podUid && record.name === name)) return;
    const data: VolumeData = {
      specVolID: name,
      volumeHandle,
      driverName: driver,
      ...attachment,
      volumeLifecycleMode: lifecycle,
      ...(isBlock ? { isBlock } : {}),
    };
    const directory = this.#directory(podUid, name);
    await mkdir(directory, { recursive: true, mode: 0o750 });
    await writeFile(join(directory, DATA_FILE), JSON.stringify(data), { mode: 0o600 });
    records.push({ podUid, name, driver, volumeHandle, lifecycle, isBlock, ...attachment });
  }

  /** Deletes the record. Call this after the driver has unpublished the volume. */
  async remove(record: CsiVolumeRecord): Promise<void> {
    // Never delete recursively, because the volume may still be mounted.
    await rmdir(this.mountPath(record)).catch(() => {});
    const directory = this.#directory(record.podUid, record.name);
    await rm(join(directory, DATA_FILE), { force: true });
    await rmdir(directory).catch(() => {});
    const records = await this.all();
    records.splice(records.indexOf(record), 1);
  }

  #directory(podUid: string, name: string): string {
    return join(this.#podsDirectory, podUid, 'volumes', CSI_VOLUMES, name);
  }

  async #recall(): Promise<CsiVolumeRecord[]> {
    const records: CsiVolumeRecord[] = [];
    for (const podUid of await readdir(this.#podsDirectory).catch(() => [])) {
      const directory = join(this.#podsDirectory, podUid, 'volumes', CSI_VOLUMES);
      for (const name of await readdir(directory).catch(() => [])) {
        const text = await readFile(join(directory, name, DATA_FILE), 'utf8').catch(() => '');
        // A crash may have truncated the record. The driver had not been called yet in that case.
        const data = parse(text);
        if (data === undefined) continue;
        const { driverName: driver, volumeLifecycleMode: lifecycle, isBlock, ...rest } = data;
        records.push({ podUid, name, driver, lifecycle, isBlock: isBlock === true, ...rest });
      }
    }
    return records;
  }
}

function parse(text: string): VolumeData | undefined {
  try {
    return JSON.parse(text) as VolumeData;
  } catch {
    return undefined;
  }
}
