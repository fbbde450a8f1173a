// The input and the output of the question whether a pod may stop.
import type {
  ConfigMap,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { ObservedObjects } from '../../../statefulset/controller/plan/observed-set.ts';
import type { DataOutside } from '../../catalog/plan/data/data-outside.ts';

/** A fact that is undefined was not read, and gives no reason. */
export interface StopFacts extends Partial<ObservedObjects> {
  readonly pod: Pod;
  /** Absent for the pod of any other workload. */
  readonly set?: AnySet | undefined;
  readonly nowMs?: number;
  /** The pod that replaces this one. */
  readonly next?: Pod | undefined;
  /** The pod's own node, and all the others if that one takes no new pods. */
  readonly nodes?: readonly Node[] | undefined;
  /** By the name of its PVC, each volume that the next pod gets. */
  readonly volumes?: ReadonlyMap<string, PersistentVolume> | undefined;
  /** The Secrets and ConfigMaps of the next pod by `KIND/NAME`. The missing ones are null. */
  readonly configs?: ReadonlyMap<string, Pick<ConfigMap, 'data' | 'binaryData'> | null>;
  readonly claims?: readonly PersistentVolumeClaim[] | undefined;
  readonly budgets?: readonly PodDisruptionBudget[];
  readonly isLeader?: boolean;
  /** Where the pod's database keeps its files, if that is not on its PVC. */
  readonly outside?: DataOutside | undefined;
  /** Why the API server would not admit the next pod. */
  readonly refusal?: string | undefined;
  /** What the searches in its containers have found. */
  readonly stray?: StopObjection | undefined;
  readonly unsaved?: StopObjection | undefined;
  /** An earlier run of the restore has begun to write. */
  readonly isResumed?: boolean;
  /** The backup that is restored lacks this member. */
  readonly isSurplus?: boolean;
  /** The restore takes a failed upgrade back. */
  readonly undoesUpgrade?: boolean;
}

/** What a check finds. Its table adds the other fields of the concern. */
export interface StopObjection {
  /** A clause that names the pod. */
  readonly message: string;
  /** What the user can do about it. */
  readonly remedy: string;
  /** The objection may end by itself, so a command waits for a while. */
  readonly isTransient?: boolean;
  /** It rests on a guess, and its message says so. */
  readonly isGuess?: boolean;
  /** The annotation that accepts the finding of `lint` with the rule's name lifts it. */
  readonly isAcceptable?: boolean;
}

export type StopCheck = (facts: StopFacts) => StopObjection | undefined;
