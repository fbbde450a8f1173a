// The handle through which commands and programs use any cluster.
import type { Client } from './client.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import { execInPod, type ExecCommand, type ExecOutcome } from './exec.ts';

export interface ClusterOptions {
  /**
   * The path or the content of a kubeconfig. Default: the one that kubectl would use, or else the
   * ServiceAccount of the pod in which we run.
   */
  readonly kubeconfig?: string;
  /** The kubeconfig context. Default: the current one. */
  readonly context?: string;
  readonly namespace?: string;
  /** Identifies the client to the server. It is also the default field manager. */
  readonly userAgent?: string;
}

export interface OpenCluster {
  readonly client: Client;
  /** For streams, such as exec and port-forward. */
  readonly connection: HttpConnection;
  /** Runs commands in helper pods. Default: `execInPod`; a simulation provides its own. */
  readonly exec?: (command: ExecCommand) => Promise<ExecOutcome>;
  /** The requested namespace, or else that of the context. */
  readonly namespace: string;
}

export const execIn = ({ connection, exec }: OpenCluster, call: ExecCommand) =>
  exec ? exec(call) : execInPod(connection, call);
