// What a move sees of both clusters, and the steps that it can take.
import type {
  CronJob,
  Deployment,
  Job,
  Node,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
} from '../../../core/api/generated/types.ts';
import type { AnySet, SetHook } from '../../../core/api/ordinal/any-set.ts';
import type {
  OverriddenFields,
  MoveRecord,
  MoveSide,
} from '../../../core/api/ordinal/move-record.ts';

export type Workload = Deployment | CronJob;

/** The Deployments and CronJobs of a group in one cluster, and what they have created. */
export interface GroupView {
  readonly workloads: readonly Workload[];
  readonly replicaSets: readonly ReplicaSet[];
  readonly jobs: readonly Job[];
  /** Those of their pods that run, or may yet run. */
  readonly pods: readonly Pod[];
}

/** One cluster's objects in the set's namespace. */
export interface SideView {
  /** The set, which is read before its pods, or the ConfigMap that stands for a group. */
  readonly set: AnySet;
  readonly group?: GroupView;
  /** While members are stopped, only their pods are listed. */
  readonly pods: readonly Pod[];
  /** The placeholder pods, which `pods` excludes. */
  readonly placeholders: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly budgets: readonly PodDisruptionBudget[];
  /** The nodes that ran the stopped members, if they exist and are readable. */
  readonly nodes: readonly Node[];
}

export interface MoveView extends Readonly<Record<MoveSide, SideView>> {
  readonly record: MoveRecord;
}

/** This command's progress since the record was last written. A new command repeats that work. */
export interface CopyProgress {
  /** `open`: both helper pods run. `close`: the copy is nearly in sync. `whole`: it is complete. */
  readonly copy: 'none' | 'open' | 'close' | 'whole';
  /** The names of the PVCs that the copy was opened with. */
  readonly copiedClaims: readonly string[];
  /**
   * For volumes that cannot be mounted before the member stops: a trial has shown that their helper
   * pods can run.
   */
  readonly isTriedOut?: boolean;
  /** The UID of the pod that has just handed over its leadership. */
  readonly handedOver?: string | undefined;
  /** A cluster has refused the owner reference that protects PVCs. */
  readonly cannotKeepClaims?: boolean;
  /** The ordinals whose placeholders a cluster has refused. */
  readonly refusedPlaceholders?: readonly number[];
  /** Other sets of the release have left, so stopped members cannot restart where they were. */
  readonly isDecided?: boolean;
  /** The ID of this command. */
  readonly mover?: string;
  /** The objects that wait for the decision have been created at the target. */
  readonly hasBroughtRest?: boolean;
  /** For a group: a set of its release has not stopped yet. */
  readonly areSetsUp?: boolean;
  /** For a set: the group of its release has yet to stop, and its pods may use the set's PVCs. */
  readonly isGroupUp?: boolean;
}

/** The members in transit. */
export interface Transfer {
  readonly from: MoveSide;
  readonly ordinals: readonly number[];
}

export interface WorkloadStep {
  type: 'change-workloads';
  side: MoveSide;
  /** `replace` copies the spec of the other side, and `renew` creates a CronJob again. */
  action: 'mark' | 'stop' | 'start' | 'create' | 'replace' | 'renew';
  /** As they are on that side, except for `create`, which has those of the other. */
  workloads: readonly Workload[];
}

export type MoveStep =
  /** With `busy`, a pod of a group may write to the volumes on that side. */
  | { type: 'wait'; what: string; isForOtherSets?: boolean; busy?: MoveSide }
  | WorkloadStep
  | { type: 'bring-rest' }
  | { type: 'refuse'; message: string; action: string; side?: MoveSide }
  | { type: 'shape'; side: MoveSide; shape: OverriddenFields; warning?: string | undefined }
  | { type: 'create-placeholder'; side: MoveSide; ordinal: number }
  | { type: 'copy-update'; fields: readonly string[] }
  | { type: 'hold-drains'; side: MoveSide }
  | { type: 'keep-claims'; side: MoveSide; claims: readonly PersistentVolumeClaim[] }
  | { type: 'tell-joined'; members: string }
  | { type: 'open-copy'; transfer: Transfer }
  | { type: 'try-out'; transfer: Transfer }
  | { type: 'copy'; transfer: Transfer; isLast: boolean }
  | { type: 'hand-over'; side: MoveSide; pod: Pod; hook: SetHook }
  | { type: 'delete-pod'; side: MoveSide; pod: Pod }
  | { type: 'stop' | 'restart'; record: MoveRecord; transfer?: Transfer }
  | { type: 'give'; record: MoveRecord; transfer: Transfer; warning?: string | undefined }
  | { type: 'note'; record: MoveRecord; warning?: string | undefined }
  | { type: 'mark-copied'; record: MoveRecord }
  | { type: 'end' }
  | { type: 'rest' };
