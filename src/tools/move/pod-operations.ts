// The operations that a move performs inside pods. The simulation replaces them.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import type { PassResult } from '../../core/volume-copy/agent/frames.ts';
import type { MemberBlueprint } from '../../core/volume-copy/plan/member.ts';
import type { EmptinessResult } from '../../core/volume-guard/plan/judge-emptiness.ts';
import type { LossReason } from '../../core/volume-guard/plan/reason.ts';
import type { HookRun } from '../../core/workload/run-hook.ts';
import type { FileSearch } from '../stops/find-own-files.ts';
import type { StopGate } from '../stops/stop-gate.ts';
import type { MoveCluster } from './site.ts';

export interface CopyEndpoint {
  readonly site: MoveCluster;
  /** The member as that side's set defines it. */
  readonly member: MemberBlueprint;
  /** False for a member that is offline. */
  readonly isActive: boolean;
}

/** The volumes of one member. They have the same names at both ends. */
export interface CopyRequest {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly from: CopyEndpoint;
  readonly to: CopyEndpoint;
}

export interface VolumeCopySession {
  /** Examines what the volume of this PVC contains on the receiving side. */
  look(claim: PersistentVolumeClaim): Promise<EmptinessResult>;
  /**
   * Allows the copy to overwrite the receiving volumes. Call it before the first pass, with a
   * reason for each PVC in the `CopyRequest`.
   */
  allow(reasons: readonly LossReason[]): void;
  /**
   * Sends the differences, and resolves once they are on disk. After a failure the copy is
   * unusable.
   */
  pass(isLast: boolean): Promise<PassResult>;
  /**
   * Ends the copy, which writes nothing after this call. Resolves when the helper pods are gone,
   * and never throws.
   */
  close(): Promise<void>;
}

export interface PodOperations {
  /** Ends the copies of all earlier commands. Returns false if one may still write. */
  fence(site: MoveCluster): Promise<boolean>;
  /** Asks by dry runs whether both clusters admit the pods. Throws with the server's reason. */
  checkAdmission(order: CopyRequest): Promise<void>;
  /**
   * Starts the helper pods without their volumes, as a trial for a copy that can begin only after
   * the member has stopped.
   */
  tryOut(order: CopyRequest): Promise<void>;
  /** Whether the running database has its files on the PVCs. */
  readonly hasOwnFiles: (site: MoveCluster, search: FileSearch) => Promise<boolean>;
  /** A gate that can look into the pods and prepare them. Absent if they run no programs. */
  gateOf?(site: MoveCluster): StopGate;
  /** Lets the replicas of a Redis primary in this pod get its last write, before all stop. */
  pauseWrites?(site: MoveCluster, pod: Pod): Promise<void>;
  /** Nothing is written before the first pass. */
  open(order: CopyRequest): Promise<VolumeCopySession>;
  /** Throws with the hook's output if it fails. */
  runHook(site: MoveCluster, run: HookRun): Promise<void>;
}
