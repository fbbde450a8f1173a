// Which pods of a node hold which cloud disks. The records are files, so they also exist while the
// node is off, and after a restart of the server:
//   pods/<uid>/disks/<PersistentVolume>   a link whose text is the volume's name in the pod
import { lstatSync } from 'node:fs';
import { mkdir, readdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { PodDirectories } from '../pod-directories.ts';

/** The record has this suffix while the pod's containers are killed. No volume's name has a `_`. */
const REVOKING = '_revoking';

const recordsOf = (directories: PodDirectories, podUid: string) =>
  join(directories.pod(podUid), 'disks');

const namesIn = (directory: string) => readdir(directory).catch((): string[] => []);

export class DiskHolders {
  readonly #directories: PodDirectories;
  /**
   * False once the node is known to hold no cloud disk. Most nodes never have one, and need not
   * search at every heartbeat.
   */
  #mayHaveAny = true;
  #additions = 0;

  constructor(directories: PodDirectories) {
    this.#directories = directories;
  }

  /**
   * Whether the pod holds the disk. This is synchronous, so that a container can be started before
   * the answer changes.
   */
  has(podUid: string, volumeName: string): boolean {
    const record = join(recordsOf(this.#directories, podUid), volumeName);
    return lstatSync(record, { throwIfNoEntry: false }) !== undefined;
  }

  async add(podUid: string, volumeName: string, nameInPod: string): Promise<void> {
    const records = recordsOf(this.#directories, podUid);
    await mkdir(records, { recursive: true });
    await symlink(nameInPod, join(records, volumeName));
    this.#additions += 1;
    this.#mayHaveAny = true;
  }

  async remove(podUid: string, volumeName: string): Promise<void> {
    await rm(join(recordsOf(this.#directories, podUid), volumeName), { force: true });
  }

  async ofPod(podUid: string): Promise<string[]> {
    const names = this.#mayHaveAny ? await namesIn(recordsOf(this.#directories, podUid)) : [];
    return names.filter((name) => !name.endsWith(REVOKING));
  }

  /** The names of all disks that pods of the node hold. */
  async all(): Promise<string[]> {
    if (!this.#mayHaveAny) return [];
    const additions = this.#additions;
    const uids = await namesIn(this.#directories.podsDirectory);
    const names = (await Promise.all(uids.map((uid) => this.ofPod(uid)))).flat();
    if (additions === this.#additions) this.#mayHaveAny = names.length > 0;
    return [...new Set(names)];
  }
}

export interface DiskHolder {
  readonly podUid: string;
  /**
   * Stops the pod from starting containers, calls `stop` to end its running containers, and then
   * removes the record that the pod holds the disk.
   */
  revoke(this: void, stop: () => Promise<void>): Promise<void>;
}

/** The pods that hold the volume's disk, including those whose revocation was interrupted. */
export async function diskHoldersOf(
  directories: PodDirectories,
  volume: PersistentVolume,
): Promise<DiskHolder[]> {
  const holders: DiskHolder[] = [];
  for (const podUid of await namesIn(directories.podsDirectory)) {
    const record = join(recordsOf(directories, podUid), nameOf(volume));
    const revoking = `${record}${REVOKING}`;
    const nameInPod = await readlink(record).catch(() => readlink(revoking).catch(() => undefined));
    if (nameInPod === undefined) continue;
    const revoke = async (stop: () => Promise<void>) => {
      await rename(record, revoking).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT') throw error;
      });
      await stop();
      await rm(join(directories.pod(podUid), 'volumes', nameInPod), { force: true });
      await rm(revoking, { force: true });
    };
    holders.push({ podUid, revoke });
  }
  return holders;
}
