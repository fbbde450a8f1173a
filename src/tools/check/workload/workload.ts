// The interface between the runner of scenarios and the clients that write to a database.
import type { CheckedCluster } from '../checked-cluster.ts';
import type { Subject } from '../plan/subject.ts';
import type { MemberRead, Role, WriteRun } from '../plan/traffic.ts';
import type { Database, WorkloadChoice } from '../plan/workloads/find-databases.ts';

export interface WorkloadSetting {
  readonly cluster: CheckedCluster;
  /** Reads the application as it is now. */
  readonly readSubject: () => Promise<Subject>;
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
   * Writes through new connections from now on, with the credentials and the Services of this
   * moment, as an application does after its restart. With `node`, the client moves there. It also
   * ends a pause, and replaces a client that is gone. Returns when the writing has begun.
   */
  reconnect(node?: string): Promise<void>;
  /** Stops writing. When it returns, `writes` is complete. */
  pause(): Promise<void>;
  /** Starts a second client on a node that is about to be cut off, and returns how to stop it. */
  startOnCutNode(node: string): Promise<() => Promise<void>>;
  /** Asks each member that should have the data once. It also works during a pause. */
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
