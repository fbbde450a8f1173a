// Everything that is known about one pod at one moment: what the planners decide from.
// The shapes are the parts of runtime.ts that matter to them, so that planning stays pure.
import type { Container, Pod, ResourceRequirements } from '../../../core/api/generated/types.ts';
import type { RestartBackoff } from './restart-backoff.ts';

export interface SandboxView {
  readonly id: string;
  readonly ip: string;
  readonly createdAtMs: number;
  readonly ready: boolean;
}

export interface ResizeFailure {
  /** The container with the resources that it could not get. */
  readonly container: Container;
  readonly message: string;
}

export interface ContainerView {
  readonly id: string;
  readonly sandboxId: string;
  readonly name: string;
  readonly attempt: number;
  readonly state: 'created' | 'running' | 'exited' | 'unknown';
  readonly startedAtMs: number | undefined;
  readonly finishedAtMs: number | undefined;
  /** `finishedAtMs` converted to monotonic time. Defaults to `finishedAtMs`. */
  readonly endedMs?: number | undefined;
  readonly exitCode: number | undefined;
  readonly signal: number | undefined;
  readonly reason: string | undefined;
  /** Termination message, already read from its file or the log. */
  readonly message: string | undefined;
  /** The image it was started for; undefined if that is no longer known. */
  readonly image?: string | undefined;
  /** Absent if the container runs host programs. */
  readonly imageDigest?: string | undefined;
  /** The resources it runs with; undefined if that is no longer known. */
  readonly resources?: ResourceRequirements | undefined;
  readonly resizeFailure?: ResizeFailure | undefined;
  /**
   * True if all containers of the pod have been restarted since this attempt began, or are about to
   * be.
   */
  readonly isSuperseded?: boolean;
}

/** Newest probe results of a container; undefined while there is none (or no probe). */
export interface ProbeResults {
  readonly startup: boolean | undefined;
  readonly liveness: boolean | undefined;
  readonly readiness: boolean | undefined;
}

/** Why the last start of a container failed. */
export interface StartFailure {
  readonly reason: string;
  readonly message: string;
  /** Not tried again before this time. */
  readonly retryAtMs: number;
  /** The reason to report from a later time on, such as ImagePullBackOff. */
  readonly later?: { readonly fromMs: number; readonly reason: string; readonly message: string };
}

export type ImageState = 'ready' | 'missing' | 'pulling';

export interface VolumesView {
  readonly mounted: boolean;
  /** True if pod metadata in the volumes has changed. */
  readonly isStale: boolean;
  /** When to mount the volumes, retry mounting them, or refresh their contents. */
  readonly nextMs: number;
}

/** Why the node fails a whole pod: it was not admitted, exceeded its deadline, or was evicted. */
export interface PodFailure {
  readonly reason: string;
  readonly message: string;
  /** Overrides the pod's own grace period. */
  readonly graceSeconds?: number;
}

export interface PodSnapshot {
  /** The pod, with the resources that the node has granted it. */
  readonly pod: Pod;
  /** Why a requested resize has not been granted. */
  readonly resizePending?: PodFailure | undefined;
  /** All sandboxes of the pod, newest first. */
  readonly sandboxes: readonly SandboxView[];
  /** All containers of the pod that the runtime still knows, of all attempts. */
  readonly containers: readonly ContainerView[];
  /** By container id. */
  readonly probes: ReadonlyMap<string, ProbeResults>;
  /** Ids of containers that are being stopped. */
  readonly stopping: ReadonlySet<string>;
  /** Ids of containers whose postStart hook has not ended yet. */
  readonly hooking: ReadonlySet<string>;
  /** By container name. */
  readonly backoffs: ReadonlyMap<string, RestartBackoff>;
  /** The longest CrashLoopBackOff delay. Defaults to upstream's. */
  readonly maxRestartDelayMs?: number | undefined;
  /** By container name. */
  readonly startFailures: ReadonlyMap<string, StartFailure>;
  /** The state of each container's image, by container name. If absent, all images are ready. */
  readonly images?: ReadonlyMap<string, ImageState>;
  /** The state of the pod's volumes. Absent if it has none. */
  readonly volumes?: VolumesView | undefined;
  readonly verdict: PodFailure | undefined;
  /** True once the object was deleted from the API, so that there is no grace period. */
  readonly gone: boolean;
  /** Wall-clock time. */
  readonly nowMs: number;
  /** Monotonic time, for durations. Default: `nowMs`. */
  readonly steadyMs?: number;
}

export function monotonicTimeOf({ steadyMs, nowMs }: PodSnapshot): number {
  return steadyMs ?? nowMs;
}

/**
 * The latest attempt of a container. With a sandbox ID, only the pod's current run in that sandbox
 * counts.
 */
export function newestContainer(
  snapshot: PodSnapshot,
  name: string,
  sandboxId?: string,
): ContainerView | undefined {
  let newest: ContainerView | undefined;
  for (const container of snapshot.containers) {
    if (container.name !== name) continue;
    if (sandboxId !== undefined && (container.sandboxId !== sandboxId || container.isSuperseded))
      continue;
    if (newest === undefined || container.attempt > newest.attempt) newest = container;
  }
  return newest;
}

/** The latest attempt before `attempt`. */
export function previousContainer(
  snapshot: PodSnapshot,
  name: string,
  attempt: number,
): ContainerView | undefined {
  let previous: ContainerView | undefined;
  for (const container of snapshot.containers) {
    if (container.name !== name || container.attempt >= attempt) continue;
    if (previous === undefined || container.attempt > previous.attempt) previous = container;
  }
  return previous;
}

/** Every container of the pod's definition. */
export function allContainers({ spec }: Pod): Container[] {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = spec ?? {};
  return [...initContainers, ...containers, ...ephemeralContainers];
}

/** True for an init container that keeps running beside the others (a sidecar). */
export function isSidecar(container: Container): boolean {
  return container.restartPolicy === 'Always';
}

/** `web-0_default(uid)`: how a kubelet names a pod in its messages. */
export function podLogName(pod: Pod): string {
  const { name, namespace, uid } = pod.metadata;
  return `${name}_${namespace}(${uid})`;
}
