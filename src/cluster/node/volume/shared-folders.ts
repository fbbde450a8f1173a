// All nodes share the machine's files, so two volumes with the same path on different nodes are one
// folder. On Kubernetes they would be two. The kubelets of a cluster report their mounts here.
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';

/** Events expire after an hour. Kubelets report each mount again whenever they refresh it. */
const REPEAT_MS = 30 * 60_000;

export interface FolderUse {
  /** The real path on the machine. */
  readonly folder: string;
  readonly podUid: string;
  readonly node: string;
  /** The name of the PersistentVolume. */
  readonly volume: string;
  /** Records a warning about the pod. */
  readonly warn: (message: string) => void;
}

export class SharedFolders {
  readonly #clock: Clock;
  #uses: (FolderUse & { warnedMs?: number })[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records that a pod may write to a folder, and warns of each pod that gets another's files. */
  add(use: FolderUse): void {
    if (!this.#uses.some(({ podUid, volume }) => podUid === use.podUid && volume === use.volume))
      this.#uses.push({ ...use });
    const uses = this.#uses.filter(({ folder }) => folder === use.folder);
    const nowMs = monotonicMs(this.#clock);
    for (const own of uses) {
      const other = uses.find(({ node, volume }) => node !== own.node && volume !== own.volume);
      if (!other || nowMs - (own.warnedMs ?? -Infinity) < REPEAT_MS) continue;
      own.warnedMs = nowMs;
      const places = [own, other].map(({ volume, node }) => `${volume} on ${node}`).toSorted();
      own.warn(
        `the PersistentVolumes ${places.join(' and ')} are the same folder ${own.folder} of this machine, so their pods get each other's data. ` +
          "Give each node a folder of its own with extraMounts in the cluster's configuration file, or give the volumes different paths",
      );
    }
  }

  release(podUid: string): void {
    this.#uses = this.#uses.filter((use) => use.podUid !== podUid);
  }
}
