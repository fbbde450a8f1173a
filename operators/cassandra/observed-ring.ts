// The input and the output of the planner.
import type { OrdinalSet, PersistentVolumeClaim, Pod, Waiting } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import type { Login } from './cql.ts';
import type { RingLedger } from './ledger.ts';
import type { NodeReport } from './node-output.ts';

/** A nodetool command. Each starts a JVM, so it runs only when a decision depends on it. */
type Query = 'status' | 'describecluster';

/** The maps are by node. */
export interface ObservedRing {
  readonly cassandra: Cassandra;
  /** The ledger as it is stored in the ConfigMap, without the planner's changes. */
  readonly ledger: RingLedger;
  readonly sets: readonly OrdinalSet[];
  readonly pods: ReadonlyMap<string, Pod>;
  readonly claims: ReadonlyMap<string, PersistentVolumeClaim>;
  readonly reports: ReadonlyMap<string, NodeReport>;
  readonly nodetoolOutput: Readonly<Partial<Record<Query, string>>>;
  readonly nowMs: number;
}

/** Every action follows from the stored ledger, and is safe to repeat after a crash. */
export type NodeAction = { readonly node: string } & (
  | { readonly type: 'start'; readonly seeds: string; readonly replacesAddress?: string }
  | { readonly type: 'task'; readonly id: string; readonly command: string }
  | { readonly type: 'apply-login'; readonly previous: Login }
  | { readonly type: 'restart-pod' | 'force-delete-pod' | 'delete-claim' }
  | { readonly type: 'create-superuser' | 'replicate-roles' | 'forget-streamed-ranges' }
);

export interface RingWait extends Waiting {
  /** The planner has to be called again, with the output of this command on this node. */
  readonly needs?: { readonly node: string; readonly query: Query };
  /** All nodes are healthy and nothing changes, so maintenance can continue. */
  readonly isStable?: boolean;
}

export interface RingPlan {
  /** To be stored after the actions have succeeded. */
  readonly ledger: RingLedger;
  readonly actions: readonly NodeAction[];
  /** Why the Cassandra is not ready. */
  readonly wait: RingWait | undefined;
  /** The maintenance that is still due. */
  readonly maintenance: Waiting | undefined;
}
