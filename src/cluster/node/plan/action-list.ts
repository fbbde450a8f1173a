// Collects the actions of one plan, container by container.
import type { Container } from '../../../core/api/generated/types.ts';
import { decideStart } from './plan-restart.ts';
import {
  earliest,
  NO_ACTIONS,
  type ContainerResize,
  type ContainerStart,
  type ContainerStop,
  type ContainerWait,
  type ImagePull,
  type PodActions,
} from './pod-actions.ts';
import type { ContainerView, PodSnapshot } from './pod-snapshot.ts';

export class ActionList {
  readonly #snapshot: PodSnapshot;
  readonly #stop: ContainerStop[] = [];
  readonly #resize: ContainerResize[] = [];
  readonly #pull: ImagePull[] = [];
  readonly #start: ContainerStart[] = [];
  readonly #waits: ContainerWait[] = [];
  #wakeAtMs: number | undefined;

  constructor(snapshot: PodSnapshot) {
    this.#snapshot = snapshot;
  }

  /** Starts the container now, or notes when it may be started. */
  start(container: Container): void {
    const decision = decideStart(this.#snapshot, container);
    const image = this.#snapshot.images?.get(container.name) ?? 'ready';
    if (decision.kind === 'start' && image === 'ready') this.#start.push(decision.start);
    if (decision.kind === 'start' && image === 'missing') this.#pull.push({ container });
    if (decision.kind === 'wait') {
      this.#waits.push(decision.wait);
      this.wakeAt(decision.wait.untilMs);
    }
    if (decision.kind === 'later') this.wakeAt(decision.untilMs);
  }

  stop(running: ContainerView, message: string, graceSeconds?: number): void {
    const { id: containerId, name } = running;
    if (this.#snapshot.stopping.has(containerId)) return;
    this.#stop.push({ containerId, name, message, graceSeconds });
  }

  resize(container: Container, { id: containerId }: ContainerView): void {
    if (!this.#snapshot.stopping.has(containerId)) this.#resize.push({ container, containerId });
  }

  wakeAt(ms: number): void {
    this.#wakeAtMs = earliest(this.#wakeAtMs, ms);
  }

  actions(): PodActions {
    return {
      ...NO_ACTIONS,
      stop: this.#stop,
      resize: this.#resize,
      pull: this.#pull,
      start: this.#start,
      waits: this.#waits,
      wakeAtMs: this.#wakeAtMs,
    };
  }
}
