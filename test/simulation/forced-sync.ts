// Finds work that waits for an event which never comes. When nothing has changed for a while, a
// sync is forced, and must find nothing that the previous sync did not.
import { nameOf } from '../../src/core/api/meta/object.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import {
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
} from '../../src/core/api/resources.ts';
import type { Plan, Snapshot } from '../../src/statefulset/controller/plan/snapshot.ts';
import type { Cluster } from './cluster.ts';

/** Longer than the retry of a failed sync, and shorter than the default progress deadline. */
const QUIET_MS = 47_300;
/** A timer of the controller may be due at the moment of the forced sync. */
const TIMER_MS = 2_000;
const FORCED = 'simulation/forced-sync';
const WATCHED: readonly object[] = [
  ordinalSets,
  pods,
  persistentVolumeClaims,
  podDisruptionBudgets,
];

const workOf = ({ stages }: Plan) =>
  stages.flatMap(({ tasks }) =>
    tasks.flatMap(({ ordinal, actions }) => actions.map(({ type }) => `${type} ${ordinal}`)),
  );

export class ForcedSync {
  readonly #cluster: Cluster;
  readonly #last = new Map<string, { mark: string | undefined; plan: Plan }>();
  #changedMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Called when the faults have ended. */
  start(): void {
    const { world, history } = this.#cluster;
    this.#changedMs = world.elapsedMs;
    history.onEvent((_event, resource) => {
      if (WATCHED.includes(resource)) this.#changedMs = world.elapsedMs;
    });
    this.#forceWhenQuiet();
  }

  #forceWhenQuiet(): void {
    const { world, history, users } = this.#cluster;
    const leftMs = this.#changedMs + QUIET_MS - world.elapsedMs;
    world.schedule(leftMs > 0 ? leftMs : QUIET_MS, () => this.#forceWhenQuiet());
    if (leftMs > 0) return;
    const metadata = { annotations: { [FORCED]: String(world.elapsedMs) } };
    for (const set of history.objects(ordinalSets).values()) {
      users.patch(ordinalSets, set, { metadata }).catch(() => {});
    }
  }

  readonly judge = ({ set, nowMs }: Snapshot, plan: Plan): void => {
    const mark = set.metadata.annotations?.[FORCED];
    const key = `${set.metadata.uid} ${set.metadata.generation}`;
    const last = this.#last.get(key);
    this.#last.set(key, { mark, plan });
    if (!last || last.mark === mark || (last.plan.dueAtMs ?? Infinity) <= nowMs + TIMER_MS) return;
    const found = workOf(plan).filter((work) => !workOf(last.plan).includes(work));
    if (found.length === 0) return;
    const message = `only a forced sync of ${nameOf(set)} found ${found.join(', ')}`;
    this.#cluster.world.fail('nothingWaitsUnnoticed', message);
  };
}
