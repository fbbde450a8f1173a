// What the runner of `ordinal check` needs of a cluster. Scenarios use only the API, so the tests
// can run them on real Kubernetes too.
import type { Client } from '../../core/client/client.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';

export interface CheckedCluster {
  readonly client: Client;
  readonly connection: HttpConnection;
  /** The file for helm and for `--setup`. */
  readonly kubeconfigPath: string;
  /** On a user's own cluster: the only namespace that may be touched. */
  readonly namespace?: string;
  /** Whether the cluster runs rootless, directly on this machine. */
  readonly isRootless?: boolean;
  /** The node for the clients of workloads. No fault is aimed at it. */
  readonly clientNode?: string | undefined;
  /** A folder that is deleted with the cluster. */
  readonly folder: string;
  /**
   * Provides the StorageClasses that the application names. It is called while the application is
   * being installed.
   */
  readonly provideStorage?: () => Promise<void>;
  /** Lets the cluster outlive this process, and returns sentences on how to use and delete it. */
  readonly keep?: () => Promise<string>;
  stop(): Promise<void>;
}

export interface ClusterSource {
  /** Starts a cluster without the application. */
  start(): Promise<CheckedCluster>;
  /** Saves a checkpoint, and returns the function that starts a copy of it. */
  readonly save?: (cluster: CheckedCluster) => Promise<() => Promise<CheckedCluster>>;
}
