// Checks each plan against the invariants that protect data. A violation is a bug in the planner,
// and no part of that plan is carried out.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { isBeyondReplicas } from '../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../core/api/ordinal/retention-policy.ts';
import { isBelowPartition } from '../../../core/api/ordinal/update-reach.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { fencedSecondsOf } from './fencing/guard-container.ts';
import { historyOf, revisionNamed } from './rollout/history.ts';
import type { Plan, Snapshot } from './snapshot.ts';
import { isToBeReplaced } from './volumes/replacement.ts';

export function assertKeepsData(snapshot: Snapshot, { stages }: Pick<Plan, 'stages'>): void {
  const actions = stages.flatMap(({ tasks }) => tasks.flatMap((task) => task.actions));
  if (actions.length === 0) return;
  // The uid of each pod after the actions so far. A pod that this plan creates has none yet.
  const uids = new Map<string | undefined, string | undefined>();
  for (const { metadata } of snapshot.pods) uids.set(metadata.name, metadata.uid ?? '');
  const deleted = new Set<string>();
  for (const action of actions) {
    if (action.type === 'create-pod') {
      const name = nameOf(action.pod);
      assert(!uids.has(name) || deleted.has(name), `pod ${name} does not exist when it is created`);
      assertKeepsRevision(snapshot, action.pod);
      uids.set(name, undefined);
    } else if (action.type === 'delete-pod') {
      const isKnown = uids.has(action.name) && uids.get(action.name) === action.uid;
      assert(isKnown, `the deleted pod ${action.name} is a member of the set`);
      deleted.add(action.name);
    } else if (action.type === 'release-pod') {
      const stopsItself = isTerminating(action.pod) && fencedSecondsOf(action.pod) !== undefined;
      assert(stopsItself, `the force-deleted pod ${nameOf(action.pod)} is fenced and terminating`);
    } else if (action.type === 'delete-claim') {
      const { spec, status } = action.claim;
      const isEmpty = !spec?.volumeName && status?.phase === 'Pending';
      const mayGo = isEmpty || isToBeReplaced(action.claim);
      assert(
        mayGo,
        `the deleted PVC ${nameOf(action.claim)} was never bound, or is to be replaced`,
      );
    }
    if (!('claims' in action)) continue;
    for (const claim of action.claims.update) assertOwnersFollowPolicy(snapshot, claim);
  }
}

/**
 * OS-337: a lost pod returns with the revision that it had, or with the one that the user asks for.
 * Any other may be older, and may not be able to read the member's data.
 */
function assertKeepsRevision(snapshot: Snapshot, pod: Pod): void {
  const { set, revisions } = snapshot;
  const ordinal = ordinalOf(pod);
  if (set.kind !== 'OrdinalSet' || isBeyondReplicas(set, ordinal)) return;
  const last = revisionNamed(snapshot, historyOf(snapshot).revisions.get(ordinal));
  if (!last) return;
  const allowed = [last, revisions.update];
  if (isBelowPartition(set, ordinal)) allowed.push(revisions.current);
  assert(
    allowed.map(nameOf).includes(revisionOf(pod)),
    `pod ${nameOf(pod)} returns with the revision that it had, or with a later one`,
  );
}

/**
 * Asserts that a PVC gains an owner only if the retention policy is Delete, because the garbage
 * collector deletes a PVC with its owner.
 */
function assertOwnersFollowPolicy(snapshot: Snapshot, claim: PersistentVolumeClaim): void {
  const before = snapshot.claim(nameOf(claim))?.metadata.ownerReferences ?? [];
  for (const { kind, uid } of claim.metadata.ownerReferences ?? []) {
    if (before.some((owner) => owner.uid === uid)) continue;
    const { whenDeleted, whenScaled } = retentionPolicy(snapshot.set);
    const policy = uid === uidOf(snapshot.set) ? whenDeleted : whenScaled;
    assert(policy === 'Delete', `the policy allows a ${kind} as owner of PVC ${nameOf(claim)}`);
  }
}
