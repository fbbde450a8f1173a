// The kubelet's interface for logs, exec and port-forward. It is here because the API server and
// the kubelet never import each other.
import type { Duplex, Readable, Writable } from 'node:stream';

export const KUBELET_PORT = 10_250;

export interface ContainerAddress {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

export interface LogOptions {
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  /** Only lines written at or after this time, in milliseconds since the epoch. */
  readonly sinceMs: number | undefined;
  readonly tailLines: number | undefined;
  readonly limitBytes: number | undefined;
}

export interface ExecRequest {
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

export interface RemoteProcess {
  readonly stdin: Writable | undefined;
  readonly stdout: Readable;
  readonly stderr: Readable | undefined;
  readonly exitCode: Promise<number>;
  resize(width: number, height: number): void;
  kill(): void;
}

/** Resource usage. CPU is averaged over the window that ends at `atMs`. */
export interface Usage {
  readonly atMs: number;
  readonly windowMs: number;
  readonly cpuNanoCores: number;
  /** Processor time since `startedAtMs`. */
  readonly cpuNanoseconds: number;
  readonly startedAtMs: number;
  readonly memoryBytes: number;
}

export interface TrafficCount {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
}

/** Further container metrics for monitoring. */
export interface ContainerDetails {
  readonly processes: number;
  readonly anonymousBytes: number;
  readonly cacheBytes: number;
  readonly swapBytes: number;
  /** 0 means no limit. */
  readonly memoryLimitBytes: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  /** Set if the container has a CPU limit. */
  readonly throttling:
    | Record<'periods' | 'throttledPeriods' | 'throttledSeconds', number>
    | undefined;
  /** The pod's traffic, if it has its own network namespace. */
  readonly network: Record<'receive' | 'transmit', TrafficCount> | undefined;
}

export interface ContainerUsage extends Usage {
  readonly name: string;
  readonly id?: string;
  readonly details?: ContainerDetails | undefined;
}

/** The number of probes with this type and result since the container started. */
export interface ProbeCount extends ContainerAddress {
  readonly podUid: string;
  readonly type: string;
  readonly result: 'successful' | 'failed';
  readonly count: number;
}

/** How full the file system of a mounted claim is. */
export interface VolumeUsage {
  /** The name of the volume in the pod. */
  readonly name: string;
  readonly claim: string;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly usedBytes: number;
  readonly inodes: number;
  readonly inodesFree: number;
}

export interface PodUsage {
  readonly namespace: string;
  readonly name: string;
  /** Only running containers. */
  readonly containers: readonly ContainerUsage[];
  /** Only PVC volumes; absent if there are none. */
  readonly volumes?: readonly VolumeUsage[];
}

export interface NodeUsage {
  readonly node: Usage;
  readonly pods: readonly PodUsage[];
}

/** The capacity of the node's disk, and its usage by pods. */
export interface StorageUsage {
  readonly disk: {
    readonly capacityBytes: number;
    readonly availableBytes: number;
    readonly inodes: number;
    readonly inodesFree: number;
  };
  readonly memoryAvailableBytes: number;
  readonly pods: readonly PodStorage[];
}

export interface PodStorage {
  readonly namespace: string;
  readonly name: string;
  /** Files outside of volumes, and the log. */
  readonly containers: readonly {
    readonly name: string;
    readonly filesBytes: number;
    readonly logBytes: number;
  }[];
  readonly emptyDirs: readonly { readonly name: string; readonly usedBytes: number }[];
}

/** All methods throw StatusError (404 pod or container unknown, 400 not running yet …). */
export interface NodeConnection {
  /**
   * Streams a container's log. The stream ends at the end of the log or, when following, when the
   * container exits. Destroy the stream to stop early.
   */
  containerLogs(address: ContainerAddress, options: LogOptions): Promise<Readable>;
  exec(address: ContainerAddress, request: ExecRequest): Promise<RemoteProcess>;
  attach(address: ContainerAddress, request: Omit<ExecRequest, 'command'>): Promise<RemoteProcess>;
  /** Connects to a port of the pod, at its IP or at localhost inside the pod. */
  dial(
    pod: { namespace: string; pod: string },
    port: number,
    via?: 'address' | 'localhost',
  ): Promise<Duplex>;
  /** What the node and its pods use now. */
  usage(): Promise<NodeUsage>;
  probes(): readonly ProbeCount[];
  /** Expensive, because it walks whole directories. */
  storage(): Promise<StorageUsage>;
  /** See api/ordinal/written-files.ts. Undefined: the runtime cannot tell. */
  writtenFiles(pod: {
    namespace: string;
    pod: string;
    isStored?: boolean;
  }): Promise<object | undefined>;
}
