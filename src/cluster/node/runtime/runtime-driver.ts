// The part in which the two runtimes differ. PodRuntime owns records, life cycle, adoption, logs
// and exec sessions; a driver knows how to isolate a pod and how to enter it.
import type { Duplex } from 'node:stream';
import type { CommandRunner } from './command-runner.ts';
import type { ProcessIdentity } from './process-identity.ts';
import type { ProcessPlan } from './process-plan.ts';
import type { ContainerRecord, PodRecord } from './records.ts';
import type { ContainerConfig, ContainerRuntime, RuntimeAbilities } from './runtime.ts';
import type { ContainerPlan } from './shim.ts';

export interface RuntimeDriver {
  readonly name: ContainerRuntime['name'];
  readonly abilities: RuntimeAbilities;
  readonly runner: CommandRunner;

  /** Resolves with the path of the program that makes system calls (calls/machine-code.ts). */
  start(): Promise<string>;
  /** Allocates an address for a new pod. `inUse` are the addresses of the other pods. */
  allocateAddress(inUse: ReadonlySet<string>, hostNetwork: boolean): string;
  /**
   * The network namespace file for a new `hostNetwork` pod; see `nodeNetwork` in PodRecord.
   * `others` are the existing pods.
   */
  nodeNetwork?(others: readonly PodRecord[]): Promise<string | undefined>;
  /** Makes the pod's namespaces and network. */
  setUpPod(pod: PodRecord): Promise<void>;
  /** Whether the pod's root user differs from the host's. */
  hasOwnUsers(pod: PodRecord): boolean;
  /** Undoes setUpPod, complete or not; safe to repeat. */
  tearDownPod(pod: PodRecord): Promise<void>;
  /** Connects to a port of localhost in the pod. */
  dial(pod: PodRecord, port: number): Promise<Duplex>;
  /** The IDs of the pods whose sandboxes still exist. */
  livePods(pods: readonly PodRecord[]): Promise<ReadonlySet<string>>;

  /** Creates the cgroups that the container's limits need, and returns their directories. */
  createCgroups(container: ContainerRecord): readonly string[];
  /** Applies the record's limits to the running container and returns its cgroups. */
  updateCgroups(container: ContainerRecord, init: ProcessIdentity): readonly string[];
  /**
   * Writes the container's files into `dir`; throws OrdinalError for what can't be mounted or
   * run.
   */
  prepareContainer(pod: PodRecord, container: ContainerRecord, dir: string): ContainerPlan;
  /** SIGKILL for every process of the container (`init` is its first); the shim stays. */
  killContainer(container: ContainerRecord, init: ProcessIdentity): void;
  /** Kills any remaining processes of the container. Called after its main process has exited. */
  sweepContainer(container: ContainerRecord): void;
  /**
   * Deletes the container's resources outside its directory. Called after the container has exited,
   * and again when it is removed.
   */
  cleanUpContainer(container: ContainerRecord): Promise<void>;
  wasOomKilled(container: ContainerRecord): boolean;

  /**
   * The container's config for running the program `argv`, with paths as that program sees them.
   */
  programConfig(
    of: Pick<ExecRequest, 'pod' | 'container' | 'dir'>,
    argv: readonly string[],
  ): ContainerConfig;
  /** Plans how to run a program as if the container had started it. */
  planExec(request: ExecRequest): ProcessPlan;
  /** The host path of a container's root, given its first process. */
  rootPath(init: ProcessIdentity): string;
  /** Ids of the container's processes. */
  containerPids(container: ContainerRecord, init: ProcessIdentity): number[];
  /** Memory in use as the cgroup counts it, if there is one. */
  cgroupMemoryBytes(container: ContainerRecord): number | undefined;
}

export interface ExecRequest {
  readonly pod: PodRecord;
  readonly container: ContainerRecord;
  readonly dir: string;
  readonly init: ProcessIdentity;
  /** In the container's file system. */
  readonly path: string;
  /** The container's config, with this program's arguments and terminal setting. */
  readonly config: ContainerConfig;
}
