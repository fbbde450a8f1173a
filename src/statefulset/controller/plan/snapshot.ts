// The input and output types of plan().
import type { EmulatedVersion } from '../../../core/api/emulated-version.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import type { AnySet, AnySetStatus, SetHook } from '../../../core/api/ordinal/any-set.ts';
import type { Member } from '../../../core/volume-copy/plan/member.ts';
import type { GateName } from './waits/gates.ts';

/** Feature gates and version that change decisions. */
export interface EngineOptions {
  /** MaxUnavailableStatefulSet. */
  readonly maxUnavailable: boolean;
  /** StatefulSetRecreateStrategy; absent is off. */
  readonly recreate?: boolean;
  /** StaleControllerConsistencyStatefulSet (SS-801); absent is on. */
  readonly waitsForOwnWrites?: boolean;
  /** StatefulSetSemanticRevisionComparison (SS-522); absent is on. */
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
  /** Absent: the entry point of the image. */
  readonly command?: readonly string[];
}

export interface Snapshot {
  readonly set: AnySet;
  /** The set as the user wrote it. The planner fills this in when it gives `set` extra members. */
  readonly asked?: AnySet;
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
  /** The target PVCs of migrations (OS-404). Absent if they are not tracked. */
  readonly copies?: readonly PersistentVolumeClaim[];
  /** PVCs of the namespace whose file systems grow when their pods are recreated (OS-410). */
  readonly heldGrowth?: readonly PersistentVolumeClaim[];
  /** PVCs of its templates, of any ordinal, that Argo CD might prune (OS-411). */
  readonly unmarkedClaims?: readonly PersistentVolumeClaim[];
  /** Absent: nodes cannot be read, or the set has no use for them (OS-329). */
  readonly isCordoned?: ((nodeName: string) => boolean) | undefined;
  /** All PodDisruptionBudgets of the namespace; absent: the set has no use for them. */
  readonly budgets?: readonly PodDisruptionBudget[] | undefined;
  /** The other sets of its rollout group (OS-319). */
  readonly group?: readonly AnySet[];
  /** The set's own PDB (OS-310). */
  readonly budget?: PodDisruptionBudget | undefined;
  /** Changes with every claim; absent: the claims of all pods are read in every plan. */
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
  /** The one instant of this sync (SS-305). */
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

/** A claim on its way to another storage class (volumes/migration.ts). */
export interface ClaimMigration {
  readonly step: 'reserve' | 'check' | 'copy' | 'hand-over' | 'finish' | 'abandon';
  /** The desired PVC after the migration. */
  readonly claim: PersistentVolumeClaim;
  readonly member: Member;
  /** The member's other PVCs. The new volume has to be reachable from where they are. */
  readonly otherClaims: readonly string[];
  /** The image of the helper pod. */
  readonly image: string;
}

export interface HookCall {
  readonly hook: SetHook;
  /** Identifies this call in the pod's annotation. */
  readonly mark: string;
  /** The annotations that record its success, if the mark does not. Null removes one. */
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
  /** Missing claims and references of a pending pod (SS-212). */
  | { readonly type: 'repair-claims'; readonly claims: ClaimChanges }
  /** Identity, storage or claim references of a running pod (SS-313); its marks (OS-309). */
  | { readonly type: 'update-pod'; readonly pod: Pod; readonly claims: ClaimChanges }
  /** Resize a running pod to the resources in `pod`, which come from `revision` (OS-315). */
  | { readonly type: 'resize-pod'; readonly pod: Pod; readonly revision: string }
  /** Label a resized pod with its new revision. */
  | { readonly type: 'finish-resize'; readonly pod: Pod; readonly revision: string }
  /** References of a condemned pod's claims (SS-256). */
  | { readonly type: 'update-claims'; readonly claims: ClaimChanges }
  /** Raise the storage requests of PVCs (OS-401). */
  | { readonly type: 'grow-claims'; readonly claims: ClaimChanges }
  /** A PVC that is unbound and outdated, or that of a replaced member (OS-412, OS-413). */
  | { readonly type: 'delete-claim'; readonly claim: PersistentVolumeClaim }
  /** One step to another storage class (OS-404). */
  | { readonly type: 'migrate-claim'; readonly migration: ClaimMigration }
  | {
      readonly type: 'delete-pod';
      readonly name: string;
      /** Absent for a pod that was created in this very plan. */
      readonly uid: string | undefined;
      readonly why: 'terminal' | 'condemned' | 'update';
      /** The server is asked whether the disruption budgets allow it (OS-311). */
      readonly evicts?: boolean;
      /** The pod stays unless its fenced successor would be admitted (OS-607). */
      readonly successor?: Pod;
    };

/** Actions on one member, in order; the first error ends them. */
export interface Task {
  readonly ordinal: number;
  readonly actions: readonly Action[];
}

/**
 * Tasks of a stage run one by one, or by slow start (SS-304); an error ends the plan after the
 * stage.
 */
export interface Stage {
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
  readonly tasks: readonly Task[];
}

/** The object and field that must change for a gate to open, and the value it must have. */
export interface WaitTarget {
  /** `Pod/web-2`, `PersistentVolumeClaim/data-web-2`, `StatefulSet/web`. */
  readonly object: string;
  readonly field: string;
  /** `absent`: the field, or the object that it identifies, is gone. */
  readonly wanted: string;
}

/**
 * What something waits for and why, as data: `plan` and `explain` are built on it. A settled set
 * has none; pods behind one gate share one wait.
 */
export interface Wait {
  /** `Pod/web-2`, `PersistentVolumeClaim/data-web-2`, `StatefulSet/web`; of several the lowest. */
  readonly object: string;
  /** For pods: the range of ordinals that share this wait. */
  readonly ordinals?: { readonly first: number; readonly last: number };
  /** The key in GATES, which has the gate's rule and meaning. */
  readonly gate: GateName;
  readonly waitsFor: WaitTarget;
  /** Since when the gate is closed, ms since the epoch, as far as the objects tell. */
  readonly sinceMs: number | undefined;
  /** When it opens by itself, ms since the epoch; absent: only through a change. */
  readonly opensAtMs?: number;
}

export interface Plan {
  readonly stages: readonly Stage[];
  /**
   * The status before rollout completion is applied and update deletions are subtracted (SS-546).
   */
  readonly status: AnySetStatus;
  /** The step that holds the sync first; then by step and ordinal. */
  readonly waits: readonly Wait[];
  /** With the gate MaxUnavailableStatefulSet: the numbers of SS-451 and SS-452. */
  readonly budget?: { readonly maxUnavailable: number; readonly unavailable: number };
  /** Members beyond the replicas that the set is to have for now (OS-320). */
  readonly extra?: number;
  /** The `minAvailable` of the set's own PDB. Absent if it has none (OS-310). */
  readonly minAvailable?: number;
  /** The leader, while its eviction is to be refused (OS-329). */
  readonly protectedLeader?: string;
  /** Why this set cannot be handled at all: the sync's error, after the status (SS-500). */
  readonly refusal?: string;
  /** When the set must be looked at again though nothing changes. */
  readonly dueAtMs?: number | undefined;
}

/** What one step of the planner contributes to a plan. */
export type Step = Pick<Plan, 'stages' | 'waits' | 'dueAtMs'>;
