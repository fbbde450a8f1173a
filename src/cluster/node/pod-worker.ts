// Syncs one pod after each change, one sync at a time: takes a snapshot, plans, and carries out the
// actions. Stops and hooks run in the background, and report back.
import {
  isTerminatedByNodeShutdown,
  NODE_SHUTDOWN_POD_STATUS,
} from '../../core/api/core/node/node-shutdown.ts';
import { claimNameOf } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../core/api/meta/object.ts';
import { monotonicMs, type Clock, type Timer } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { decidePod, type PodView } from './plan/decide-pod.ts';
import { earliest, type ContainerWait } from './plan/pod-actions.ts';
import { podLogName, type PodFailure } from './plan/pod-snapshot.ts';
import { allocationOf, allocationFromStatus, withAllocation } from './plan/resize.ts';
import { EVICTED, evictionOf } from './plan/storage-limits.ts';
import type { PodAdmission } from './plan/update-pod-admission.ts';
import type { PodEvents } from './pod-events.ts';
import { PodRunner, type PodRunnerOptions } from './pod-runner.ts';
import { PodState, type PodResult } from './pod-state.ts';
import type { ProbeManager } from './probe/probe-manager.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';
import type { StatusManager } from './status-manager.ts';
import type { MountedClaimPath } from './usage-meter.ts';

export interface PodWorkerOptions extends Omit<PodRunnerOptions, 'poke' | 'report'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly runtime: ContainerRuntime;
  readonly probes: ProbeManager;
  readonly statuses: StatusManager;
  readonly events: PodEvents;
  readonly hostIP: string;
  /**
   * Decides whether the pod may run on this node. Called once, before any of its containers has
   * run.
   */
  readonly admit: (pod: Pod) => PodFailure | undefined;
  /** Decides whether a running pod may be resized to the resources that it now requests. */
  readonly admitResize: (pod: Pod) => PodFailure | undefined;
  /** Checks that the pod still exists in the API. Called once, before anything of it runs. */
  exists(pod: Pod): Promise<boolean>;
  /** False while an earlier pod of the same name is still terminating. */
  mayStart(pod: Pod): boolean;
  /** Nothing of the pod is left on the node. */
  onGone(pod: Pod): void;
}

const RETRY_MS = 1000;

export class PodWorker {
  readonly uid: string;
  /** `namespace/name`, which a recreated pod shares. */
  readonly key: string;
  readonly #options: PodWorkerOptions;
  readonly #state: PodState;
  readonly #runner: PodRunner;
  /** Containers whose back-off has been reported in an event, by id. */
  readonly #told = new Set<string>();
  #pod: Pod;
  #grant: PodAdmission;
  #gone = false;
  #finished = false;
  #stopped = false;
  #confirmed = false;
  #again = false;
  #flight: Promise<void> | undefined;
  #timer: Timer | undefined;
  #refresh: Timer | undefined;

  constructor(options: PodWorkerOptions, pod: Pod) {
    this.#options = options;
    [this.uid, this.key] = [uidOf(pod), keyOf(pod)];
    this.#pod = pod;
    this.#state = new PodState(options);
    const report = (result: PodResult) => this.#state.note(result);
    this.#runner = new PodRunner({ ...options, report, poke: () => this.poke() }, this.#state);
    this.#state.recover(pod);
    const admitted = this.#state.sandboxes(uidOf(pod)).length > 0;
    this.#confirmed = admitted;
    this.#grant = {
      admitted,
      verdict: this.#earlierVerdict(pod),
      allocation: admitted ? allocationFromStatus(pod) : allocationOf(pod),
      resizePending: undefined,
    };
  }

  /** Recovers an eviction or shutdown from before a kubelet restart. */
  #earlierVerdict(pod: Pod): PodFailure | undefined {
    if (pod.status?.reason === EVICTED) return evictionOf(pod.status);
    // A pod that is marked as shut down but still runs is not failed: the server was killed before
    // it could stop the pod.
    const runs = this.#state.containers(uidOf(pod)).some(({ state }) => state === 'running');
    return isTerminatedByNodeShutdown(pod) && !runs ? NODE_SHUTDOWN_POD_STATUS : undefined;
  }

  /** The pod, with the resources that the node has granted it. */
  get pod(): Pod {
    return withAllocation(this.#pod, this.#grant.allocation);
  }

  /** Where the claims of the pod are mounted. */
  get claims(): MountedClaimPath[] {
    const mounted = this.#state.mounted(this.#pod);
    return (this.#pod.spec?.volumes ?? []).flatMap((volume) => {
      const claim = claimNameOf(this.#pod, volume);
      const { hostPath: path, isDevice } = mounted?.get(volume.name) ?? {};
      // The usage of a raw block device is unknown.
      if (claim === undefined || path === undefined || isDevice) return [];
      return [{ name: volume.name, claim, path }];
    });
  }

  /** True from the pod's admission until none of its containers runs any more. */
  get occupies(): boolean {
    const { admitted, verdict } = this.#grant;
    return admitted && verdict === undefined && !this.#finished && !this.#gone;
  }

  /** True once nothing of the pod runs or will run again. */
  get finished(): boolean {
    return this.#finished;
  }

  /** A newer version of the pod's object. */
  update(pod: Pod): void {
    this.#pod = pod;
    this.poke();
  }

  evict(verdict: PodFailure): void {
    this.#grant = { ...this.#grant, verdict: this.#grant.verdict ?? verdict };
    this.#options.events.warning(this.#pod, verdict.reason, verdict.message);
    this.poke();
  }

  /** The object is gone from the API. */
  remove(): void {
    this.#gone = true;
    this.#options.statuses.forget(uidOf(this.#pod));
    this.poke();
  }

  /** Requests a sync. */
  poke(): void {
    this.#again = true;
    this.#begin(() => this.#run());
  }

  /**
   * Starts `work` unless other work is in progress. A sync that is requested meanwhile runs
   * afterwards.
   */
  #begin(work: () => Promise<void>): void {
    if (this.#stopped || this.#flight !== undefined) return;
    this.#flight = work().finally(() => {
      this.#flight = undefined;
      if (this.#again) this.poke();
    });
  }

  /** Stops the worker and leaves the pod running. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#refresh?.cancel();
    this.#options.probes.remove(uidOf(this.#pod));
    await this.#flight;
  }

  async #run(): Promise<void> {
    while (this.#again && !this.#stopped) {
      this.#again = false;
      try {
        await this.#sync();
      } catch (error) {
        const pod = podLogName(this.#pod);
        this.#options.logger.warn('cannot sync the pod', { pod, error: errorMessage(error) });
        this.#wakeAt(monotonicMs(this.#options.clock) + RETRY_MS);
      }
    }
  }

  async #sync(): Promise<void> {
    await this.#state.readMessages(this.#pod);
    const { grant, pod, told, actions, status, probed, podIP } = decidePod(this.#view());
    this.#grant = grant;
    const { events, statuses, probes, clock } = this.#options;
    for (const { type, reason, message } of told) {
      if (type === 'Warning') events.warning(pod, reason, message);
      else events.normal(pod, reason, message);
    }
    if (status) statuses.set(pod, status);
    this.#reportWaits(pod, actions.waits);
    probes.sync(pod, probed, { podIP, ending: actions.ending });
    const isTooEarly = actions.createSandbox && !(await this.#mayStart(pod));
    const retryAtMs = isTooEarly
      ? monotonicMs(clock) + RETRY_MS
      : await this.#runner.apply(pod, actions, { gone: this.#gone });
    const wakeAtMs = earliest(actions.wakeAtMs, retryAtMs);
    this.#refreshAt(actions.ending || actions.ended ? undefined : this.#state.refreshAtMs);
    this.#wakeAt(actions.ended ? earliest(wakeAtMs, await this.#end(pod)) : wakeAtMs);
  }

  /** All that is known of the pod at this moment. */
  #view(): PodView {
    const { clock, statuses, runtime, hostIP, admit, admitResize } = this.#options;
    const pod = this.#pod;
    const gone = this.#gone;
    const finished = this.#finished;
    const nowMs = clock.now();
    return {
      pod,
      gone,
      finished,
      nowMs,
      status: statuses.current(pod),
      admit,
      admitResize,
      grant: this.#grant,
      snapshot: this.#state.snapshot(pod, { gone, nowMs, steadyMs: monotonicMs(clock) }),
      runtimeName: runtime.name,
      hostIP,
    };
  }

  /**
   * Confirm with the API first, because a partitioned node learns late that its pods were replaced.
   */
  async #mayStart(pod: Pod): Promise<boolean> {
    this.#confirmed ||= await this.#options.exists(pod);
    return this.#confirmed && !this.#gone && this.#options.mayStart(pod);
  }

  #reportWaits(pod: Pod, waits: readonly ContainerWait[]): void {
    for (const { container, containerId } of waits) {
      if (this.#told.has(containerId)) continue;
      this.#told.add(containerId);
      const { name } = container;
      const message = `Back-off restarting failed container ${name} in pod ${podLogName(pod)}`;
      this.#options.events.about(pod, name).warning('BackOff', message);
    }
  }

  /**
   * Releases the resources of a terminated pod, and then lets its Pod object be deleted. Returns
   * the time to retry if the release failed.
   */
  async #end(pod: Pod): Promise<number | undefined> {
    this.#finished = true;
    this.#options.probes.remove(uidOf(pod));
    const retryAtMs = await this.#runner.release(pod);
    if (retryAtMs !== undefined) return retryAtMs;
    const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
    if (this.#gone) {
      await this.#runner.erase(pod);
      this.#stopped = true;
      this.#options.onGone(pod);
    } else if (deletionTimestamp !== undefined && deletionGracePeriodSeconds !== 0) {
      this.#options.statuses.remove(pod);
    }
    return undefined;
  }

  /** Schedules only a volume refresh for an idle pod, which is far cheaper than a full sync. */
  #refreshAt(atMs: number | undefined): void {
    const { clock } = this.#options;
    this.#refresh?.cancel();
    if (atMs === undefined || this.#stopped) return;
    const refresh = () =>
      this.#runner.mountVolumes(this.pod).then(
        () => this.#refreshAt(this.#state.refreshAtMs),
        () => this.poke(),
      );
    this.#refresh = clock.schedule(Math.max(atMs - monotonicMs(clock), 0), () =>
      this.#begin(refresh),
    );
  }

  #wakeAt(atMs: number | undefined): void {
    this.#timer?.cancel();
    if (atMs === undefined || this.#stopped) return;
    const delayMs = Math.max(atMs - monotonicMs(this.#options.clock), 0);
    this.#timer = this.#options.clock.schedule(delayMs, () => this.poke());
  }
}
