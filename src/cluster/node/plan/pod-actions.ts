// The actions that a planner can request. They are plain data, and the pod worker carries them out.
import type { Container } from '../../../core/api/generated/types.ts';
import type { RestartBackoff } from './restart-backoff.ts';

export interface ContainerStart {
  readonly container: Container;
  readonly attempt: number;
  /** Remembered when the container is started. */
  readonly backoff: RestartBackoff | undefined;
}

export interface ContainerStop {
  readonly containerId: string;
  readonly name: string;
  /** The sentence of the `Killing` event. */
  readonly message: string;
  /** Seconds; undefined: the pod's own grace period. */
  readonly graceSeconds: number | undefined;
}

/** Resizes a running container to its spec. */
export interface ContainerResize {
  readonly container: Container;
  readonly containerId: string;
}

/** A container that ended and waits for its restart. */
export interface ContainerWait {
  readonly container: Container;
  readonly containerId: string;
  readonly message: string;
  readonly untilMs: number;
}

/** A container whose image has to be fetched before it can start. */
export interface ImagePull {
  readonly container: Container;
}

export interface PodActions {
  readonly stop: readonly ContainerStop[];
  readonly resize: readonly ContainerResize[];
  /** Sandboxes in which nothing may run any more. */
  readonly stopSandboxes: readonly string[];
  /** The exited containers and lost sandboxes to remove. */
  readonly removeContainers: readonly string[];
  readonly removeSandboxes: readonly string[];
  /** Provides the volumes, or brings them up to date. */
  readonly mountVolumes: boolean;
  readonly createSandbox: boolean;
  readonly pull: readonly ImagePull[];
  /** In order; a container whose start fails does not hold up the next one. */
  readonly start: readonly ContainerStart[];
  readonly waits: readonly ContainerWait[];
  /** Plan again no later than this. */
  readonly wakeAtMs: number | undefined;
  /** Whether the pod is terminating, so that none of its containers will start again. */
  readonly ending: boolean;
  /**
   * Whether the pod is `ending` and all its containers have stopped, which makes its phase final.
   */
  readonly ended: boolean;
}

export const NO_ACTIONS: PodActions = {
  stop: [],
  resize: [],
  stopSandboxes: [],
  removeContainers: [],
  removeSandboxes: [],
  mountVolumes: false,
  createSandbox: false,
  pull: [],
  start: [],
  waits: [],
  wakeAtMs: undefined,
  ending: false,
  ended: false,
};

/** The earlier of two times, either of which may be absent. */
export function earliest(a: number | undefined, b: number | undefined): number | undefined {
  if (a === undefined) return b;
  return b === undefined ? a : Math.min(a, b);
}
