// A cluster that a command or a program works with, whichever it is.
import type { Client } from './client.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import type { ExecCommand, ExecOutcome } from './exec.ts';

export interface ClusterOptions {
  /**
   * The name of a file, or the text of one. Default: as kubectl finds it, or the service account of
   * the pod that we run in.
   */
  readonly kubeconfig?: string;
  /** Of the kubeconfig; default: its current one. */
  readonly context?: string;
  readonly namespace?: string;
  /** Tells the server who asks; without more it is the field manager, too. */
  readonly userAgent?: string;
}

export interface OpenCluster {
  readonly client: Client;
  /** For what is no plain request. */
  readonly connection: HttpConnection;
  /** Runs commands in helper pods. Default: `execInPod`; a simulation provides its own. */
  readonly exec?: (command: ExecCommand) => Promise<ExecOutcome>;
  /** The one that was asked for, else that of the context. */
  readonly namespace: string;
}
