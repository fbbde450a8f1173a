// What really runs, with the rule for a release: its members never run in both clusters at once.
import { Reality, type PodProcess } from '../reality.ts';
import type { World } from '../world.ts';

/** The names of nodes begin with that of their cluster. */
const clusterOf = ({ node }: PodProcess) => node.split('-')[0];

export class ReleaseReality extends Reality {
  readonly #world: World;
  readonly #members: readonly string[];

  /** `members` has the keys of the pods. */
  constructor(world: World, members: readonly string[]) {
    super(world);
    this.#world = world;
    this.#members = members;
  }

  get running(): PodProcess[] {
    return [...this.processes.values()].filter(({ podKey }) => this.#members.includes(podKey));
  }

  override start(process: PodProcess): void {
    super.start(process);
    if (new Set(this.running.map(clusterOf)).size === 1) return;
    const where = this.running.map(({ podKey, node }) => `${podKey} on ${node}`);
    if (where.length > 0) this.#world.fail('oneClusterAtATime', where.join(', '));
  }
}
