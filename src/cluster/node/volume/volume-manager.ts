// Sets up and tears down pods' volumes as directories on the node.
import { createHash } from 'node:crypto';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { claimNameOf } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { ImageVolumeSource, Pod, Volume } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../core/api/meta/quantity.ts';
import { VOLUME_FOLDER_SHARED } from '../../../core/api/storage/shared-folder.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Random } from '../../../core/base/random.ts';
import type { CsiVolumes } from '../csi/csi-volumes.ts';
import { inlineVolume, type CsiVolume } from '../plan/csi-volume.ts';
import type { DownwardApiValues } from '../plan/field-ref.ts';
import type { PodEvents } from '../pod-events.ts';
import { writeAtomically, type VolumeFiles } from './atomic-writer.ts';
import { claimedDirectory, CSI_NEEDS_SANDBOX_MESSAGE } from './claim.ts';
import type { CloudDisks } from './cloud-disks.ts';
import { realFolder, type FolderOwners } from './folder-owners.ts';
import { prepareHostPath } from './host-path.ts';
import { mountedPath, type NodeMount } from './node-mounts.ts';
import { resolveHostPath } from './node-paths.ts';
import type { ObjectReader } from './object-reader.ts';
import { applyFsGroup, chownFilesWithOwner, type FsGroupSettings } from './ownership.ts';
import {
  configMapFiles,
  downwardFiles,
  projectedFiles,
  secretFiles,
  type ProjectionContext,
} from './projection.ts';
import type { SharedFolders } from './shared-folders.ts';
import { mountTmpfs, unmountBelow } from './tmpfs.ts';
import type { TokenSource } from './token-source.ts';
import type { VolumeDisks } from './volume-disks.ts';
import { VolumeError } from './volume-error.ts';
import { VolumeUsers } from './volume-users.ts';

export interface MountedVolume {
  readonly hostPath: string;
  /** Host paths to mount inside it, by entry name. */
  readonly entries?: ReadonlyMap<string, string>;
  /** For an image volume, the layers to mount instead of `hostPath`. */
  readonly layers?: readonly string[];
  readonly readOnly: boolean;
  /** `hostPath` is a block device. */
  readonly isDevice?: boolean;
  /** For a cloud disk: throws VolumeError if another node has taken it. */
  readonly requireAttached?: () => void;
}

export type MountedVolumes = ReadonlyMap<string, MountedVolume>;

export interface VolumeManager {
  /**
   * Sets up all volumes of the pod. With `running`, it refreshes the files that come from API
   * objects, such as ConfigMaps, and does not change file ownership. Throws VolumeError naming the
   * first volume that fails.
   */
  mount(pod: Pod, facts: DownwardApiValues, options: { running: boolean }): Promise<MountedVolumes>;
  /** Removes the pod's own volumes and keeps the data of PVCs and host paths. Idempotent. */
  unmount(podUid: string): Promise<void>;
}

export interface VolumeManagerOptions {
  readonly nodeName: string;
  /** Each pod has a directory in it, by its uid. */
  readonly podsDirectory: string;
  readonly reader: ObjectReader;
  readonly tokens: TokenSource;
  readonly clock: Clock;
  readonly random: Random;
  /** Whether the kubelet may chown files. */
  readonly mayChangeOwner: boolean;
  /** Whether the kubelet may mount, in its own mount namespace. */
  readonly mayMount: boolean;
  /** Undefined if disk images cannot be mounted. */
  readonly disks?: VolumeDisks | undefined;
  /** Undefined: pods cannot have cloud disks. */
  readonly cloud?: Pick<CloudDisks, 'acquire' | 'release'> | undefined;
  /** The directory that pods see as /var/lib/kubelet. Undefined if the runtime cannot mount. */
  readonly directory?: string | undefined;
  readonly mounts?: readonly NodeMount[] | undefined;
  /** The same for all nodes of the machine. */
  readonly sharedFolders?: SharedFolders | undefined;
  readonly folderOwners?: FolderOwners | undefined;
  readonly events?: Pick<PodEvents, 'warning'>;
  /** Volumes of external CSI drivers, if supported. */
  readonly csi?: Pick<CsiVolumes, 'publish' | 'grow' | 'release'> | undefined;
  /** The directories of an image's layers. Throws if the image is unavailable. */
  image(pod: Pod, volume: ImageVolumeSource): Promise<readonly string[]>;
}

const MODE_DEFAULT = 0o644;

interface Context extends ProjectionContext {
  readonly options: VolumeManagerOptions;
  readonly users: VolumeUsers;
  /** Digests of the files that the pod's volumes have, by their directories. */
  readonly written: Map<string, string>;
  readonly directory: string;
  readonly running: boolean;
  readonly ownership: (readOnly: boolean) => FsGroupSettings;
}

export function createVolumeManager(options: VolumeManagerOptions): VolumeManager {
  const volumesOf = (podUid: string) => join(options.podsDirectory, podUid, 'volumes');
  const users = new VolumeUsers();
  const writtenFor = new Map<string, Context['written']>();
  let recalled: Promise<void> | undefined;
  /** Recovers which volumes pods were using before a server restart. */
  const recall = () =>
    (recalled ??= users.recall(options.podsDirectory).then((found) => {
      for (const { path, podUid } of found) options.disks?.recall(path, podUid);
    }));
  return {
    async mount(pod, facts, { running }) {
      await recall();
      const mounted = new Map<string, MountedVolume>();
      const written = (running && writtenFor.get(uidOf(pod))) || new Map<string, string>();
      writtenFor.set(uidOf(pod), written);
      for (const volume of pod.spec?.volumes ?? []) {
        const directory = join(volumesOf(uidOf(pod)), volume.name);
        const { reader, tokens } = options;
        const ownership = ownershipOf(pod, options);
        const context = {
          options,
          users,
          written,
          pod,
          facts,
          reader,
          tokens,
          directory,
          ownership,
          running,
        };
        mounted.set(volume.name, await mountVolume(context, volume));
      }
      return mounted;
    },
    async unmount(podUid) {
      await recall();
      await options.csi?.release(podUid);
      options.tokens.forget(podUid);
      writtenFor.delete(podUid);
      // Release disks before removing their symlinks, by which a restarted server would find them.
      await options.disks?.release(podUid);
      users.release(podUid);
      options.sharedFolders?.release(podUid);
      if (options.mayMount) await unmountBelow(volumesOf(podUid));
      await rm(volumesOf(podUid), { recursive: true, force: true });
      await options.cloud?.release(podUid);
    },
  };
}

function ownershipOf(pod: Pod, { mayChangeOwner }: VolumeManagerOptions) {
  const { fsGroup, fsGroupChangePolicy } = pod.spec?.securityContext ?? {};
  const onRootMismatch = fsGroupChangePolicy === 'OnRootMismatch';
  return (readOnly: boolean): FsGroupSettings => ({
    fsGroup,
    onRootMismatch,
    readOnly,
    mayChangeOwner,
  });
}

async function mountVolume(context: Context, volume: Volume): Promise<MountedVolume> {
  try {
    const files = await filesOf(context, volume);
    return files === undefined
      ? await mountDirectory(context, volume)
      : await mountFiles(context, withDefaultUser(files, volume));
  } catch (error) {
    const message = `MountVolume.SetUp failed for volume "${volume.name}" : ${errorMessage(error)}`;
    throw new VolumeError(message, { cause: error });
  }
}

/** The files of a volume that is made of API objects; undefined for other volumes. */
async function filesOf(context: Context, volume: Volume): Promise<VolumeFiles | undefined> {
  const { configMap, secret, downwardAPI, projected } = volume;
  if (configMap !== undefined) {
    const { name = '', items, optional, defaultMode: mode = MODE_DEFAULT } = configMap;
    return configMapFiles(context, { name, items, optional, mode });
  }
  if (secret !== undefined) {
    const { secretName: name = '', items, optional, defaultMode: mode = MODE_DEFAULT } = secret;
    return secretFiles(context, { name, items, optional, mode });
  }
  if (downwardAPI !== undefined) {
    return downwardFiles(context, downwardAPI.items ?? [], downwardAPI.defaultMode ?? MODE_DEFAULT);
  }
  if (projected === undefined) return undefined;
  const mode = projected.defaultMode ?? MODE_DEFAULT;
  const sources = projected.sources ?? [];
  const lists = await Promise.all(
    sources.map((projection) =>
      projectedFiles(context, projection, { mode, defaultUser: projected.defaultUser }),
    ),
  );
  return new Map(lists.flatMap((files) => [...files]));
}

function withDefaultUser(files: VolumeFiles, volume: Volume): VolumeFiles {
  const { configMap, secret, downwardAPI, projected } = volume;
  const user = (configMap ?? secret ?? downwardAPI ?? projected)?.defaultUser;
  if (user === undefined) return files;
  return new Map([...files].map(([path, file]) => [path, { ...file, owner: file.owner ?? user }]));
}

async function mountFiles(context: Context, files: VolumeFiles): Promise<MountedVolume> {
  const { directory, options, ownership, written } = context;
  const mounted = { hostPath: directory, readOnly: true };
  const digest = digestOf(files);
  if (written.get(directory) === digest) return mounted;
  written.delete(directory);
  const version = `..${options.clock.now()}.${options.random.integer(2 ** 31)}`;
  await writeAtomically({
    directory,
    files,
    version,
    async prepare(path) {
      await chownFilesWithOwner(path, files, options);
      await applyFsGroup(path, { ...ownership(true), onRootMismatch: false });
    },
  });
  written.set(directory, digest);
  return mounted;
}

function digestOf(files: VolumeFiles): string {
  const hash = createHash('sha256');
  for (const [path, { content }] of files)
    hash.update(`${content.length} ${path}\0`).update(content);
  return hash.digest('base64');
}

async function mountDirectory(context: Context, volume: Volume): Promise<MountedVolume> {
  const { emptyDir, hostPath, persistentVolumeClaim: claim, image } = volume;
  if (image !== undefined) {
    const layers = await context.options.image(context.pod, image);
    return { hostPath: '', layers, readOnly: true };
  }
  if (hostPath !== undefined) {
    const mounted = mountedPath(hostPath.path, context.options.mounts);
    if (mounted) return await prepareHostPath(mounted.hostPath, hostPath.type).then(() => mounted);
    const place = await resolveHostPath(hostPath, context.options.directory);
    return { ...place, readOnly: false };
  }
  const inline = inlineVolume(context.pod, volume);
  if (inline !== undefined) return mountInline(context, inline);
  const claimName = claimNameOf(context.pod, volume);
  if (claimName !== undefined) {
    return mountClaim(context, {
      name: volume.name,
      claimName,
      readOnly: claim?.readOnly ?? false,
    });
  }
  if (emptyDir === undefined) {
    const source = Object.keys(volume).filter((key) => key !== 'name');
    throw new VolumeError(`volumes of type ${source.join(', ')} are not supported`);
  }
  return mountEmptyDir(context, emptyDir);
}

async function mountEmptyDir(
  { directory, options, ownership }: Context,
  { medium, sizeLimit, mode = 0o777 }: NonNullable<Volume['emptyDir']>,
): Promise<MountedVolume> {
  const mounted = { hostPath: directory, readOnly: false };
  const made = await mkdir(directory, { recursive: true });
  if (made === undefined) return mounted;
  if (medium === 'Memory' && options.mayMount) {
    const limit = sizeLimit === undefined ? 0 : quantityToNumber(parseQuantity(sizeLimit));
    await mountTmpfs(directory, limit > 0 ? limit : undefined);
  }
  await chmod(directory, mode);
  await applyFsGroup(directory, ownership(false));
  return mounted;
}

async function mountInline(context: Context, volume: CsiVolume): Promise<MountedVolume> {
  const { csi } = context.options;
  if (csi === undefined) throw new VolumeError(CSI_NEEDS_SANDBOX_MESSAGE);
  const { path, ownable } = await csi.publish(context.pod, volume, context.running);
  if (ownable) await applyFsGroup(path, context.ownership(false));
  return { hostPath: path, readOnly: volume.readOnly };
}

async function mountClaim(
  context: Context,
  { name, claimName, readOnly }: { name: string; claimName: string; readOnly: boolean },
): Promise<MountedVolume> {
  const sources = { ...context.options, users: context.users };
  const {
    path,
    ownable,
    isReadOnly = false,
    handWritten,
    ...details
  } = await claimedDirectory(sources, context.pod, {
    claimName,
    link: context.directory,
    readOnly,
    running: context.running,
  });
  const { pod, options } = context;
  if (handWritten && !readOnly && !isReadOnly && writesTo(pod, name)) {
    const place = { folder: await realFolder(path), node: options.nodeName };
    if (handWritten.spec?.local) {
      // A pod that already runs stays, and only gets the warning.
      await options.folderOwners?.acquire({ ...place, volume: handWritten }).catch((error) => {
        if (!context.running) throw error;
      });
    }
    options.sharedFolders?.add({
      ...place,
      podUid: uidOf(pod),
      volume: nameOf(handWritten),
      warn: (message) => options.events?.warning(pod, VOLUME_FOLDER_SHARED, message),
    });
  }
  if (ownable && !readOnly && !context.running) await applyFsGroup(path, context.ownership(false));
  return { hostPath: path, readOnly: readOnly || isReadOnly, ...details };
}

const writesTo = ({ spec }: Pod, volume: string) =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .some(({ name, readOnly }) => name === volume && !readOnly);
