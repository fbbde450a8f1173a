// The in-memory state of one pod between syncs, and its snapshot for the planners. Only the results
// of actions change it. Anything that must survive a restart is in the runtime or the API.
import type { Container, Pod, ResourceRequirements } from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import type { ContainerImages } from './container-images.ts';
import { containerIdText } from './plan/container-statuses.ts';
import {
  allContainers,
  type ContainerView,
  type PodSnapshot,
  type StartFailure,
  type VolumesView,
  type ResizeFailure,
} from './plan/pod-snapshot.ts';
import type { RestartBackoff } from './plan/restart-backoff.ts';
import type { PodDirectories } from './pod-directories.ts';
import type { ProbeManager } from './probe/probe-manager.ts';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from './runtime/runtime.ts';
import { terminationMessage } from './termination-message.ts';
import type { MountedVolumes } from './volume/volume-manager.ts';

export interface PodStateOptions {
  readonly runtime: ContainerRuntime;
  readonly probes: ProbeManager;
  readonly directories: PodDirectories;
  readonly images: Pick<ContainerImages, 'state'>;
  readonly maxRestartDelayMs?: number | undefined;
}

/** The result of an action. */
export type PodResult =
  | {
      readonly type: 'stop-begun' | 'stop-ended' | 'hook-begun' | 'hook-ended';
      readonly containerId: string;
    }
  | {
      readonly type: 'container-started';
      readonly containerId: string;
      readonly container: Container;
      readonly backoff: RestartBackoff | undefined;
    }
  | { readonly type: 'start-failed'; readonly name: string; readonly failure: StartFailure }
  | {
      readonly type: 'container-resized';
      readonly containerId: string;
      readonly container: Container;
    }
  | ({ readonly type: 'resize-failed'; readonly containerId: string } & ResizeFailure)
  | {
      readonly type: 'volumes-mounted';
      readonly pod: Pod;
      readonly mounted: MountedVolumes;
      /** When the volumes are next refreshed. */
      readonly nextMs: number;
    }
  | { readonly type: 'volumes-failed'; readonly pod: Pod; readonly nextMs: number }
  | { readonly type: 'volumes-released' }
  /** The pod's exited containers were removed from the runtime. */
  | { readonly type: 'containers-removed'; readonly podUid: string };

/** The state of a pod's volumes between syncs. */
interface PodVolumes {
  /** Undefined until all have been mounted once. */
  readonly mounted: MountedVolumes | undefined;
  readonly nextMs: number;
  /**
   * The pod's labels and annotations when the volumes were last written, because downward API files
   * show them.
   */
  readonly metadata: string;
}

const NO_VOLUMES: PodVolumes = { mounted: undefined, nextMs: 0, metadata: '' };

const metadataText = ({ metadata }: Pod): string =>
  JSON.stringify([metadata.labels, metadata.annotations]);

export class PodState {
  readonly #options: PodStateOptions;
  readonly #stopping = new Set<string>();
  readonly #hooking = new Set<string>();
  readonly #backoffs = new Map<string, RestartBackoff>();
  readonly #startFailures = new Map<string, StartFailure>();
  /** Images that running containers were started for, by container id. */
  readonly #images = new Map<string, string>();
  /** Resources that running containers have, by container id. */
  readonly #resources = new Map<string, ResourceRequirements>();
  readonly #resizeFailures = new Map<string, ResizeFailure>();
  /** Termination messages by container id. */
  readonly #messages = new Map<string, string>();
  /** When containers have ended, by the steady clock and by container id. */
  readonly #endedMs = new Map<string, number>();
  #volumes = NO_VOLUMES;

  constructor(options: PodStateOptions) {
    this.#options = options;
  }

  /** The pod's sandboxes, newest first. */
  sandboxes(podUid: string): PodSandbox[] {
    const sandboxes = this.#options.runtime.listPodSandboxes(podUid);
    return sandboxes.toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  }

  containers(podUid: string): ContainerStatus[] {
    return this.#options.runtime.listContainers(podUid);
  }

  /** The pod's mounted volumes, by name. Undefined until all of them have been mounted once. */
  mounted({ spec }: Pod): MountedVolumes | undefined {
    return (spec?.volumes ?? []).length === 0 ? new Map() : this.#volumes.mounted;
  }

  /** When volumes that are mounted are to be brought up to date. */
  get refreshAtMs(): number | undefined {
    return this.#volumes.mounted && this.#volumes.nextMs;
  }

  /**
   * Recovers from the API what an earlier kubelet reported about containers that are still running.
   */
  recover(pod: Pod): void {
    const { runtime, probes } = this.#options;
    const { containerStatuses, initContainerStatuses } = pod.status ?? {};
    for (const { id, name, state } of this.containers(uidOf(pod))) {
      const status = [...(initContainerStatuses ?? []), ...(containerStatuses ?? [])].find(
        ({ containerID }) => containerID === containerIdText(runtime.name, id),
      );
      if (status === undefined || state !== 'running') continue;
      this.#images.set(id, status.image);
      if (status.resources !== undefined) this.#resources.set(id, status.resources);
      const container = allContainers(pod).find((item) => item.name === name);
      const startup = status.started === true && container?.startupProbe ? true : undefined;
      const readiness = status.ready && container?.readinessProbe ? true : undefined;
      probes.seed(uidOf(pod), id, { startup, readiness });
    }
  }

  /** Records the result of an action. */
  note(result: PodResult): void {
    switch (result.type) {
      case 'stop-begun':
        return void this.#stopping.add(result.containerId);
      case 'stop-ended':
        return void this.#stopping.delete(result.containerId);
      case 'hook-begun':
        return void this.#hooking.add(result.containerId);
      case 'hook-ended':
        return void this.#hooking.delete(result.containerId);
      case 'container-started': {
        const { containerId, container, backoff } = result;
        this.#images.set(containerId, container.image ?? '');
        this.#resources.set(containerId, container.resources ?? {});
        this.#startFailures.delete(container.name);
        if (backoff !== undefined) this.#backoffs.set(container.name, backoff);
        return;
      }
      case 'start-failed':
        return void this.#startFailures.set(result.name, result.failure);
      case 'resize-failed':
        return void this.#resizeFailures.set(result.containerId, result);
      case 'container-resized':
        this.#resizeFailures.delete(result.containerId);
        return void this.#resources.set(result.containerId, result.container.resources ?? {});
      case 'volumes-mounted': {
        const { pod, mounted, nextMs } = result;
        this.#volumes = { mounted, nextMs, metadata: metadataText(pod) };
        return;
      }
      case 'volumes-failed': {
        const { pod, nextMs } = result;
        this.#volumes = { ...this.#volumes, nextMs, metadata: metadataText(pod) };
        return;
      }
      case 'volumes-released':
        this.#volumes = { ...this.#volumes, mounted: undefined, nextMs: 0 };
        return;
      case 'containers-removed':
        this.#prune(result.podUid);
    }
  }

  /** Reads the termination messages of the containers that have exited since the last call. */
  async readMessages(pod: Pod): Promise<void> {
    const podUid = uidOf(pod);
    for (const { id, name, attempt, state, logPath, exitCode } of this.containers(podUid)) {
      if (state !== 'exited' || this.#messages.has(id)) continue;
      const file = this.#options.directories.terminationMessage(podUid, { name, attempt });
      const container = allContainers(pod).find((item) => item.name === name);
      const input = { container, file, logPath, exitCode: exitCode ?? 0 };
      this.#messages.set(id, await terminationMessage(input));
    }
  }

  /** Drops the state of containers that no longer exist. */
  #prune(podUid: string): void {
    const ids = new Set(this.containers(podUid).map(({ id }) => id));
    for (const map of [
      this.#images,
      this.#resources,
      this.#resizeFailures,
      this.#messages,
      this.#endedMs,
    ]) {
      for (const id of map.keys()) if (!ids.has(id)) map.delete(id);
    }
  }

  snapshot(
    pod: Pod,
    now: { gone: boolean; nowMs: number; steadyMs: number },
  ): Omit<PodSnapshot, 'verdict' | 'resizePending'> {
    const podUid = uidOf(pod);
    return {
      pod,
      sandboxes: this.sandboxes(podUid),
      containers: this.containers(podUid).map((status) => this.#view(status, now)),
      probes: this.#options.probes.results(podUid),
      stopping: this.#stopping,
      hooking: this.#hooking,
      backoffs: this.#backoffs,
      maxRestartDelayMs: this.#options.maxRestartDelayMs,
      startFailures: this.#startFailures,
      volumes: this.#volumesView(pod),
      images: new Map(
        allContainers(pod).map((container) => [
          container.name,
          this.#options.images.state(pod, container),
        ]),
      ),
      ...now,
    };
  }

  #volumesView(pod: Pod): VolumesView | undefined {
    if ((pod.spec?.volumes ?? []).length === 0) return undefined;
    const { mounted, nextMs, metadata } = this.#volumes;
    return { mounted: mounted !== undefined, isStale: metadataText(pod) !== metadata, nextMs };
  }

  #view(status: ContainerStatus, now: { nowMs: number; steadyMs: number }): ContainerView {
    const { id, finishedAtMs } = status;
    // Convert the exit time to monotonic time when it is first seen, which may be much later.
    if (finishedAtMs !== undefined && !this.#endedMs.has(id)) {
      this.#endedMs.set(id, now.steadyMs - Math.max(now.nowMs - finishedAtMs, 0));
    }
    const endedMs = this.#endedMs.get(id);
    const message = status.message ?? this.#messages.get(status.id);
    const image = this.#images.get(status.id);
    const resources = this.#resources.get(status.id);
    return {
      ...status,
      message,
      image,
      resources,
      endedMs,
      resizeFailure: this.#resizeFailures.get(id),
    };
  }
}
