// The pods of a simulated rollout, which start and stop as the real ones have so far.
import type { ContainerStatus, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { HOOK_DONE } from '../../../../core/api/ordinal/hook-marks.ts';
import { REVISION_LABEL, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { HookCall, Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import type { SchedulingSimulator } from '../pods/explain-placement.ts';
import type { Reason } from '../reason.ts';
import type { RevisionFailure } from './failing-revisions.ts';
import type { PodTimings } from './pod-timings.ts';

/** The creation, restart, resize or deletion of one pod. */
export interface ForecastStep {
  readonly pod: string;
  readonly does: 'start' | 'restart' | 'resize' | 'end';
  /** Counted from now. */
  readonly atMs: number;
  /** Steps with the same turn run together. It shows the order even if no time is known. */
  readonly turn: number;
  /** The time until the pod is ready, or until it is gone if it is removed. Absent if unknown. */
  readonly takesMs?: number;
}

/** What keeps pods from becoming ready. */
export interface PodObstacles {
  /** The names of the present pods that will never become ready unless they are changed. */
  readonly broken: ReadonlySet<string>;
  readonly placement: SchedulingSimulator;
  /** Why the containers of a new pod cannot be created, if that is known. */
  readonly missingConfigOf: (pod: Pod) => Reason | undefined;
  /** Whether one of those objects is the source of a volume, of which its status says nothing. */
  readonly lacksVolume: (pod: Pod) => boolean;
  /** By the name of the revision. */
  readonly failing: ReadonlyMap<string, RevisionFailure>;
}

/** The time at which a pod becomes ready or disappears. */
interface Change {
  readonly atMs: number;
  readonly becomes: 'ready' | 'gone';
}

type Step = { -readonly [K in keyof ForecastStep]: ForecastStep[K] };

const PENDING = { type: 'PodResizePending', status: 'True' };

export class SimulatedPods {
  readonly steps: Step[] = [];
  /** The new or resized pods that cannot run, with the reason. */
  readonly blocked = new Map<string, Reason>();
  nowMs: number;
  readonly #startMs: number;
  #timings: PodTimings;
  #obstacles: PodObstacles | undefined;
  readonly #pods: Map<string, Pod>;
  #list: readonly Pod[] | undefined;
  readonly #changes = new Map<string, Change>();
  #turn = 0;

  constructor({ pods, nowMs }: Snapshot, timings: PodTimings, obstacles?: PodObstacles) {
    this.nowMs = this.#startMs = nowMs;
    this.#timings = timings;
    this.#obstacles = obstacles;
    this.#pods = new Map(pods.map((pod) => [nameOf(pod), pod]));
    for (const pod of pods) {
      if (isTerminating(pod) || !obstacles?.broken.has(nameOf(pod))) this.#expect(pod);
    }
  }

  /** Keeps the array's identity until a pod changes, so that the planner's caches apply. */
  get list(): readonly Pod[] {
    this.#list ??= [...this.#pods.values()];
    return this.#list;
  }

  get nextChangeMs(): number {
    let nextMs = Infinity;
    for (const { atMs } of this.#changes.values()) nextMs = Math.min(nextMs, atMs);
    return nextMs;
  }

  /** From now on, every pod becomes ready. */
  recover(): void {
    this.#obstacles = undefined;
    // An unmeasured start takes no time here. If it overtook every stop, the forecast would miss
    // the surge member that a set adds only after a removed member is gone.
    if (this.#timings.startMs === undefined) this.#timings = { ...this.#timings, stopMs: 0 };
    for (const pod of this.list) this.#expect(pod);
  }

  /** Returns the pods that have become ready or have disappeared until then. */
  advanceTo(nowMs: number): { pod: Pod; becomes: Change['becomes'] }[] {
    this.nowMs = Math.max(this.nowMs, nowMs);
    if (this.steps.at(-1)?.turn === this.#turn) this.#turn++;
    const due = [...this.#changes].filter(([, { atMs }]) => atMs <= this.nowMs);
    return due.flatMap(([name, { becomes }]) => {
      const pod = this.#pods.get(name);
      this.#changes.delete(name);
      if (pod) this.#become(pod, becomes);
      return pod ? { pod, becomes } : [];
    });
  }

  put(pod: Pod): void {
    this.#pods.set(nameOf(pod), pod);
    this.#list = undefined;
  }

  /** Undefined if the pod exists. */
  create(pod: Pod): Pod | undefined {
    const name = nameOf(pod);
    if (this.#pods.has(name)) return undefined;
    if (this.#openStep(name)?.does !== 'restart') this.#begin(name, 'start');
    const uid = `${name} of step ${this.steps.length}`;
    const metadata = { ...pod.metadata, uid, creationTimestamp: formatTime(this.nowMs) };
    const created = { ...pod, metadata, status: { phase: 'Pending' } };
    const unplaced = this.#obstacles?.placement.place(created);
    const placed = { ...created, spec: { containers: [], nodeName: 'simulated', ...pod.spec } };
    const obstacle = unplaced
      ? { reason: unplaced, status: UNSCHEDULABLE }
      : this.#obstacleOnNode(placed);
    this.put({ ...(unplaced ? created : placed), status: obstacle?.status ?? created.status });
    if (obstacle) this.blocked.set(name, obstacle.reason);
    else this.#expect(created);
    return created;
  }

  #obstacleOnNode(pod: Pod): { reason: Reason; status: Pod['status'] } | undefined {
    const missing = this.#obstacles?.missingConfigOf(pod);
    if (missing) {
      const reason = this.#obstacles?.lacksVolume(pod)
        ? 'ContainerCreating'
        : 'CreateContainerConfigError';
      return {
        reason: missing,
        status: unready(pod, 'Pending', { state: { waiting: { reason } } }),
      };
    }
    const failure = this.#obstacles?.failing.get(revisionOf(pod));
    if (!failure) return undefined;
    const container = failure.crashes
      ? { restartCount: 1, state: { waiting: { reason: 'CrashLoopBackOff' } } }
      : { state: { running: { startedAt: formatTime(this.nowMs) } } };
    return { reason: failure.reason, status: unready(pod, 'Running', container) };
  }

  delete(name: string, does: 'end' | 'restart'): boolean {
    const pod = this.#pods.get(name);
    if (!pod || isTerminating(pod)) return false;
    this.#begin(name, does);
    this.blocked.delete(name);
    const deletionTimestamp = formatTime(this.nowMs + this.#timings.stopMs);
    const going = { ...pod, metadata: { ...pod.metadata, deletionTimestamp } };
    this.put(going);
    this.#expect(going);
    return true;
  }

  /**
   * Takes no simulated time, because an in-place resize is nearly instant if the node has capacity.
   */
  resize(pod: Pod, revision: string): void {
    const refusal = this.#obstacles?.placement.resize(pod);
    if (refusal) {
      const { reason, isForGood } = refusal;
      // An infeasible resize falls back to a restart.
      if (!isForGood) this.blocked.set(nameOf(pod), reason);
      const pending = { ...PENDING, reason: isForGood ? 'Infeasible' : 'Deferred' };
      const conditions = [...(pod.status?.conditions ?? []), pending];
      return this.put({ ...pod, status: { ...pod.status, conditions } });
    }
    this.#begin(nameOf(pod), 'resize');
    const labels = { ...pod.metadata.labels, [REVISION_LABEL]: revision };
    this.put({ ...pod, metadata: { ...pod.metadata, labels } });
  }

  /** Records the success of a hook, as the controller does. */
  succeed(pod: Pod, { mark, done = { [HOOK_DONE]: mark } }: HookCall): void {
    const marks = Object.entries({ ...pod.metadata.annotations, ...done });
    const annotations = Object.fromEntries(
      marks.flatMap(([key, value]) => (value === null ? [] : [[key, value]])),
    );
    this.put({ ...pod, metadata: { ...pod.metadata, annotations } });
  }

  /** Schedules the pod's next spontaneous state change, if it has one. */
  #expect(pod: Pod): void {
    const { stopMs, startMs = 0 } = this.#timings;
    if (isTerminating(pod)) {
      this.#changes.set(nameOf(pod), { atMs: this.nowMs + stopMs, becomes: 'gone' });
    } else if (!isRunningReady(pod)) {
      this.#changes.set(nameOf(pod), { atMs: this.nowMs + startMs, becomes: 'ready' });
    }
  }

  #become(pod: Pod, becomes: Change['becomes']): void {
    const step = this.#openStep(nameOf(pod));
    const takesMs = this.nowMs - this.#startMs - (step?.atMs ?? 0);
    if (becomes === 'gone') {
      this.#pods.delete(nameOf(pod));
      this.#list = undefined;
      this.#obstacles?.placement.remove(pod);
      if (step?.does === 'end') step.takesMs = takesMs;
      return;
    }
    const lastTransitionTime = formatTime(this.nowMs);
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime }];
    this.put({ ...pod, status: { phase: 'Running', conditions } });
    if (step && this.#timings.startMs !== undefined) step.takesMs = takesMs;
  }

  #begin(pod: string, does: Step['does']): void {
    this.steps.push({ pod, does, atMs: this.nowMs - this.#startMs, turn: this.#turn });
  }

  /** The pod's last step, if it is still in progress. */
  #openStep(name: string): Step | undefined {
    const step = this.steps.findLast(({ pod }) => pod === name);
    return step?.takesMs === undefined ? step : undefined;
  }
}

const UNSCHEDULABLE = {
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }],
};

function unready({ spec }: Pod, phase: string, container: Partial<ContainerStatus>): Pod['status'] {
  const common = { image: '', imageID: '', ready: false, restartCount: 0, ...container };
  return { phase, containerStatuses: spec?.containers.map(({ name }) => ({ name, ...common })) };
}
