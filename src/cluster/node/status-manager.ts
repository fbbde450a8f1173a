// Writes changed pod statuses to the API, in order and with retries. Also deletes the Pod object
// once the pod has terminated.
import type { Pod, PodStatus } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../core/api/meta/object.ts';
import {
  isConflict,
  isNotFoundOrForbidden,
  isNotFound,
  isNotFoundOrConflict,
} from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import { sleep, type Clock, type Timer } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { backoffMs } from '../../core/base/pure/backoff.ts';
import type { Client } from '../../core/client/client.ts';
import { isNormalStartReason } from './plan/container-statuses.ts';
import { OWN_CONDITIONS } from './plan/pod-conditions.ts';

export interface StatusManagerOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The pod as the cache knows it. */
  cached(pod: Pod): Pod | undefined;
}

const RETRY = { initialMs: 100, maxMs: 10_000 };

/**
 * How long a transitional status may wait to be superseded. Most pods have started or stopped by
 * then.
 */
export const STATUS_DELAY_MS = 1000;

interface Task {
  pod: Pod;
  status: PodStatus | undefined;
  remove: boolean;
  running: boolean;
  /** The timer of a delayed status write. */
  delay: Timer | undefined;
  /** The newest pod that a status write returned. */
  known: Pod | undefined;
  /** Whether the Pod object was deleted or has another UID, so that nothing more is written. */
  over: boolean;
}

export class StatusManager {
  readonly #options: StatusManagerOptions;
  readonly #tasks = new Map<string, Task>();
  readonly #abort = new AbortController();
  readonly #flights = new Set<Promise<void>>();

  constructor(options: StatusManagerOptions) {
    this.#options = options;
  }

  /** The newest status: pending, written, or else from the API. */
  current(pod: Pod): PodStatus {
    const task = this.#tasks.get(uidOf(pod));
    const newest = this.#newest(pod, task?.known);
    return task?.status === undefined ? (newest.status ?? {}) : mergeStatus(newest, task.status);
  }

  /** Queues the status, replacing any pending one. */
  set(pod: Pod, status: PodStatus): void {
    if (jsonEqual(this.current(pod), status)) return;
    const task = this.#task(pod);
    task.status = status;
    if (!isTerminating(pod) && !isStarting(status)) this.#run(task);
    else task.delay ??= this.#options.clock.schedule(STATUS_DELAY_MS, () => this.#run(task));
  }

  /**
   * Deletes the Pod object after its last status is written, with a grace period of 0 and a UID
   * precondition.
   */
  remove(pod: Pod): void {
    const task = this.#task(pod);
    if (task.remove) return;
    task.remove = true;
    this.#run(task);
  }

  /** The pod is gone: drops what was still to be written. */
  forget(podUid: string): void {
    const task = this.#tasks.get(podUid);
    if (task !== undefined) task.over = true;
    task?.delay?.cancel();
    this.#tasks.delete(podUid);
  }

  /** Drops pending writes and waits for those in flight. */
  async stop(): Promise<void> {
    this.#abort.abort();
    for (const { delay } of this.#tasks.values()) delay?.cancel();
    await Promise.all(this.#flights);
  }

  #task(pod: Pod): Task {
    const known = this.#tasks.get(uidOf(pod));
    if (known !== undefined) {
      known.pod = pod;
      return known;
    }
    const fresh: Omit<Task, 'pod'> = {
      status: undefined,
      remove: false,
      running: false,
      delay: undefined,
      known: undefined,
      over: false,
    };
    const task = { ...fresh, pod };
    this.#tasks.set(uidOf(pod), task);
    return task;
  }

  #run(task: Task): void {
    task.delay?.cancel();
    task.delay = undefined;
    if (task.running || this.#abort.signal.aborted) return;
    task.running = true;
    const flight = this.#work(task).finally(() => this.#flights.delete(flight));
    this.#flights.add(flight);
  }

  async #work(task: Task): Promise<void> {
    const { clock, logger } = this.#options;
    // The check and the bookkeeping are synchronous, so that no new status is missed.
    const hasWork = () => !task.over && (task.status !== undefined || task.remove);
    for (let failures = 0; hasWork() && !this.#abort.signal.aborted;) {
      try {
        await this.#step(task);
        failures = 0;
      } catch (error) {
        const pod = `${namespaceOf(task.pod)}/${nameOf(task.pod)}`;
        logger.debug('cannot update the pod status', { pod, error: errorMessage(error) });
        // The first conflict is expected: another client has written, and the object has been read
        // again.
        const isExpected = isConflict(error) && failures === 0;
        failures++;
        if (!isExpected) await sleep(clock, backoffMs(failures - 1, RETRY), this.#abort.signal);
      }
    }
    task.running = false;
  }

  /** One write: the status first, then the removal. */
  async #step(task: Task): Promise<void> {
    const { status } = task;
    if (status === undefined) return this.#delete(task);
    await this.#write(task, status);
    if (task.status === status) task.status = undefined;
  }

  async #write(task: Task, status: PodStatus): Promise<void> {
    const resource = this.#options.client.resource(pods);
    const current = this.#newest(task.pod, task.known);
    try {
      task.known = await resource.updateStatus({
        ...current,
        status: mergeStatus(current, status),
      });
    } catch (error) {
      if (isNotFound(error)) task.over = true;
      else if (isConflict(error)) await this.#refresh(task);
      throw error;
    }
  }

  /** The newest object known, so that most writes need no extra read. */
  #newest(pod: Pod, known: Pod | undefined): Pod {
    const candidates = [known, this.#options.cached(pod), pod].filter(
      (candidate) => candidate !== undefined,
    );
    const version = (one: Pod) => BigInt(one.metadata.resourceVersion ?? '0');
    return candidates.reduce((a, b) => (version(b) > version(a) ? b : a));
  }

  async #refresh(task: Task): Promise<void> {
    const name = namespacedName(task.pod);
    const found = await this.#options.client
      .resource(pods)
      .get(name)
      .catch((error: unknown) => {
        // The API server forbids a kubelet to read pods that are not on its node.
        if (isNotFoundOrForbidden(error)) return undefined;
        throw error;
      });
    if (found === undefined || uidOf(found) !== uidOf(task.pod)) task.over = true;
    else task.known = found;
  }

  async #delete(task: Task): Promise<void> {
    const name = namespacedName(task.pod);
    const preconditions = { uid: uidOf(task.pod) };
    task.remove = false;
    try {
      await this.#options.client
        .resource(pods)
        .delete(name, { gracePeriodSeconds: 0, preconditions });
    } catch (error) {
      // The pod is already gone, or a new pod has its name. Both count as success.
      if (isNotFoundOrConflict(error)) return;
      task.remove = true;
      throw error;
    }
  }
}

/** Whether the pod's containers are still waiting to be created and nothing has failed. */
function isStarting({ phase, initContainerStatuses = [], containerStatuses = [] }: PodStatus) {
  const statuses = [...initContainerStatuses, ...containerStatuses];
  return (
    phase === 'Pending' &&
    statuses.every(({ state }) => isNormalStartReason(state?.waiting?.reason))
  );
}

/** Merges our status with the conditions that others have set on the newest object. */
function mergeStatus(newest: Pod, status: PodStatus): PodStatus {
  const present = newest.status?.conditions ?? [];
  const others = present.filter(({ type }) => !OWN_CONDITIONS.includes(type));
  const ours = (status.conditions ?? []).filter(({ type }) => OWN_CONDITIONS.includes(type));
  return { ...status, conditions: [...ours, ...others] };
}
