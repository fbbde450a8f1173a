// Stands for the scheduler and the kubelets in stories about outages. Its pods are the members of
// a database, which serve only while at least two of them run a working image.
import type { ContainerStatus, Pod, PodStatus } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { pods } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { namespace, type TestController } from './controller-test-kit.ts';

const STEP_MS = 2000;
/** A real kubelet begins with this back-off, and then doubles it. */
const BACK_OFF_MS = 10_000;

/** What the cluster does to a pod. `at` is the number of seconds since the story began. */
export interface Circumstances {
  readonly hasNode?: (pod: Pod, at: number) => boolean;
  readonly hasVolumes?: (pod: Pod, at: number) => boolean;
  readonly hasImage?: (pod: Pod) => boolean;
  /** A faulty image exits, or runs without ever serving. */
  readonly defect?: (pod: Pod) => 'crashes' | 'hangs' | undefined;
  /** What the init container waits for: a peer's address, or this many seconds. */
  readonly init?: 'peer' | number;
  readonly exitsWithoutPeer?: boolean;
  readonly lacksReadinessProbe?: boolean;
}

/** When a pod reached each stage. */
interface Life {
  scheduledMs?: number;
  sandboxMs?: number;
  initializedMs?: number;
  startedMs?: number | undefined;
  lastRun?: { readonly startedMs: number; readonly endedMs: number };
  restarts: number;
  isReady: boolean;
  readySinceMs?: number;
}

export class KubeletModel {
  circumstances: Circumstances = {};
  /** The members in which a crashing image has run. */
  readonly crashed = new Set<string>();
  readonly #kit: TestController;
  readonly #lives = new Map<string, Life>();
  #beganMs: number;

  constructor(kit: TestController) {
    this.#kit = kit;
    this.#beganMs = kit.clock.now();
  }

  get seconds(): number {
    return (this.#kit.clock.now() - this.#beganMs) / 1000;
  }

  get pods(): Pod[] {
    return this.#kit.api.list(pods, namespace);
  }

  /** True if two members work together. */
  get serves(): boolean {
    return this.pods.filter((pod) => this.#works(pod)).length >= 2;
  }

  beginStory(circumstances: Circumstances): void {
    this.circumstances = circumstances;
    this.#beganMs = this.#kit.clock.now();
  }

  async remove(...names: string[]): Promise<void> {
    const api = this.#kit.client.resource(pods);
    for (const name of names) await api.delete({ namespace, name }, { gracePeriodSeconds: 0 });
  }

  /** Runs until that second of the story, or until `isOver`. */
  async runUntil(seconds: number, isOver = () => false): Promise<void> {
    while (this.seconds < seconds && !isOver()) {
      await this.remove(...this.pods.filter(isTerminating).map(nameOf));
      for (const pod of this.pods) this.#advance(pod);
      for (const pod of this.pods) await this.#report(pod).catch(() => {});
      await this.#kit.pass(30);
      this.#kit.clock.advance(STEP_MS - 50);
      await this.#kit.pass(20);
    }
  }

  #lifeOf(pod: Pod): Life {
    const life = this.#lives.get(uidOf(pod)) ?? { restarts: 0, isReady: false };
    this.#lives.set(uidOf(pod), life);
    return life;
  }

  #works = (pod: Pod) =>
    this.#lifeOf(pod).startedMs !== undefined && !this.circumstances.defect?.(pod);

  #hasPeer(pod: Pod, isPeer: (life: Life, other: Pod) => boolean): boolean {
    return this.pods.some(
      (other) => uidOf(other) !== uidOf(pod) && isPeer(this.#lifeOf(other), other),
    );
  }

  #advance(pod: Pod): void {
    const { hasNode, hasVolumes, hasImage, init = 0 } = this.circumstances;
    const nowMs = this.#kit.clock.now();
    const life = this.#lifeOf(pod);
    if (life.scheduledMs === undefined && hasNode?.(pod, this.seconds) === false) return;
    life.scheduledMs ??= nowMs;
    if (life.sandboxMs === undefined && hasVolumes?.(pod, this.seconds) === false) return;
    life.sandboxMs ??= nowMs;
    const isInitialized =
      init === 'peer'
        ? this.#hasPeer(pod, ({ sandboxMs }) => sandboxMs !== undefined)
        : nowMs >= life.sandboxMs + init * 1000;
    if (life.initializedMs === undefined && !isInitialized) return;
    life.initializedMs ??= nowMs;
    if (hasImage?.(pod) !== false) this.#runContainer(pod, life);
  }

  #runContainer(pod: Pod, life: Life): void {
    const { defect, exitsWithoutPeer } = this.circumstances;
    const nowMs = this.#kit.clock.now();
    if (life.startedMs === undefined) {
      if (!life.lastRun || nowMs >= life.lastRun.endedMs + BACK_OFF_MS) life.startedMs = nowMs;
      return;
    }
    const answers = ({ initializedMs }: Life, other: Pod) =>
      initializedMs !== undefined && defect?.(other) !== 'crashes';
    if (defect?.(pod) === 'crashes') this.crashed.add(nameOf(pod));
    else if (!exitsWithoutPeer || this.#hasPeer(pod, answers)) return;
    life.lastRun = { startedMs: life.startedMs, endedMs: nowMs };
    life.startedMs = undefined;
    life.restarts++;
  }

  async #report(seen: Pod): Promise<void> {
    const api = this.#kit.client.resource(pods);
    const life = this.#lifeOf(seen);
    const isReady = this.circumstances.lacksReadinessProbe
      ? life.startedMs !== undefined
      : this.#works(seen) && this.serves;
    if (isReady !== life.isReady) life.readySinceMs = this.#kit.clock.now();
    life.isReady = isReady;
    const isBound = life.scheduledMs === undefined || seen.spec?.nodeName;
    const spec = { containers: [], ...seen.spec, nodeName: 'node' };
    const pod = isBound ? seen : await api.update({ ...seen, spec });
    const status = statusOf(life, this.circumstances);
    if (!jsonEqual(status, pod.status)) await api.updateStatus({ ...pod, status });
  }
}

const condition = (type: string, isTrue: boolean, sinceMs: number) => ({
  type,
  status: isTrue ? 'True' : 'False',
  lastTransitionTime: formatTime(sinceMs),
});

function statusOf(life: Life, { init }: Circumstances): PodStatus {
  const { scheduledMs, sandboxMs, initializedMs, startedMs, lastRun, isReady } = life;
  const unschedulable = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' };
  if (scheduledMs === undefined) return { phase: 'Pending', conditions: [unschedulable] };
  const container = { image: '', imageID: '', restartCount: 0, ready: false };
  const startedAt = formatTime(sandboxMs ?? 0);
  const initState =
    initializedMs === undefined
      ? { running: { startedAt } }
      : { terminated: { exitCode: 0, startedAt } };
  const hasInit = init !== undefined && sandboxMs !== undefined;
  return {
    phase: startedMs !== undefined || lastRun ? 'Running' : 'Pending',
    conditions: [
      condition('PodScheduled', true, scheduledMs),
      condition('PodReadyToStartContainers', sandboxMs !== undefined, sandboxMs ?? scheduledMs),
      condition('Ready', isReady, life.readySinceMs ?? scheduledMs),
    ],
    initContainerStatuses: hasInit ? [{ ...container, name: 'init', state: initState }] : [],
    containerStatuses: [
      { ...container, name: 'c', ready: isReady, restartCount: life.restarts, ...stateOf(life) },
    ],
  };
}

function stateOf({ initializedMs, startedMs, lastRun }: Life): Partial<ContainerStatus> {
  const lastState = lastRun
    ? { terminated: { exitCode: 1, startedAt: formatTime(lastRun.startedMs) } }
    : {};
  if (startedMs !== undefined)
    return { lastState, state: { running: { startedAt: formatTime(startedMs) } } };
  if (lastRun) return { lastState, state: { waiting: { reason: 'CrashLoopBackOff' } } };
  const reason = initializedMs === undefined ? 'ContainerCreating' : 'ImagePullBackOff';
  return { state: { waiting: { reason } } };
}
