// `hooks.verify` checks each updated member before the rollout continues (OS-328). The status
// records which members still need this check, because a pod that an update has recreated looks
// like any other pod.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import {
  formatOrdinals,
  parseOrdinals,
  rangeContaining,
} from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import type { Member } from '../member.ts';
import { hookAction } from '../membership/hooks.ts';
import { joinCall } from '../membership/join.ts';
import type { Snapshot, PlanStage } from '../snapshot.ts';

/**
 * The annotation on a pod that names the revision for which the hook succeeded. It names the
 * revision because an in-place resize changes the revision of an existing pod.
 */
const VERIFIED = 'apps.ordinal.dev/verified';
/** On a pod: the revision and the first failure. */
const VERIFY_FAILED = 'apps.ordinal.dev/verify-failed';

export interface VerifyHookState {
  /** The members in which the `verify` hook has yet to succeed, whether or not they have a pod. */
  readonly pending: ReadonlySet<Member>;
  /** The pending members in which the hook runs now. */
  readonly due: readonly Member[];
  /** The failure in the first member that has one. */
  readonly failure: string | undefined;
}

const NONE: VerifyHookState = { pending: new Set(), due: [], failure: undefined };

/**
 * The `verify` hook, unless the update is being rolled back, because that returns to a revision
 * that has already worked.
 */
const hookOf = ({ set, revisions }: Snapshot) =>
  revisions.failed === undefined ? set.spec?.hooks?.verify : undefined;

export function verificationOf(snapshot: Snapshot, members: readonly Member[]): VerifyHookState {
  if (!hookOf(snapshot)) return NONE;
  const { set, revisions } = snapshot;
  const update = internedNameOf(revisions.update);
  const isRolling = nameOf(revisions.current) !== update;
  const listed = parseOrdinals(set.status?.unverifiedMembers);
  const isUpdated = ({ pod, revisionName, isDeleting }: Member) =>
    pod !== undefined && revisionName === update && !isDeleting;
  const pending = members.filter((member) => {
    if (!isUpdated(member)) return rangeContaining(listed, member.ordinal) !== undefined;
    const isAsked = isRolling || rangeContaining(listed, member.ordinal) !== undefined;
    return isAsked && member.pod?.metadata.annotations?.[VERIFIED] !== update;
  });
  const updated = pending.filter(isUpdated);
  const due = updated.filter(({ pod }) => pod && isRunningReady(pod));
  const [failure] = updated.flatMap(({ pod }) => (pod && verifyFailureOf(pod)) ?? []);
  return { pending: new Set(pending), due, failure };
}

const prefixOf = (pod: Pod) => `${revisionOf(pod)}: `;

/** Why the hook has failed in the pod as it is now; undefined: it has not. */
export function verifyFailureOf(pod: Pod): string | undefined {
  const failure = pod.metadata.annotations?.[VERIFY_FAILED];
  if (!failure?.startsWith(prefixOf(pod))) return undefined;
  return `hooks.verify failed in ${nameOf(pod)}: ${failure.slice(prefixOf(pod).length)}`;
}

export function planVerify(snapshot: Snapshot, { due }: VerifyHookState): PlanStage {
  const hook = hookOf(snapshot);
  const tasks = due.flatMap(({ pod, ordinal }) => {
    if (!hook || !pod || joinCall(snapshot, pod)) return [];
    const done = { [VERIFIED]: revisionOf(pod) };
    const failure = { key: VERIFY_FAILED, prefix: prefixOf(pod) };
    return [
      { ordinal, actions: [hookAction(snapshot, pod, { hook, mark: 'verify', done, failure })] },
    ];
  });
  return { step: 'verify', order: 'serial', tasks };
}

/**
 * Adds `unverifiedMembers` to the status: the pending members, plus those that `stages` delete or
 * resize for the update.
 */
export function withUnverifiedMembers(
  status: AnySetStatus,
  snapshot: Snapshot,
  { pending, stages }: Pick<VerifyHookState, 'pending'> & { stages: readonly PlanStage[] },
): AnySetStatus {
  if (!hookOf(snapshot)) return status;
  const taken = stages
    .flatMap(({ tasks }) => tasks)
    .filter(({ actions: [action] }) =>
      action?.type === 'delete-pod' ? action.why === 'update' : action?.type === 'resize-pod',
    );
  const ordinals = new Set([...pending, ...taken].map(({ ordinal }) => ordinal));
  return ordinals.size === 0
    ? status
    : { ...status, unverifiedMembers: formatOrdinals([...ordinals]) };
}
