// What `ordinal up` reports when the cluster is ready.
import type { DataDirectory } from '../directory/data-directory.ts';
import type { AddedContext } from '../kubeconfig/user-kubeconfig.ts';
import type { ReadyMessage } from './serve.ts';

/** A process id in a container means another process here. */
interface Whereabouts {
  readonly pid?: number;
  readonly dnsPort?: number;
  readonly engine?: string;
  readonly container?: string;
}

export interface Announcement {
  readonly ready: Omit<ReadyMessage, 'pid' | 'dnsPort'> & Whereabouts;
  readonly directory: DataDirectory;
  readonly context: AddedContext | undefined;
  /** Of Kubernetes. */
  readonly version: string;
  readonly output: 'text' | 'json';
  /** The server ran before this command. */
  readonly isOld: boolean;
}

export type Announce = (announcement: Announcement) => void;
