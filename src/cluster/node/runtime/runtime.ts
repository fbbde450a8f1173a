// The interface between the kubelet and a container runtime, modelled on the Container Runtime
// Interface. Implementations: sandbox/ (Linux namespaces), process/ (plain processes). Both pass
// runtime-conformance.ts.
import type { Duplex, Readable, Writable } from 'node:stream';
import type { ContainerDetails } from '../../../core/base/node-connection.ts';
import type { Runnable } from '../../../core/base/runnable.ts';

/** What this runtime can do on this machine. `notes` explains each ability that is missing. */
export interface RuntimeAbilities {
  /** Every pod has an address of its own that other pods reach on any port. */
  readonly podAddress: boolean;
  /** Own hostname, /etc/hosts and /etc/resolv.conf. */
  readonly hostname: boolean;
  /** Volumes appear at their mount paths. */
  readonly mounts: boolean;
  /** Volumes can have their own disk, which enforces their size. */
  readonly volumeSizes: boolean;
  readonly pidNamespace: boolean;
  /** `runAsUser` of any uid takes effect. */
  readonly runAsUser: boolean;
  readonly memoryLimit: boolean;
  readonly cpuLimit: boolean;
  /** A terminal for `exec -it`. */
  readonly terminal: boolean;
  /** Why images that switch users fail here, and the remedy. Absent if they work. */
  readonly oneUserOnly?: string;
  /** In containers with an image, files of the server's user appear as owned by root. */
  readonly ownFilesAreRoots?: boolean;
  /** One sentence for each missing ability, with its consequence for the user. */
  readonly notes: readonly string[];
}

export interface PodSandboxConfig {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly hostname: string;
  /**
   * The fully qualified name, such as `web-0.nginx.default.svc.cluster.local`. Undefined if the pod
   * has no subdomain (SS-901).
   */
  readonly fullyQualifiedName: string | undefined;
  readonly hostAliases: readonly { ip: string; hostnames: readonly string[] }[];
  readonly dns: {
    readonly nameservers: readonly string[];
    readonly searches: readonly string[];
    readonly options: readonly string[];
  };
  readonly hostNetwork: boolean;
  /**
   * The shared PID namespace: the pod's (`shareProcessNamespace`) or the node's (`hostPID`). If
   * absent, each container has its own.
   */
  readonly processes?: 'pod' | 'node' | undefined;
  /** Whether the pod's root user must have no privileges on the host (`hostUsers: false`). */
  readonly ownUsers?: boolean;
  /** Network and IPC sysctls, in dotted form. The sandbox runtime applies them. */
  readonly sysctls?: readonly { readonly name: string; readonly value: string }[];
}

export interface PodSandbox {
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly ip: string;
  readonly createdAtMs: number;
  /** False after stopPodSandbox, or if its network is gone. */
  readonly ready: boolean;
  /** With `hostUsers: false`, whether the pod got a user namespace. */
  readonly hasOwnUsers?: boolean;
}

export interface ContainerMount {
  readonly hostPath: string;
  /** Instead of `hostPath`: an image's layer directories, top first. Always read-only. */
  readonly layers?: readonly string[];
  readonly containerPath: string;
  readonly readOnly: boolean;
  /** The name of the PVC behind the volume, if there is one. */
  readonly claim?: string | undefined;
  /** `hostPath` is a block device: the container may use it, also below /dev. */
  readonly isDevice?: boolean;
  /**
   * The mount propagation mode. If absent, the host and the container do not see each other's later
   * mounts.
   */
  readonly propagation?: MountPropagation | undefined;
}

export type MountPropagation = 'HostToContainer' | 'Bidirectional';

/** What a container may use; undefined: no limit. */
export interface ContainerLimits {
  readonly memoryBytes: number | undefined;
  readonly cpuMillis: number | undefined;
  /** `requests.cpu`: the container's share under CPU contention. 0 gets the minimum. */
  readonly cpuRequestMillis?: number | undefined;
}

export interface ContainerConfig {
  readonly name: string;
  /** Number of earlier starts of this container in this pod. */
  readonly attempt: number;
  /** The image name in the pod spec. */
  readonly image: string;
  /** Directories of the image's layers, the top one first; absent: the machine's own files. */
  readonly layers?: readonly string[];
  /** The digest of the image config, which marks the image as in use. */
  readonly imageId?: string;
  /** The `imageID` in the pod status: `docker.io/library/postgres@sha256:…`. */
  readonly imageDigest?: string;
  /** Paths that the image declares as volumes: writable even where the root is not. */
  readonly imageVolumes?: readonly string[];
  /**
   * Whether each of the `imageVolumes` gets its own directory, even below a volume mount, as under
   * containerd.
   */
  readonly anonymousVolumes?: boolean;
  /** The whole argument vector, not empty. */
  readonly argv: readonly string[];
  readonly workingDir: string | undefined;
  readonly env: readonly { name: string; value: string }[];
  readonly mounts: readonly ContainerMount[];
  readonly user: {
    readonly uid: number;
    readonly gid: number;
    readonly supplementalGroups: readonly number[];
  };
  readonly privileged: boolean;
  readonly allowPrivilegeEscalation: boolean;
  readonly capabilities: { readonly add: readonly string[]; readonly drop: readonly string[] };
  /**
   * `RuntimeDefault` blocks system calls that ordinary programs do not need. Default: `Unconfined`.
   */
  readonly seccomp?: 'Unconfined' | 'RuntimeDefault';
  /** `procMount: Unmasked`. */
  readonly unmaskedProc?: boolean;
  readonly readOnlyRootFilesystem: boolean;
  readonly limits: ContainerLimits;
  /** The `oom_score_adj`, from -1000 to 1000. */
  readonly oomScoreAdj?: number;
  readonly stdin: boolean;
  /** Stdin is closed when the first attached client disconnects. */
  readonly stdinOnce?: boolean;
  readonly tty: boolean;
  /** The container whose PID namespace to join, unless the pod shares one. */
  readonly targetId?: string | undefined;
  /**
   * The signal that stops the container, such as `SIGINT`, or in an image's notation `SIGRTMIN+3`,
   * `QUIT` or `15`. Default: SIGTERM.
   */
  readonly stopSignal?: string | undefined;
  /**
   * Where the log in CRI format goes (`<RFC 3339 nano> stdout F <line>`); rotated files get `.1`,
   * `.2` …
   */
  readonly logPath: string;
}

export interface ContainerStatus {
  readonly id: string;
  /**
   * The image's digest reference, such as `docker.io/library/postgres@sha256:…`. Undefined if the
   * container uses the host's files.
   */
  readonly imageDigest?: string | undefined;
  readonly sandboxId: string;
  readonly name: string;
  readonly attempt: number;
  readonly state: 'created' | 'running' | 'exited' | 'unknown';
  readonly pid: number | undefined;
  readonly startedAtMs: number | undefined;
  readonly finishedAtMs: number | undefined;
  readonly exitCode: number | undefined;
  readonly signal: number | undefined;
  /** `Completed`, `Error`, `OOMKilled`, `ContainerStatusUnknown`, `StartError` once exited. */
  readonly reason: string | undefined;
  readonly message: string | undefined;
  readonly logPath: string;
  /** All its processes are stopped with SIGSTOP. */
  readonly frozen?: boolean;
}

export interface ExecOptions {
  readonly argv: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

/** A running exec or attach. */
export interface ExecSession {
  readonly stdin: Writable | undefined;
  readonly stdout: Readable;
  /** Undefined with a terminal: everything comes on stdout. */
  readonly stderr: Readable | undefined;
  /** Resolves with the exit code after both outputs have ended (128 + n for signal n). */
  readonly exitCode: Promise<number>;
  resize(width: number, height: number): void;
  kill(): void;
}

export interface ExecResult {
  readonly exitCode: number;
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  readonly timedOut: boolean;
}

export interface ContainerStats {
  /** CPU time used since start, in nanoseconds, and memory in use, in bytes. */
  readonly cpuNanoseconds: number;
  readonly memoryBytes: number;
  readonly details?: ContainerDetails;
}

/**
 * Called when a container changes. `removedFrom` is the ID of its sandbox if the container was
 * removed and must be started again.
 */
export type ContainerListener = (containerId: string, removedFrom?: string) => void;

/**
 * Runs pods. All state is on disk before a call resolves, so after a `kill -9` of the kubelet,
 * `start()` on the same directory recovers every sandbox and container. `stop()` leaves them
 * running. Unknown IDs throw OrdinalError `ORD_RUNTIME_NOT_FOUND`.
 */
export interface ContainerRuntime extends Runnable {
  readonly name: 'sandbox' | 'process';
  readonly abilities: RuntimeAbilities;

  runPodSandbox(config: PodSandboxConfig): Promise<PodSandbox>;
  /** Kills everything that still runs in the sandbox, and frees its network. Safe to repeat. */
  stopPodSandbox(sandboxId: string): Promise<void>;
  /**
   * Stops the sandbox, and removes all its containers and files except the logs. Safe to repeat.
   */
  removePodSandbox(sandboxId: string): Promise<void>;
  /** The sandboxes of one pod, or of all. */
  listPodSandboxes(podUid?: string): PodSandbox[];
  findPodSandbox(sandboxId: string): PodSandbox | undefined;

  /**
   * Starts a container; resolves when its process runs (or has already ended). Throws
   * OrdinalError if it can't be started.
   */
  startContainer(sandboxId: string, config: ContainerConfig): Promise<ContainerStatus>;
  /**
   * Records a container that could not be started as exited with StartError, so that the attempt
   * counts.
   */
  failContainer(
    sandboxId: string,
    config: ContainerConfig,
    message: string,
  ): Promise<ContainerStatus>;
  /**
   * Sends SIGTERM, then SIGKILL after `graceSeconds`, and resolves when the container has exited. 0
   * kills at once.
   */
  stopContainer(containerId: string, graceSeconds: number): Promise<void>;
  removeContainer(containerId: string): Promise<void>;
  /** Changes the limits of a running container. Throws OrdinalError if it already uses more. */
  updateContainer(containerId: string, limits: ContainerLimits): Promise<void>;
  /** Freezes or resumes all processes of a running container. It is safe to repeat. */
  freezeContainer(containerId: string, isFrozen: boolean): Promise<void>;
  /** The containers of one pod, or of all. */
  listContainers(podUid?: string): ContainerStatus[];
  findContainer(containerId: string): ContainerStatus | undefined;
  /** The container's directory, with the files that it has written outside its volumes. */
  ownFiles(containerId: string): string;
  containerStats(containerId: string): Promise<ContainerStats>;

  /** Throws OrdinalError when there is no such program, or the container does not run. */
  exec(containerId: string, options: ExecOptions): Promise<ExecSession>;
  /** Runs a command to its end, for probes and hooks; kills it after `timeoutMs`. */
  execSync(containerId: string, argv: readonly string[], timeoutMs: number): Promise<ExecResult>;
  /**
   * Connects to a port on the pod's localhost. Throws an error with a Node.js error `code` if
   * nothing listens there.
   */
  dial(sandboxId: string, port: number): Promise<Duplex>;
  /**
   * Attaches to the standard streams of the main process, including stdin if requested and enabled.
   * The first client of a newly started container also gets the output that it missed.
   */
  attach(containerId: string, options: { readonly stdin: boolean }): Promise<ExecSession>;

  /**
   * Calls back whenever a container's state has changed (started, exited, removed). Returns the
   * unsubscriber.
   */
  onContainerChange(listener: ContainerListener): () => void;
}
