// Tracks which pods use which local volumes. Each use is also a symlink in the pod's volumes
// directory, so that it survives a server restart.
import { mkdir, readdir, readlink, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';

export interface LinkedVolume {
  readonly path: string;
  readonly podUid: string;
}

/** The volumes that the pods of a node have, whether or not its kubelet is running. */
export async function linkedVolumes(podsDirectory: string): Promise<LinkedVolume[]> {
  const found: LinkedVolume[] = [];
  for (const podUid of await readdir(podsDirectory).catch(() => [])) {
    const directory = join(podsDirectory, podUid, 'volumes');
    const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
    for (const entry of entries.filter((candidate) => candidate.isSymbolicLink())) {
      found.push({ path: await readlink(join(directory, entry.name)), podUid });
    }
  }
  return found;
}

export class VolumeUsers {
  /** Uids of pods by the path of a volume. */
  readonly #users = new Map<string, Set<string>>();

  /** Finds the links of an earlier server, and resolves with them. */
  async recall(podsDirectory: string): Promise<LinkedVolume[]> {
    const found = await linkedVolumes(podsDirectory);
    for (const { path, podUid } of found) this.#usersOf(path).add(podUid);
    return found;
  }

  /**
   * Records that a pod uses the volume; call this before the pod gets it. Returns false if `alone`
   * is set and another pod uses the volume.
   */
  async add(
    path: string,
    { podUid, link, alone }: { podUid: string; link: string; alone: boolean },
  ): Promise<boolean> {
    const users = this.#usersOf(path);
    if (alone && [...users].some((uid) => uid !== podUid)) return false;
    users.add(podUid);
    await mkdir(dirname(link), { recursive: true });
    await symlink(path, link).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
    return true;
  }

  release(podUid: string): void {
    for (const [path, users] of this.#users) {
      if (users.delete(podUid) && users.size === 0) this.#users.delete(path);
    }
  }

  #usersOf(path: string): Set<string> {
    const users = this.#users.get(path) ?? new Set();
    this.#users.set(path, users);
    return users;
  }
}
