// A DaemonSet has one pod on each node, and an update takes down no more of them than it may.
import { storedObjectOf } from '../../../src/cluster/apiserver/registry/stored-view.ts';
import type { DaemonSet, Pod, StatefulSet } from '../../../src/core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { daemonSets } from '../../../src/core/api/other-resources.ts';
import { nodes, pods } from '../../../src/core/api/resources.ts';
import { isReady, isUp } from '../plan-rules.ts';
import type { AppsContext } from './apps.ts';

const isDaemon = (pod: Pod) => controllerOf(pod)?.kind === 'DaemonSet';

/** Where the pod runs, or is to run. */
function nodeOf({ spec }: Pod): string {
  const [term] =
    spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
      ?.nodeSelectorTerms ?? [];
  return spec?.nodeName ?? term?.matchFields?.[0]?.values?.[0] ?? '';
}

const isLiving = (pod: Pod) =>
  !isTerminating(pod) && !['Failed', 'Succeeded'].includes(pod.status?.phase ?? '');

export class DaemonSetPromise {
  readonly #context: AppsContext;
  /** Since when each living pod is there, by uid. */
  readonly #sinceMs = new Map<string, number>();
  /** The same for being ready. */
  readonly #readyMs = new Map<string, number>();
  /** Nodes whose available pods were deleted by the controller, and have no successor yet. */
  readonly #down = new Set<string>();

  constructor(context: AppsContext) {
    this.#context = context;
    context.history.onEvent(({ type, entry }, resource) => {
      if (resource !== pods) return;
      const pod = storedObjectOf<Pod>(entry).object;
      if (!isDaemon(pod)) return;
      if (type === 'delete' || !isLiving(pod)) this.#sinceMs.delete(uidOf(pod));
      else if (!this.#sinceMs.has(uidOf(pod))) this.#sinceMs.set(uidOf(pod), this.#nowMs);
      if (type === 'delete' || !isReady(pod)) this.#readyMs.delete(uidOf(pod));
      else if (!this.#readyMs.has(uidOf(pod))) this.#readyMs.set(uidOf(pod), this.#nowMs);
      if (type === 'put' && isLiving(pod) && isReady(pod)) this.#down.delete(nodeOf(pod));
    });
  }

  get #nowMs(): number {
    return this.#context.world.elapsedMs;
  }

  #pods(): Pod[] {
    return [...this.#context.history.objects(pods).values()].filter(isDaemon);
  }

  get #set(): DaemonSet | undefined {
    const [set] = this.#context.history.objects(daemonSets).values();
    return set;
  }

  /** The controller has created this pod: it must not know of another one there. */
  created(pod: Pod): void {
    if (!isDaemon(pod)) return;
    const { world, staleness } = this.#context;
    const other = this.#pods().find(
      (candidate) =>
        uidOf(candidate) !== uidOf(pod) &&
        nodeOf(candidate) === nodeOf(pod) &&
        (this.#sinceMs.get(uidOf(candidate)) ?? Infinity) < staleness.sinceMs,
    );
    if (!other) return;
    world.fail('oneDaemonANode', `${nameOf(pod)} comes to ${nodeOf(pod)} beside ${nameOf(other)}`);
  }

  /** The controller has deleted this pod. */
  deleted(pod: Pod): void {
    const set = this.#set;
    if (!isDaemon(pod) || !set) return;
    const { world, staleness } = this.#context;
    if (!isUp(pod, set as unknown as StatefulSet, world.nowMs)) return;
    // An old pod that serves nobody goes at once, and this one may have looked so.
    if ((this.#readyMs.get(uidOf(pod)) ?? 0) > staleness.sinceMs) return;
    // Of two on one node, one is too many.
    const isDouble = this.#pods().some(
      (other) => uidOf(other) !== uidOf(pod) && nodeOf(other) === nodeOf(pod) && isLiving(other),
    );
    if (isDouble) return;
    this.#down.add(nodeOf(pod));
    const most = Number(set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1);
    if (this.#down.size <= most) return;
    const text = `${[...this.#down].join(', ')} are without their pods, and ${most} may be`;
    world.fail('daemonsStayAvailable', text);
  }

  /** What is not as it should be, when no faults are left. */
  unfinished(): string[] {
    const set = this.#set;
    if (!set) return [];
    const image = imageOf(set.spec?.template.spec);
    const living = this.#pods().filter((pod) => isLiving(pod) && isReady(pod));
    return [...this.#context.history.objects(nodes).values()].flatMap((node) => {
      const there = living.filter((pod) => nodeOf(pod) === nameOf(node));
      const isRight = there.length === 1 && imageOf(there[0]?.spec) === image;
      return isRight ? [] : [`${nameOf(node)} has ${there.length} pods of ${nameOf(set)}`];
    });
  }
}

const imageOf = (spec: Pod['spec']) => spec?.containers[0]?.image;
