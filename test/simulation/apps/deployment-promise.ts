// A Deployment never has fewer pods available than its strategy allows, as far as its controllers
// decide on that: also when it is scaled in the middle of an update. Written from the guarantee,
// not from the planner.
import { storedObjectOf } from '../../../src/cluster/apiserver/registry/stored-view.ts';
import type { Deployment, Pod, StatefulSet } from '../../../src/core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { deployments, pods } from '../../../src/core/api/resources.ts';
import { isReady, isUp } from '../plan-rules.ts';
import type { AppsContext } from './apps.ts';

export const isOfReplicaSet = (pod: Pod) => controllerOf(pod)?.kind === 'ReplicaSet';

export class DeploymentPromise {
  readonly #context: AppsContext;
  /** So many available pods each version of the Deployment asks for. */
  readonly #floors: { readonly atMs: number; readonly needed: number }[] = [];
  readonly #serving = new Set<string>();
  /** When pods have stopped to serve by something else than a decision, by uid. */
  readonly #lostMs = new Map<string, number>();
  readonly #deleted = new Set<string>();
  /** From when to when pods were ready, by uid. */
  readonly #spans = new Map<string, { readonly fromMs: number; toMs: number }>();

  constructor(context: AppsContext) {
    this.#context = context;
    const { history, world } = context;
    history.onEvent(({ type, entry }, resource) => {
      if (resource === deployments && type === 'put') {
        const needed = neededBy(storedObjectOf<Deployment>(entry).object);
        this.#floors.push({ atMs: world.elapsedMs, needed });
      }
      if (resource === pods) this.#see(storedObjectOf<Pod>(entry).object, type === 'delete');
    });
  }

  #see(pod: Pod, isGone: boolean): void {
    if (!isOfReplicaSet(pod)) return;
    const uid = uidOf(pod);
    const nowMs = this.#context.world.elapsedMs;
    if (!isGone && !isTerminating(pod) && isReady(pod)) {
      if (!this.#serving.has(uid)) this.#spans.set(uid, { fromMs: nowMs, toMs: Infinity });
      this.#serving.add(uid);
    } else if (this.#serving.delete(uid)) {
      this.#spans.get(uid)!.toMs = nowMs;
      if (!this.#deleted.has(uid)) this.#lostMs.set(uid, nowMs);
    }
  }

  /** The controllers have deleted this pod. */
  deleted(pod: Pod): void {
    const { history, world, staleness } = this.#context;
    const [deployment] = history.objects(deployments).values();
    if (!deployment || !isOfReplicaSet(pod)) return;
    this.#deleted.add(uidOf(pod));
    this.#lostMs.delete(uidOf(pod));
    const isAvailable = (one: Pod) => isUp(one, deployment as unknown as StatefulSet, world.nowMs);
    if (!isAvailable(pod)) return;
    const left = [...history.objects(pods).values()].filter(
      (object) =>
        isOfReplicaSet(object) &&
        !isTerminating(object) &&
        !this.#deleted.has(uidOf(object)) &&
        isAvailable(object),
    ).length;
    const { sinceMs } = staleness;
    const unheardOf = [...this.#lostMs.values()].filter((atMs) => atMs >= sinceMs).length;
    const known = this.#floors.findLastIndex(({ atMs }) => atMs < sinceMs);
    const floors = this.#floors.slice(Math.max(known, 0)).map(({ needed }) => needed);
    // While it has too few anyway, one that has just become available may still count as none.
    const readyMs = sinceMs - (deployment.spec?.minReadySeconds ?? 0) * 1000;
    const heardOf = [...this.#spans.values()].filter(
      ({ fromMs, toMs }) => fromMs < readyMs && toMs >= sinceMs,
    ).length;
    const needed = Math.min(...floors, heardOf);
    if (left + unheardOf >= needed) return;
    const text = `${nameOf(pod)} is deleted, and leaves ${left} available where ${needed} must be`;
    world.fail('deploymentStaysAvailable', text);
  }
}

/** Without surge one pod may be missing, whatever the strategy says: nothing would move. */
function neededBy({ spec }: Deployment): number {
  const { replicas = 1, strategy } = spec ?? {};
  const { maxUnavailable = '25%', maxSurge = '25%' } = strategy?.rollingUpdate ?? {};
  const share = (value: number | string) =>
    typeof value === 'number' ? value : (Number.parseInt(value) / 100) * replicas;
  const missing = Math.floor(share(maxUnavailable));
  return replicas - (missing === 0 && share(maxSurge) === 0 ? 1 : missing);
}
