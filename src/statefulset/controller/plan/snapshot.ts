// The input and output types of plan().
import type { EmulatedVersion } from '../../../core/api/emulated-version.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import type { AnySet, AnySetStatus, SetHook } from '../../../core/api/ordinal/any-set.ts';
import type { MemberBlueprint } from '../../../core/volume-copy/plan/member.ts';
import type { GateName } from './waits/gates.ts';

/** Feature gates and version that change decisions. */
export interface EngineOptions {
  /** The feature gate MaxUnavailableStatefulSet. */
  readonly maxUnavailable: boolean;
  /** The feature gate StatefulSetRecreateStrategy. Default: off. */
  readonly recreate?: boolean;
  /** The feature gate StaleControllerConsistencyStatefulSet (SS-801). Default: on. */
  readonly waitsForOwnWrites?: boolean;
  /** The feature gate StatefulSetSemanticRevisionComparison (SS-522). Default: on. */
  readonly comparesRebuilt?: boolean;
  readonly emulatedVersion: EmulatedVersion;
  /** The sidecar of fenced members. */
  readonly guard?: GuardProgram | undefined;
  /** An image with `sh`, `find` and `cp`, for storage class migrations. */
  readonly copyImage?: string | undefined;
}

/** How `ordinal guard` is run in a pod. */
export interface GuardProgram {
  readonly image: string;
  /** The command to run. Default: the image's entry point. */
  readonly command?: readonly string[];
}

/** A migration whose copy did not begin (OS-422). */
export interface AbandonedMigration {
  readonly claim: PersistentVolumeClaim;
  readonly cause: string;
}

export interface Snapshot {
  readonly set: AnySet;
  /** The set as the user wrote it. The planner fills this in when it gives `set` extra members. */
  readonly asked?: AnySet;
  /** The planner fills this in when it takes `volumeMigration` out of `set`. */
  readonly abandonedMigration?: AbandonedMigration;
  readonly revisions: {
    readonly current: ControllerRevision;
    readonly update: ControllerRevision;
    readonly collisionCount: number;
    /** All of the set's revisions. If absent, pods are not compared with their revisions. */
    readonly known?: readonly ControllerRevision[];
    /** The newest revision, if the set has rolled it back (OS-305). */
    readonly failed?: string | undefined;
  };
  /** Pods owned by the set. */
  readonly pods: readonly Pod[];
  /** Reads a claim of the set's namespace as the cache has it. */
  readonly claim: (name: string) => PersistentVolumeClaim | undefined;
  /** The PVCs that are named after the set, with any claim template and any ordinal (OS-113). */
  readonly namedClaims?: readonly PersistentVolumeClaim[];
  /** The target PVCs of migrations (OS-404). Absent if they are not tracked. */
  readonly copies?: readonly PersistentVolumeClaim[];
  /** PVCs of the namespace whose file systems grow when their pods are recreated (OS-410). */
  readonly heldGrowth?: readonly PersistentVolumeClaim[];
  /** The PVCs from the set's templates, of any ordinal, that Argo CD might prune (OS-411). */
  readonly unmarkedClaims?: readonly PersistentVolumeClaim[];
  /**
   * Whether a node is cordoned (OS-329). Absent if nodes cannot be read, or if the set does not
   * need to know.
   */
  readonly isCordoned?: ((nodeName: string) => boolean) | undefined;
  /** All PodDisruptionBudgets of the namespace. Absent if the set does not need them. */
  readonly budgets?: readonly PodDisruptionBudget[] | undefined;
  /** The other sets of its rollout group (OS-319). */
  readonly group?: readonly AnySet[];
  /** The set's own PDB (OS-310). */
  readonly budget?: PodDisruptionBudget | undefined;
  /**
   * A version that changes whenever any PVC changes. If it is absent, every plan reads the PVCs of
   * all pods.
   */
  readonly claimsVersion?: string;
  /**
   * How long each pod has been terminating, by UID. A missing entry means that it has just begun.
   */
  readonly endingForMs?: ReadonlyMap<string, number>;
  /** For how long the volumes of PVCs have been seen to be lost, by uid (OS-414). */
  readonly lostForMs?: ReadonlyMap<string, number> | undefined;
  /** The value for `status.leader` (OS-326). */
  readonly leader?: AnySetStatus['leader'];
  /** While there is no leader: the last leader's record, and the time since it was lost. */
  readonly lostLeader?:
    | (NonNullable<AnySetStatus['leader']> & { readonly forMs: number })
    | undefined;
  /** The current time, which is read once for the whole sync (SS-305). */
  readonly nowMs: number;
  readonly options: EngineOptions;
}

/** The PVCs of one pod to create, or to align with the retention policy. */
export interface ClaimChanges {
  /** The pod they belong to. */
  readonly podName: string;
  readonly create: readonly PersistentVolumeClaim[];
  /** Terminating PVCs, which fail any action that needs them (SS-210). */
  readonly terminating: readonly string[];
  /** Existing claims with the owner references of the policy. */
  readonly update: readonly PersistentVolumeClaim[];
  /** Claims whose policy is ignored because of another controller (SS-266). */
  readonly conflicting: readonly string[];
}

/** The next step in a PVC's migration to another StorageClass (volumes/migration.ts). */
export interface ClaimMigration {
  readonly step: 'reserve' | 'check' | 'copy' | 'hand-over' | 'finish' | 'abandon';
  /** The desired PVC after the migration. */
  readonly claim: PersistentVolumeClaim;
  readonly member: MemberBlueprint;
  /**
   * The member's other PVCs. The new volume must be reachable from the same nodes as their volumes.
   */
  readonly otherClaims: readonly string[];
  /** The image of the helper pod. */
  readonly image: string;
}

export interface HookCall {
  readonly hook: SetHook;
  /** Identifies this call in the pod's annotation. */
  readonly mark: string;
  /**
   * The annotations that record the call's success, instead of `mark`. A null value removes an
   * annotation.
   */
  readonly done?: Readonly<Record<string, string | null>>;
  /** The annotation that records its first failure. */
  readonly failure?: { readonly key: string; readonly prefix: string };
  /** Why it must not run in this pod (OS-327). */
  readonly refusal?: string;
}

export type Action =
  /** Remove a pod on an unreachable node once its Lease has expired (OS-603). */
  | { readonly type: 'release-pod'; readonly pod: Pod; readonly leaseSeconds: number }
  /** Run a hook that must succeed before the pod is deleted (OS-307). */
  | { readonly type: 'run-hook'; readonly pod: Pod; readonly call: HookCall }
  /** Create claims, then the pod, then set claim references. */
  | { readonly type: 'create-pod'; readonly pod: Pod; readonly claims: ClaimChanges }
  /** Create the missing PVCs of a Pending pod, and fix their owner references (SS-212). */
  | { readonly type: 'repair-claims'; readonly claims: ClaimChanges }
  /**
   * Fix a running pod's identity, storage or PVC owner references (SS-313), or update its
   * annotations (OS-309).
   */
  | { readonly type: 'update-pod'; readonly pod: Pod; readonly claims: ClaimChanges }
  /** Resize a running pod to the resources in `pod`, which come from `revision` (OS-315). */
  | { readonly type: 'resize-pod'; readonly pod: Pod; readonly revision: string }
  /** Label a resized pod with its new revision. */
  | { readonly type: 'finish-resize'; readonly pod: Pod; readonly revision: string }
  /** Update the owner references of a condemned pod's PVCs (SS-256). */
  | { readonly type: 'update-claims'; readonly claims: ClaimChanges }
  /** Raise the storage requests of PVCs (OS-401). */
  | { readonly type: 'grow-claims'; readonly claims: ClaimChanges }
  /**
   * Delete a PVC that is unbound and outdated, or that belongs to a member being replaced (OS-412,
   * OS-413).
   */
  | { readonly type: 'delete-claim'; readonly claim: PersistentVolumeClaim }
  /** Run one step of a PVC's migration to another StorageClass (OS-404). */
  | { readonly type: 'migrate-claim'; readonly migration: ClaimMigration }
  | {
      readonly type: 'delete-pod';
      readonly name: string;
      /** Absent for a pod that was created in this very plan. */
      readonly uid: string | undefined;
      readonly why: 'terminal' | 'condemned' | 'update';
      /**
       * If true, the pod is evicted, so that the API server checks its PodDisruptionBudgets
       * (OS-311).
       */
      readonly evicts?: boolean;
    };

/** Actions on one member, in order; the first error ends them. */
export interface MemberTask {
  readonly ordinal: number;
  readonly actions: readonly Action[];
}

/**
 * Tasks of a stage run one by one, or by slow start (SS-304); an error ends the plan after the
 * stage.
 */
export interface PlanStage {
  readonly step:
    | 'overdue'
    | 'recreate'
    | 'replicas'
    | 'condemned-claims'
    | 'condemned'
    | 'migration'
    | 'update'
    | 'growth'
    | 'hand-over'
    | 'verify'
    | 'marks';
  readonly order: 'serial' | 'slow-start';
  readonly tasks: readonly MemberTask[];
}

/** The object and field that must change for a gate to open, and the value it must have. */
export interface WaitTarget {
  /** The object, such as `Pod/web-2`, `PersistentVolumeClaim/data-web-2` or `StatefulSet/web`. */
  readonly object: string;
  readonly field: string;
  /**
   * The required value. `absent` means that the field, or the object that it identifies, must be
   * gone.
   */
  readonly wanted: string;
}

/**
 * Describes what an object is waiting for, and why. The commands `plan` and `explain` are built on
 * these. A settled set has no waits, and pods that the same gate blocks share one.
 */
export interface Wait {
  /**
   * The waiting object, such as `Pod/web-2`, `PersistentVolumeClaim/data-web-2` or
   * `StatefulSet/web`. If several pods share the wait, this is the one with the lowest ordinal.
   */
  readonly object: string;
  /** For pods: the range of ordinals that share this wait. */
  readonly ordinals?: { readonly first: number; readonly last: number };
  /** The key in GATES, which has the gate's rule and meaning. */
  readonly gate: GateName;
  readonly waitsFor: WaitTarget;
  /** When the wait began, in milliseconds since the epoch, if the objects show it. */
  readonly sinceMs: number | undefined;
  /**
   * When the wait ends by itself, in milliseconds since the epoch. Absent if only a change can end
   * it.
   */
  readonly opensAtMs?: number;
}

export interface Plan {
  readonly stages: readonly PlanStage[];
  /**
   * The status before rollout completion is applied and update deletions are subtracted (SS-546).
   */
  readonly status: AnySetStatus;
  /**
   * The waits of the step that blocks the sync come first. The rest are ordered by step and
   * ordinal.
   */
  readonly waits: readonly Wait[];
  /**
   * The update's `maxUnavailable` (SS-451) and the number of unavailable members (SS-452). Set only
   * with the feature gate MaxUnavailableStatefulSet.
   */
  readonly budget?: { readonly maxUnavailable: number; readonly unavailable: number };
  /** Members beyond the replicas that the set is to have for now (OS-320). */
  readonly extra?: number;
  /** The `minAvailable` of the set's own PDB. Absent if it has none (OS-310). */
  readonly minAvailable?: number;
  /** The leader, while its eviction is to be refused (OS-329). */
  readonly protectedLeader?: string;
  /**
   * Why this set cannot be handled at all. The sync writes the status, and then fails with this
   * error (SS-500).
   */
  readonly refusal?: string;
  /** When the set must be looked at again though nothing changes. */
  readonly dueAtMs?: number | undefined;
}

/** What one step of the planner contributes to a plan. */
export type PlanContribution = Pick<Plan, 'stages' | 'waits' | 'dueAtMs'>;
