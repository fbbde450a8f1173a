// Pods other than the members that use a PVC of the move. The move cannot stop them, so it would
// miss their writes at the source and overwrite their files at the target.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { hasMovedGate } from '../../../core/api/ordinal/move-record.ts';
import { isMemberOf } from '../../../core/api/ordinal/pod-identity.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import type { SideView } from './view.ts';

/** The label on a move's helper pods and their Jobs that names the set whose volumes they copy. */
export const COPIES_FOR_LABEL = 'ordinal.dev/copies-for';

/**
 * Describes a pod other than a member that uses one of the PVCs, such as `the pod uploads uses the
 * PVC shared`. Undefined if there is none.
 */
export function otherUserOf(
  claims: readonly string[],
  { set, pods, group }: Pick<SideView, 'set' | 'pods' | 'group'>,
): string | undefined {
  for (const pod of pods) {
    if (isTerminal(pod) || isMemberOf(set, pod) || pod.metadata.labels?.[COPIES_FOR_LABEL])
      continue;
    if (hasMovedGate(pod.spec) || group?.pods.includes(pod)) continue;
    const claim = [...podReferences(pod).claims].find((name) => claims.includes(name));
    if (claim) return `the pod ${nameOf(pod)} uses the PVC ${claim}`;
  }
  return undefined;
}
