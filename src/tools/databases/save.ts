// How a command asks a server to write the keys that it has only in memory, and what it gets back.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { DatabaseContainer } from '../catalog/plan/data/servers.ts';

export interface SaveRequest {
  readonly cluster: OpenCluster;
  readonly pod: Pod;
  readonly server: DatabaseContainer;
  /** The PVCs whose data the command copies. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The paths that the copy leaves out, relative to the root of the volume. */
  readonly excludedPathsOf: (claim: PersistentVolumeClaim) => readonly string[];
  /** Looks for a file on those PVCs without the container's help. It takes a shell pattern. */
  readonly hasFile: (name: string) => Promise<boolean>;
  /** A hook of the user runs in the pod before the copy. */
  readonly hasHook: boolean;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  /**
   * The pod is stopped next, so only a server that may miss the signal saves. A primary accepts no
   * write from then on, for `pauseMs`. A trial only finds out whether that would work.
   */
  readonly stop?: { readonly pauseMs: number; readonly isTrial: boolean };
}

export type SaveOutcome =
  /** No server runs, or its data is not meant to be in the backup. */
  | { readonly is: 'skipped' }
  /** The volume has each key that the server had when it was asked. */
  | { readonly is: 'stored' }
  /** Its settings keep it from saving. `cause` follows the server's name in a sentence. */
  | { readonly is: 'cache'; readonly hasKeys: boolean; readonly cause: string }
  /** The server has keys, and writes its files outside the PVCs. `hint` says how to see where. */
  | { readonly is: 'elsewhere'; readonly hint: string }
  /** `unasked`: it is not known whether a save is needed. `unsaved`: one is, and was not made. */
  | ({ readonly is: 'unasked' | 'unsaved' } & Obstacle);

export interface Obstacle {
  readonly cause: string;
  readonly remedy: string;
  /** Not even the server's process was seen. */
  readonly isUnseen?: true;
}

export interface SaveResult {
  readonly outcome: SaveOutcome;
  /** Ends the pause of its writes. */
  readonly resume?: () => Promise<unknown>;
  /** It has just saved, and the disk may still have the earlier dump under that name. */
  readonly needsFlush?: boolean;
  /** It cannot be made to save now, but nothing shows that it would not save when it stops. */
  readonly savesOnStop?: boolean;
}
