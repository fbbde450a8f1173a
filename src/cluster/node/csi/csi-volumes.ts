// Mounts and unmounts CSI volumes: each is staged once on the node, and published for each pod.
import { mkdir, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CSIDriver, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import {
  attachmentName,
  needsAttachment,
  sha256,
  uniqueVolumeName,
  type CsiIdentity,
} from '../../../core/api/storage/csi-volume.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { KUBELET_DIRECTORY, pathOnMachine, PLUGINS } from '../kubelet-directory.ts';
import {
  claimAfterExpansion,
  appliesFsGroup,
  unsupportedLifecycleMessage,
  type CsiVolume,
} from '../plan/csi-volume.ts';
import { podDirectories } from '../pod-directories.ts';
import type { PodEvents } from '../pod-events.ts';
import { KeyedQueue } from '../volume/keyed-queue.ts';
import type { ObjectReader } from '../volume/object-reader.ts';
import { VolumeError } from '../volume/volume-error.ts';
import { CAPABILITY, NODE_UNPUBLISH_VOLUME, NODE_UNSTAGE_VOLUME } from './csi-messages.ts';
import {
  expandVolume,
  publishVolume,
  stageVolume,
  type SecretAndTokenSources,
} from './driver-calls.ts';
import type { CsiDriver } from './plugin-registry.ts';
import { VolumeRecords, type CsiVolumeRecord } from './volume-records.ts';

export interface CsiVolumesOptions extends SecretAndTokenSources {
  readonly nodeName: string;
  /** The kubelet's directory, which pods see as /var/lib/kubelet. */
  readonly directory: string;
  readonly reader: ObjectReader;
  readonly events: PodEvents;
  /** Undefined while it is not registered. */
  readonly driver: (name: string) => CsiDriver | undefined;
  /** Tells the cluster at once which volumes are in use. */
  readonly reportInUse: () => Promise<void>;
  readonly updateClaimStatus: (claim: PersistentVolumeClaim) => Promise<void>;
}

export interface PublishedVolume {
  readonly path: string;
  /** True if the pod's fsGroup should be applied to its files. */
  readonly ownable: boolean;
  /** `path` is a block device. */
  readonly isDevice: boolean;
}

type PlacedVolume = Pick<CsiVolumeRecord, 'name' | 'lifecycle' | 'isBlock'> & CsiIdentity;

const DEVICES = `${PLUGINS}/kubernetes.io/csi/volumeDevices`;

/** Methods throw VolumeError, GrpcError of drivers and StatusError of the API. */
export class CsiVolumes {
  readonly #options: CsiVolumesOptions;
  readonly #records: VolumeRecords;
  readonly #turns = new KeyedQueue();

  constructor(options: CsiVolumesOptions) {
    this.#options = options;
    this.#records = new VolumeRecords(podDirectories(options.directory).podsDirectory);
  }

  /** As nodes list them in `volumesInUse`. */
  async inUse(): Promise<string[]> {
    const attached = (await this.#records.all()).filter(({ attachmentID }) => attachmentID !== '');
    return [...new Set(attached.map(uniqueVolumeName))].toSorted();
  }

  /**
   * Stages and publishes a volume for a pod. Idempotent. If the pod is already `running`, only
   * drivers that set `requiresRepublish` are called again.
   */
  async publish(pod: Pod, volume: CsiVolume, running: boolean): Promise<PublishedVolume> {
    const { reader, nodeName, reportInUse } = this.#options;
    const podUid = uidOf(pod);
    const published = { path: this.#pathOf(podUid, volume), isDevice: volume.isBlock };
    const about = await reader.csiDriver(volume.driver);
    const known = (await this.#records.ofPod(podUid)).some(({ name }) => name === volume.name);
    const isSettled = running && known;
    if (isSettled && about?.spec?.requiresRepublish !== true)
      return { ...published, ownable: false };
    const refusal = unsupportedLifecycleMessage(volume, about);
    if (refusal !== undefined) throw new VolumeError(refusal);
    const driver = this.#driver(volume.driver);
    const publishContext = await this.#attached(volume, about);
    const publication = { ...this.#places(podUid, volume, driver), pod, about, publishContext };
    await this.#turns.take(uniqueVolumeName(volume), async () => {
      const attachmentID = isAttached(volume, about) ? attachmentName(volume, nodeName) : '';
      await this.#records.add(podUid, volume, { nodeName, attachmentID });
      // Report the volume as in use before mounting it, so that the attach/detach controller does
      // not detach it.
      if (!known && attachmentID !== '') await reportInUse();
      const { stagingTargetPath } = publication;
      if (stagingTargetPath !== '' && !isSettled) {
        const onMachine = pathOnMachine(stagingTargetPath, this.#options.directory);
        await mkdir(onMachine, { recursive: true, mode: 0o750 });
        await stageVolume(this.#options, publication);
      }
      if (volume.isBlock) await mkdir(dirname(published.path), { recursive: true, mode: 0o750 });
      await publishVolume(this.#options, publication);
    });
    const driverGives = driver.capabilities.has(CAPABILITY.VOLUME_MOUNT_GROUP);
    return { ...published, ownable: !isSettled && !driverGives && appliesFsGroup(volume, about) };
  }

  /** Expands the file system, after the driver's controller has expanded the volume. */
  async grow(
    pod: Pod,
    volume: CsiVolume,
    { claim, storage }: { claim: PersistentVolumeClaim; storage: string },
  ): Promise<void> {
    const { events, updateClaimStatus } = this.#options;
    const grown = claimAfterExpansion(claim, storage);
    if (grown === undefined) return;
    const what = `for volume "${volume.name}"`;
    try {
      const driver = this.#driver(volume.driver);
      const publication = { ...this.#places(uidOf(pod), volume, driver), pod };
      await expandVolume(this.#options, publication, grown.bytes);
      await updateClaimStatus(grown.claim);
      const message = `MountVolume.NodeExpandVolume succeeded ${what}`;
      events.normal(pod, 'FileSystemResizeSuccessful', message);
    } catch (error) {
      // The pod continues with the old size.
      const message = `NodeExpandVolume failed ${what}: ${errorMessage(error)}`;
      events.warning(pod, 'VolumeResizeFailed', message);
    }
  }

  /** Unpublishes all volumes of the pod, including those from before a restart. */
  async release(podUid: string): Promise<void> {
    const records = await this.#records.ofPod(podUid);
    for (const record of records) {
      try {
        await this.#turns.take(uniqueVolumeName(record), () => this.#release(record));
      } catch (error) {
        const what = `UnmountVolume.TearDown failed for volume "${record.name}"`;
        const message = `${what} : ${errorMessage(error)}`;
        // The error is marked as waiting, because driver errors during unmounting are often
        // temporary.
        throw new VolumeError(message, { cause: error, isWaiting: true });
      }
    }
    const wasAttached = records.some(({ attachmentID }) => attachmentID !== '');
    if (wasAttached) await this.#options.reportInUse();
  }

  async #release(record: CsiVolumeRecord): Promise<void> {
    const { volumeHandle: volumeId, podUid } = record;
    const driver = this.#driver(record.driver);
    const { stagingTargetPath, targetPath } = this.#places(podUid, record, driver);
    await driver.call(NODE_UNPUBLISH_VOLUME, { volumeId, targetPath });
    const others = (await this.#records.all()).filter(
      (other) => other !== record && uniqueVolumeName(other) === uniqueVolumeName(record),
    );
    if (stagingTargetPath !== '' && others.length === 0) {
      await driver.call(NODE_UNSTAGE_VOLUME, { volumeId, stagingTargetPath });
      const onMachine = pathOnMachine(stagingTargetPath, this.#options.directory);
      // Never delete recursively, because the volume may still be mounted.
      for (const path of [onMachine, dirname(onMachine)]) await rmdir(path).catch(() => {});
    }
    if (record.isBlock) await rmdir(dirname(this.#pathOf(podUid, record))).catch(() => {});
    await this.#records.remove(record);
  }

  #driver(name: string): CsiDriver {
    const driver = this.#options.driver(name);
    if (driver) return driver;
    const message = `driver name ${name} not found in the list of registered CSI drivers`;
    throw new VolumeError(message, { isWaiting: true });
  }

  /** The staging and target paths, as the driver sees them. */
  #places<V extends PlacedVolume>(podUid: string, volume: V, driver: CsiDriver) {
    const { capabilities } = driver;
    const isStaged =
      volume.lifecycle === 'Persistent' && capabilities.has(CAPABILITY.STAGE_UNSTAGE_VOLUME);
    const path = this.#pathOf(podUid, volume);
    const targetPath = `${KUBELET_DIRECTORY}${path.slice(this.#options.directory.length)}`;
    return { volume, driver, targetPath, stagingTargetPath: isStaged ? stagingPath(volume) : '' };
  }

  /** The path on the host. As with a kubelet, block devices are below the plugins directory. */
  #pathOf(podUid: string, { name, isBlock }: PlacedVolume): string {
    if (!isBlock) return this.#records.mountPath({ podUid, name });
    return join(this.#options.directory, DEVICES, 'publish', name, podUid);
  }

  /** Returns the attachment's publish context, and throws while the volume is not attached yet. */
  async #attached(
    volume: CsiVolume,
    about: CSIDriver | undefined,
  ): Promise<Readonly<Record<string, string>>> {
    if (!isAttached(volume, about)) return {};
    const { nodeName, reader } = this.#options;
    const { status } = (await reader.attachment(attachmentName(volume, nodeName))) ?? {};
    if (status?.attached === true) return status.attachmentMetadata ?? {};
    const failure = status?.attachError?.message;
    if (failure !== undefined) throw new VolumeError(`it could not be attached: ${failure}`);
    const message = `volume ${volume.name} is not attached to this node by ${volume.driver} yet`;
    throw new VolumeError(message, { isWaiting: true });
  }
}

function isAttached({ lifecycle }: CsiVolume, about: CSIDriver | undefined): boolean {
  return lifecycle === 'Persistent' && needsAttachment(about);
}

function stagingPath({ driver, volumeHandle, name, isBlock }: PlacedVolume): string {
  if (isBlock) return `${KUBELET_DIRECTORY}/${DEVICES}/staging/${name}`;
  const directory = `${KUBELET_DIRECTORY}/${PLUGINS}/kubernetes.io/csi/${driver}`;
  return `${directory}/${sha256(volumeHandle)}/globalmount`;
}
