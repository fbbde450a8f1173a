// A file system that can be expanded only while no pod has it mounted.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { kubectl, type Command } from './command.ts';
import type { Facts } from './facts.ts';

/** A kubelet that can expand a mounted file system does so at the next sync of the pod. */
const ONLINE_MS_MAX = 120_000;

export interface PendingResize {
  /** They restart the running pods that use the PVC. */
  readonly restarts: readonly Command[];
  /** It has waited for longer than an online expansion takes. */
  readonly isOverdue: boolean;
}

/** Undefined unless the file system waits for a node, and a running pod has it mounted. */
export function pendingResize(
  claim: PersistentVolumeClaim,
  { pods, nowMs }: Pick<Facts, 'pods' | 'nowMs'>,
): PendingResize | undefined {
  const pending = findCondition(claim.status?.conditions, 'FileSystemResizePending');
  if (pending?.status !== 'True') return undefined;
  const users = pods.filter(
    (pod) =>
      pod.status?.phase === 'Running' &&
      !isTerminating(pod) &&
      claimNames(pod).includes(nameOf(claim)),
  );
  if (users.length === 0) return undefined;
  const isOverdue = nowMs - (parseTime(pending.lastTransitionTime) ?? nowMs) > ONLINE_MS_MAX;
  return { restarts: users.map((pod) => kubectl('delete', pod)), isOverdue };
}
