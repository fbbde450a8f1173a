// The interface between the runner of scenarios and the clients that write to a database.
import type { CheckedCluster } from '../checked-cluster.ts';
import type { CheckedApplication } from '../plan/subject.ts';
import type { MemberRead, Role, WriteRun } from '../plan/traffic.ts';
import type { Database, WorkloadChoice } from '../plan/workloads/find-databases.ts';

export interface WorkloadContext {
  readonly cluster: CheckedCluster;
  /** Reads the application as it is now. */
  readonly readSubject: () => Promise<CheckedApplication>;
  readonly choice: WorkloadChoice;
  /** The node of the clients. Without it, the scheduler chooses. */
  readonly node: string | undefined;
  /** The limit for the first acknowledged write. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** The clients of one database. They keep writing from its start until `pause` or `stop`. */
export interface Workload {
  /** What a server over HTTP has answered to the last read. */
  readonly lastAnswer?: string | undefined;
  readonly database: Database;
  /** All writes that have ended so far. */
  readonly writes: readonly WriteRun[];
  /** The address to which it writes, in words, such as `Service db`. */
  readonly endpoint: string;
  /** The node of the client that writes. */
  readonly node: string | undefined;
  /**
   * Makes the client write through new connections, with the current credentials and Services, as
   * an application does after a restart. If `node` is given, the client moves to that node. It also
   * ends a pause, and replaces a client that is gone. Resolves when writing has begun.
   */
  reconnect(node?: string): Promise<void>;
  /** Stops writing. When it returns, `writes` is complete. */
  pause(): Promise<void>;
  /**
   * Starts a second client on a node that is about to be partitioned, and returns a function that
   * stops the client.
   */
  startOnCutNode(node: string): Promise<() => Promise<void>>;
  /**
   * Reads once from each member that should have the data. It also works while writing is paused.
   */
  read(): Promise<MemberRead[]>;
  /** The roles by the name of the member. Members that do not answer are left out. */
  roles(): Promise<Record<string, Role>>;
  /** Collects the last writes, and deletes the clients. */
  stop(): Promise<void>;
  /** Releases what this process holds, without asking the cluster. */
  close(): void;
}

export interface StartedWorkloads {
  /** Each has had a write acknowledged. */
  readonly workloads: readonly Workload[];
  /** The databases that accepted no write. `reason` is a clause that names the option to give. */
  readonly refused: readonly { readonly database: Database; readonly reason: string }[];
}
