// Answers a command that is about to stop a member: which pod does the controller create next?
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { reportedStall } from '../../../core/api/ordinal/accepted-spec.ts';
import { isStoppedOrStarting, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { findMembers } from './find-members.ts';
import { revisionOf } from './identity.ts';
import {
  memberPodsOf,
  plannedSet,
  snapshotRevisionsOf,
  withSetDefaults,
  type ObservedObjects,
} from './observed-set.ts';
import { newPodOf } from './ordinalset-members.ts';
import type { Snapshot } from './snapshot.ts';

/** No option changes the revision or the spec of a new pod, except for the guard's image. */
const OPTIONS = { maxUnavailable: false, emulatedVersion: DEFAULT_VERSION };

/** Undefined if the set no longer wants that member. */
export function nextPodOf(
  stored: AnySet,
  pod: Pod,
  observed: ObservedObjects & { readonly nowMs: number },
): Pod | undefined {
  const read = stored.kind === 'OrdinalSet' ? withSetDefaults(stored) : stored;
  const set = plannedSet(read, reportedStall(read), observed);
  // OS-210: a start brings each member back as it was.
  if (!set || isStoppedOrStarting(set)) return pod;
  const snapshot: Snapshot = {
    set,
    revisions: snapshotRevisionsOf(set, observed),
    pods: memberPodsOf(set, observed.pods).filter((other) => nameOf(other) !== nameOf(pod)),
    claim: (name) => observed.claims?.find((claim) => nameOf(claim) === name),
    nowMs: observed.nowMs,
    options: OPTIONS,
  };
  const found = findMembers(snapshot);
  const member = found.members.find(({ podName }) => podName === nameOf(pod));
  const next = member && newPodOf(snapshot, member, found);
  if (!next || observed.revisions) return next;
  // Without the revisions, an earlier template is known only from a pod that has it.
  const isEarlier = revisionOf(next) !== set.status?.updateRevision || set.status.failedRevision;
  return isEarlier ? { ...next, spec: pod.spec } : next;
}
