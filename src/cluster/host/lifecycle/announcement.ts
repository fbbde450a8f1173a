// What `ordinal up` reports when the cluster is ready.
import type { DataDirectory } from '../directory/data-directory.ts';
import type { AddedContext } from '../kubeconfig/user-kubeconfig.ts';
import type { ReadyMessage } from './serve.ts';

/**
 * Where the server runs. For a cluster in a container, the PID is omitted, because on the host it
 * would identify another process.
 */
interface Whereabouts {
  readonly pid?: number;
  readonly dnsPort?: number;
  readonly engine?: string;
  readonly container?: string;
}

export interface ReadyAnnouncement {
  readonly ready: Omit<ReadyMessage, 'pid' | 'dnsPort'> & Whereabouts;
  readonly directory: DataDirectory;
  readonly context: AddedContext | undefined;
  /** The Kubernetes version. */
  readonly version: string;
  readonly output: 'text' | 'json';
  /** The server ran before this command. */
  readonly isOld: boolean;
}

export type AnnounceReady = (announcement: ReadyAnnouncement) => void;
