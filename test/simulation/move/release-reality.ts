// What really runs, with the rules for a release: no PVC is written in both clusters, and the pods
// that move together never run in both at once.
import { Reality, type PodProcess } from '../reality.ts';
import type { World } from '../world.ts';

/** The names of nodes begin with that of their cluster. */
export const clusterOf = ({ node }: PodProcess) => node.split('-')[0];

export interface ReleaseRealityOptions {
  /** By the key of a pod. */
  readonly movesTogether: (podKey: string) => boolean;
  readonly onStart: (process: PodProcess) => void;
}

export class ReleaseReality extends Reality {
  readonly #world: World;
  readonly #options: ReleaseRealityOptions;

  constructor(world: World, options: ReleaseRealityOptions) {
    super(world);
    this.#world = world;
    this.#options = options;
  }

  override start(process: PodProcess): void {
    super.start(process);
    const { movesTogether, onStart } = this.#options;
    onStart(process);
    const abroad = [...this.processes.values()].filter(
      (one) => clusterOf(one) !== clusterOf(process),
    );
    const where = (other: PodProcess) =>
      [process, other].map(({ podKey, node }) => `${podKey} on ${node}`).join(', ');
    const writer = abroad.find(({ volumes }) =>
      [...volumes.keys()].some((claim) => process.volumes.has(claim)),
    );
    if (writer) this.#world.fail('oneClusterWritesClaim', where(writer));
    const other = abroad.find(
      ({ podKey }) => movesTogether(podKey) && movesTogether(process.podKey),
    );
    if (other) this.#world.fail('oneClusterAtATime', where(other));
  }
}
