// What ReplicaSets and ReplicationControllers have in common, and where they differ.
import type {
  Pod,
  PodTemplateSpec,
  ReplicaSet,
  ReplicaSetStatus,
  ReplicationController,
} from '../../../../core/api/generated/types.ts';
import type { Selector } from '../../../../core/api/meta/labels.ts';
import { parsedLabels, parsedSelector } from '../../../../core/workload/plan/selector.ts';

export type ReplicaOwner = ReplicaSet | ReplicationController;

export function replicasOf({ spec }: ReplicaOwner): number {
  return spec?.replicas ?? 1;
}

export function templateOf({ spec }: ReplicaOwner): PodTemplateSpec | undefined {
  return spec?.template;
}

/** The owner's pod selector; undefined if it cannot be parsed. */
export function replicaSelector(owner: ReplicaOwner): Selector | undefined {
  return isReplicationController(owner)
    ? parsedLabels(owner.spec?.selector)
    : parsedSelector(owner.spec?.selector);
}

/** Only ReplicaSets report `terminatingReplicas`. */
export function countsTerminating(owner: ReplicaOwner): boolean {
  return !isReplicationController(owner);
}

function isReplicationController(owner: ReplicaOwner): owner is ReplicationController {
  return owner.kind === 'ReplicationController';
}

export type ReplicaStatus = ReplicaSetStatus;

/** The pods of one owner, as a sync finds them. */
export interface OwnedPods {
  /** Neither terminated nor terminating. */
  readonly active: readonly Pod[];
  readonly terminating: readonly Pod[];
}
