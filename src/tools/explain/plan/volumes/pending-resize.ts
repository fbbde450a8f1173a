// Explains a file system that can be expanded only while no pod has it mounted.
import { isFileSystemResizePending } from '../../../../core/api/core/volume/claim-size.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isControlledBy, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { ONLINE_MS_MAX } from '../../../expand/plan/growth.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { updatePaceText, restartAdviser, type Restart } from '../sets/restarts.ts';

export interface PendingResize extends Restart {
  /**
   * True if no user action is needed, because the set will restart the pod or an online expansion
   * may still happen.
   */
  readonly byItself: boolean;
}

/**
 * Describes a pending file system expansion. Undefined unless the PVC has the condition
 * `FileSystemResizePending` and a running pod mounts it.
 */
export function pendingResize(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): PendingResize | undefined {
  const { pods, nowMs, sets = [] } = facts;
  const pending = findCondition(claim.status?.conditions, 'FileSystemResizePending');
  if (pending?.status !== 'True') return undefined;
  const users = pods.filter(
    (pod) =>
      pod.status?.phase === 'Running' &&
      !isTerminating(pod) &&
      claimNames(pod).includes(nameOf(claim)),
  );
  const [user] = users;
  if (!user) return undefined;
  const set = sets.find((candidate) => isControlledBy(user, candidate));
  // OS-410: an OrdinalSet restarts its members by itself if the expansion needs it.
  if (set?.kind === 'OrdinalSet' && nameOf(claim).endsWith(`-${nameOf(user)}`)) {
    const opens = `wait; if the file system needs a restart, the set restarts its members ${updatePaceText(set)}`;
    return { opens, commands: [], byItself: true };
  }
  const members = set ? pods.filter((pod) => isControlledBy(pod, set)) : [];
  const { opens, commands } = set
    ? restartAdviser({ set, pods: members }, firstWaiting(members, facts))(user)
    : { opens: 'restart the pod:', commands: users.map((pod) => kubectl('delete', pod)) };
  const isOverdue = nowMs - (parseTime(pending.lastTransitionTime) ?? nowMs) > ONLINE_MS_MAX;
  return {
    opens: `unless the storage driver can expand a mounted volume, ${opens}`,
    commands,
    byItself: !isOverdue,
  };
}

function firstWaiting(members: readonly Pod[], { claims = [] }: ClusterFacts): Pod | undefined {
  const held = new Set(claims.filter(isFileSystemResizePending).map(nameOf));
  return members.find((pod) => claimNames(pod).some((name) => held.has(name)));
}
