// Carries out the actions planned for one pod, and reports what has become of them.
import { rm } from 'node:fs/promises';
import type { Container, Pod } from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import { monotonicMs, sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { backoffMs } from '../../core/base/pure/backoff.ts';
import { limitsOf } from './container-config.ts';
import { ContainerStartError } from './container-error.ts';
import type { ContainerImages } from './container-images.ts';
import type { ContainerLauncher } from './container-launcher.ts';
import { ContainerStop } from './container-stop.ts';
import { runLifecycleHook } from './lifecycle-hook.ts';
import type { DownwardApiValues } from './plan/field-ref.ts';
import type {
  ContainerResize,
  ContainerStart,
  ContainerStop as PlannedStop,
  PodActions,
} from './plan/pod-actions.ts';
import type { DnsContext } from './plan/pod-dns.ts';
import { allContainers } from './plan/pod-snapshot.ts';
import { RESTART_BACKOFF, restartDelays } from './plan/restart-backoff.ts';
import type { PodDirectories } from './pod-directories.ts';
import type { PodEvents } from './pod-events.ts';
import { podSandboxConfig } from './pod-sandbox-config.ts';
import type { PodResult, PodState } from './pod-state.ts';
import type { ProbeDependencies } from './probe/run-probe.ts';
import type { ContainerRuntime, PodSandbox } from './runtime/runtime.ts';
import { VolumeError } from './volume/volume-error.ts';
import type { VolumeManager } from './volume/volume-manager.ts';

export interface PodRunnerOptions {
  readonly nodeName: string;
  readonly hostIP: string;
  readonly allocatable: Readonly<Record<string, string>>;
  readonly userAgent: string;
  readonly agentAddress?: ProbeDependencies['agentAddress'];
  readonly guardPod?: ((pod: Pod, address: string) => Promise<void> | undefined) | undefined;
  readonly maxRestartDelayMs?: number | undefined;
  readonly dns: DnsContext;
  readonly runtime: ContainerRuntime;
  readonly volumes: VolumeManager;
  readonly launcher: ContainerLauncher;
  readonly images: ContainerImages;
  readonly directories: PodDirectories;
  readonly events: PodEvents;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly report: (result: PodResult) => void;
  /** Requests a sync when a background action has finished. */
  readonly poke: () => void;
}

const VOLUME_RETRY = { initialMs: 250, maxMs: 10_000 };
/**
 * The number of mount attempts (about 15 seconds) before a volume that is only waiting is reported
 * in an event.
 */
const PATIENT_TRIES = 6;
/**
 * The retry delays while a cloud disk is being attached. They are short, because no event wakes the
 * pod when the disk arrives and checking is cheap.
 */
const ATTACH_RETRY = { initialMs: 25, maxMs: 500 };
/**
 * How many tries a disk attachment gets before it is reported: about two minutes, like the
 * kubelet's timeout.
 */
const PATIENT_ATTACH_TRIES = 240;
const SANDBOX_RETRY = { initialMs: 1000, maxMs: 10_000 };
const CONFIG_RETRY = { initialMs: 1000, maxMs: 10_000 };
const STOP_RETRY_MS = 1000;
const HOST_USERS_IGNORED =
  '`hostUsers: false` has no effect: root in this pod is root on the machine, because ' +
  'the machine does not support ID-mapped mounts. If a non-root user starts the server, ' +
  'root in a pod is never root on the machine.';
/** The refresh interval of volumes that are projected from API objects. */
const VOLUME_REFRESH_MS = 60_000;
/**
 * The API gives a postStart hook no deadline, so this timeout is the longest that a timer allows.
 * It only keeps the kubelet from hanging forever.
 */
const POST_START_TIMEOUT_MS = 2 ** 31 - 1;
/** How long a pull error is shown before it becomes ImagePullBackOff. */
const PULL_FAILURE_SHOWN_MS = 2000;

/** The runner reads this part of the pod's state, and changes it only through `report`. */
type KnownState = Pick<PodState, 'sandboxes' | 'containers' | 'mounted'>;

export class PodRunner {
  readonly #options: PodRunnerOptions;
  readonly #state: KnownState;
  readonly #stops = new Map<string, ContainerStop>();
  /** Consecutive failures for each operation. */
  readonly #failures = new Map<string, number>();

  constructor(options: PodRunnerOptions, state: KnownState) {
    this.#options = options;
    this.#state = state;
  }

  /** Carries the actions out; returns the deadline for the next sync. Does not wait for stops. */
  async apply(
    pod: Pod,
    actions: PodActions,
    { gone }: { gone: boolean },
  ): Promise<number | undefined> {
    this.#shortenStops(pod, gone);
    for (const stop of actions.stop) this.#stop(pod, stop);
    for (const id of actions.stopSandboxes) await this.#options.runtime.stopPodSandbox(id);
    if (actions.stopSandboxes.length > 0) this.#options.poke();
    if (actions.ending) return undefined;
    const resizeRetryMs = await this.#resize(pod, actions.resize);
    await this.#collectGarbage(pod, actions);
    if (actions.mountVolumes) await this.mountVolumes(pod).then(this.#options.poke);
    if (actions.createSandbox) return this.#createSandbox(pod);
    for (const { container } of actions.pull) this.#pull(pod, container);
    for (const start of actions.start) {
      if (!(await this.#start(pod, start))) break;
    }
    return resizeRetryMs;
  }

  /**
   * Unmounts the pod's volumes, and keeps its logs and exited containers. Returns the time to retry
   * if a volume could not be unmounted.
   */
  async release(pod: Pod): Promise<number | undefined> {
    const { volumes, images, clock } = this.#options;
    try {
      await volumes.unmount(uidOf(pod));
    } catch (error) {
      if (!(error instanceof VolumeError)) throw error;
      this.#tellVolumeFailure(pod, 'FailedUnMount', error);
      return monotonicMs(clock) + this.#retryDelay('volumes', VOLUME_RETRY);
    }
    this.#options.report({ type: 'volumes-released' });
    images.forget(pod);
    return undefined;
  }

  /** Removes everything that is left of the pod. */
  async erase(pod: Pod): Promise<void> {
    const { runtime, directories } = this.#options;
    for (const { id } of this.#state.sandboxes(uidOf(pod))) await runtime.removePodSandbox(id);
    await directories.remove(uidOf(pod));
  }

  #facts(pod: Pod): DownwardApiValues {
    const { hostIP, allocatable } = this.#options;
    return { podIP: this.#sandbox(pod)?.ip ?? '', hostIP, allocatable };
  }

  #sandbox(pod: Pod): PodSandbox | undefined {
    return this.#state.sandboxes(uidOf(pod)).find(({ ready }) => ready);
  }

  /** Mounts on first use, later keeps files in sync. */
  async mountVolumes(pod: Pod): Promise<void> {
    const { clock, volumes, report } = this.#options;
    const running = this.#state.mounted(pod) !== undefined || this.#sandbox(pod) !== undefined;
    try {
      const mounted = await volumes.mount(pod, this.#facts(pod), { running });
      this.#failures.delete('volumes');
      const nextMs = monotonicMs(clock) + VOLUME_REFRESH_MS;
      report({ type: 'volumes-mounted', pod, mounted, nextMs });
    } catch (error) {
      if (!(error instanceof VolumeError)) throw error;
      this.#tellVolumeFailure(pod, 'FailedMount', error);
      const retry = error.isAttaching ? ATTACH_RETRY : VOLUME_RETRY;
      const nextMs = monotonicMs(clock) + this.#retryDelay('volumes', retry);
      report({ type: 'volumes-failed', pod, nextMs });
    }
  }

  /**
   * Records an event for a volume error. If the volume is only waiting, the first attempts are not
   * reported.
   */
  #tellVolumeFailure(pod: Pod, reason: string, error: VolumeError): void {
    const { message, isWaiting, isAttaching } = error;
    const tries = this.#failures.get('volumes') ?? 0;
    if (isAttaching && (tries + 1) % PATIENT_ATTACH_TRIES !== 0) return;
    if (!isWaiting || tries >= PATIENT_TRIES) this.#options.events.warning(pod, reason, message);
  }

  /** Pulls in the background, because that may take minutes. */
  #pull(pod: Pod, container: ContainerStart['container']): void {
    const { images, poke, logger } = this.#options;
    images
      .pull(pod, container)
      .catch((error: unknown) => {
        if (!(error instanceof ContainerStartError)) throw error;
        const events = this.#options.events.about(pod, container.name);
        events.warning('Failed', `Error: ${error.reason}`);
        events.normal('BackOff', `Back-off pulling image "${container.image}"`);
        this.#notePullFailure(container, error);
      })
      .catch((error: unknown) =>
        logger.error('cannot pull the image', { error: errorMessage(error) }),
      )
      .finally(poke);
  }

  /**
   * Records a failed image pull. As with a kubelet, the status shows the failure first, and then
   * ImagePullBackOff.
   */
  #notePullFailure({ name, image = '' }: Container, { reason, message }: ContainerStartError) {
    const nowMs = monotonicMs(this.#options.clock);
    const retryAtMs = nowMs + this.#retryDelay(name, RESTART_BACKOFF);
    const later = {
      fromMs: nowMs + PULL_FAILURE_SHOWN_MS,
      reason: 'ImagePullBackOff',
      message: `Back-off pulling image "${image}": ${reason}: ${message}`,
    };
    const failure = { reason, message, retryAtMs, later };
    this.#options.report({ type: 'start-failed', name, failure });
  }

  #retryDelay(what: string, limits: { initialMs: number; maxMs: number }): number {
    const failures = this.#failures.get(what) ?? 0;
    this.#failures.set(what, failures + 1);
    return backoffMs(failures, limits);
  }

  async #createSandbox(pod: Pod): Promise<number | undefined> {
    const { runtime, events, clock } = this.#options;
    try {
      for (const { id } of this.#state.sandboxes(uidOf(pod))) await runtime.stopPodSandbox(id);
      const sandbox = await runtime.runPodSandbox(podSandboxConfig(pod, this.#options));
      this.#failures.delete('sandbox');
      if (sandbox.hasOwnUsers === false) {
        events.warning(pod, 'HostUsersIgnored', HOST_USERS_IGNORED);
      }
      this.#options.poke();
      return undefined;
    } catch (error) {
      const message = `Failed to create pod sandbox: ${errorMessage(error)}`;
      events.warning(pod, 'FailedCreatePodSandBox', message);
      return monotonicMs(clock) + this.#retryDelay('sandbox', SANDBOX_RETRY);
    }
  }

  /** Starts one container. Returns false if the later containers have to wait. */
  async #start(pod: Pod, { container, attempt, backoff }: ContainerStart): Promise<boolean> {
    const { launcher, dns } = this.#options;
    const sandbox = this.#sandbox(pod);
    const volumes = this.#state.mounted(pod);
    if (sandbox === undefined || volumes === undefined) return false;
    const guarded = this.#options.guardPod?.(pod, sandbox.ip);
    if (guarded) await guarded;
    const { hostname } = podSandboxConfig(pod, { dns, nodeName: this.#options.nodeName });
    try {
      const status = await launcher.launch({
        pod,
        container,
        attempt,
        sandboxId: sandbox.id,
        hostname,
        facts: this.#facts(pod),
        volumes,
      });
      this.#failures.delete(container.name);
      const started = { containerId: status.id, container, backoff };
      this.#options.report({ type: 'container-started', ...started });
      this.#options.poke();
      if (container.lifecycle?.postStart === undefined || status.reason === 'StartError')
        return true;
      this.#postStart(pod, container, status.id);
      return false;
    } catch (error) {
      if (!(error instanceof ContainerStartError)) throw error;
      this.#noteStartFailure(container.name, error);
      return true;
    }
  }

  /** Resizes the containers. Returns the time to retry if any resize failed. */
  async #resize(pod: Pod, resizes: readonly ContainerResize[]): Promise<number | undefined> {
    const { runtime, events, clock, report } = this.#options;
    let retryAtMs: number | undefined;
    for (const { container, containerId } of resizes) {
      try {
        await runtime.updateContainer(containerId, limitsOf(container));
        report({ type: 'container-resized', containerId, container });
        this.#failures.delete(containerId);
      } catch (error) {
        report({ type: 'resize-failed', containerId, container, message: errorMessage(error) });
        const message = `Pod resize error: ${errorMessage(error)}`;
        events.about(pod, container.name).warning('ResizeError', message);
        retryAtMs = monotonicMs(clock) + this.#retryDelay(containerId, SANDBOX_RETRY);
      }
    }
    return retryAtMs;
  }

  #noteStartFailure(name: string, { reason, message }: ContainerStartError): void {
    const restarts = restartDelays(this.#options.maxRestartDelayMs);
    const limits = reason === 'RunContainerError' ? restarts : CONFIG_RETRY;
    const retryAtMs = monotonicMs(this.#options.clock) + this.#retryDelay(name, limits);
    this.#options.report({ type: 'start-failed', name, failure: { reason, message, retryAtMs } });
    this.#options.poke();
  }

  /** Runs concurrently with the container, which counts as started once the hook succeeds. */
  #postStart(pod: Pod, container: ContainerStart['container'], containerId: string): void {
    const handler = container.lifecycle?.postStart;
    if (handler === undefined) return;
    const { report } = this.#options;
    const podIP = this.#sandbox(pod)?.ip ?? '';
    const timeoutMs = POST_START_TIMEOUT_MS;
    report({ type: 'hook-begun', containerId });
    runLifecycleHook(this.#options, handler, { container, containerId, podIP, timeoutMs })
      .catch((error: unknown) => {
        const message = `PostStartHook failed: ${errorMessage(error)}`;
        const about = this.#options.events.about(pod, container.name);
        about.warning('FailedPostStartHook', message);
        const name = container.name;
        this.#stop(pod, {
          containerId,
          name,
          message: 'FailedPostStartHook',
          graceSeconds: undefined,
        });
      })
      .finally(() => {
        report({ type: 'hook-ended', containerId });
        this.#options.poke();
      });
  }

  #graceSeconds(pod: Pod): number {
    const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
    const asked = deletionTimestamp === undefined ? undefined : deletionGracePeriodSeconds;
    return Number(asked ?? pod.spec?.terminationGracePeriodSeconds ?? 30);
  }

  #stop(pod: Pod, { containerId, name, message, graceSeconds }: PlannedStop): void {
    if (this.#stops.has(containerId)) return;
    const container = allContainers(pod).find((item) => item.name === name);
    const grace = graceSeconds ?? this.#graceSeconds(pod);
    const podIP = this.#sandbox(pod)?.ip ?? '';
    const request = { pod, container, containerId, name, podIP, message, graceSeconds: grace };
    const stop = new ContainerStop(this.#options, request);
    this.#stops.set(containerId, stop);
    this.#options.report({ type: 'stop-begun', containerId });
    this.#runStop(stop, containerId).catch((error: unknown) => {
      this.#options.logger.error('cannot stop the container', {
        containerId,
        error: errorMessage(error),
      });
    });
  }

  async #runStop(stop: ContainerStop, containerId: string): Promise<void> {
    const { logger, clock, runtime, report, poke } = this.#options;
    await stop.run().catch((error: unknown) => {
      logger.warn('cannot stop the container', { containerId, error: errorMessage(error) });
    });
    const status = runtime.findContainer(containerId);
    if (status !== undefined && status.state !== 'exited') await sleep(clock, STOP_RETRY_MS);
    this.#stops.delete(containerId);
    report({ type: 'stop-ended', containerId });
    poke();
  }

  /**
   * Shortens running stops if the pod is deleted again with a shorter grace period, or is gone from
   * the API.
   */
  #shortenStops(pod: Pod, gone: boolean): void {
    if (!gone && pod.metadata.deletionTimestamp === undefined) return;
    for (const stop of this.#stops.values()) stop.shorten(gone ? 0 : this.#graceSeconds(pod));
  }

  async #collectGarbage(pod: Pod, actions: PodActions): Promise<void> {
    const { runtime, directories } = this.#options;
    const { removeContainers, removeSandboxes } = actions;
    if (removeContainers.length + removeSandboxes.length === 0) return;
    for (const { id, name, attempt, logPath } of this.#state.containers(uidOf(pod))) {
      if (!removeContainers.includes(id)) continue;
      await runtime.removeContainer(id);
      await removeLogs(logPath);
      await rm(directories.terminationMessage(uidOf(pod), { name, attempt }), { force: true });
    }
    for (const id of removeSandboxes) await runtime.removePodSandbox(id);
    this.#options.report({ type: 'containers-removed', podUid: uidOf(pod) });
  }
}

/** The most rotated log files to remove, which is at least as many as the runtime keeps. */
const ROTATED_LOGS_MAX = 10;

async function removeLogs(logPath: string): Promise<void> {
  await rm(logPath, { force: true });
  for (let n = 1; n <= ROTATED_LOGS_MAX; n++) await rm(`${logPath}.${n}`, { force: true });
}
