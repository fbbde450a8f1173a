// The status, rebuilt from nothing each sync (section 8 of the rules).
import type { Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { ordinalSetStatusFields } from '../../../core/api/ordinal/ordinalset-fields.ts';
import { availableInMs, isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import type { FoundMembers } from './find-members.ts';
import { leaderlessTimeOf } from './leader/no-leader.ts';
import { withStoredMessage } from './rollout/awaited-pod.ts';
import type { EngineOptions, Plan, Snapshot } from './snapshot.ts';

/** SS-541 … SS-548: counts the pods' current state, regardless of planned actions. */
export function countStatus(snapshot: Snapshot, { counts }: FoundMembers): AnySetStatus {
  const { set, revisions } = snapshot;
  const currentRevision = nameOf(revisions.current);
  const updateRevision = nameOf(revisions.update);
  const leaderlessTime = leaderlessTimeOf(snapshot);
  return {
    observedGeneration: set.metadata.generation ?? 0,
    replicas: counts.replicas,
    readyReplicas: counts.ready,
    availableReplicas: counts.available,
    currentReplicas: counts.ofRevision.get(currentRevision) ?? 0,
    updatedReplicas: counts.ofRevision.get(updateRevision) ?? 0,
    currentRevision,
    updateRevision,
    collisionCount: revisions.collisionCount,
    ...(snapshot.leader && { leader: snapshot.leader }),
    ...(leaderlessTime && { leaderlessTime }),
  };
}

interface Finish extends Pick<Plan, 'extra'> {
  readonly updateDeletions: number;
  readonly options: EngineOptions;
}

/**
 * Subtracts the pods deleted by the update step (SS-546), then completes the rollout (SS-472,
 * SS-473, SS-481).
 */
export function finishStatus(
  set: AnySet,
  status: AnySetStatus,
  { updateDeletions, options, extra = 0 }: Finish,
): AnySetStatus {
  const counted = { ...status, currentReplicas: (status.currentReplicas ?? 0) - updateDeletions };
  const replicas = desiredOrdinals(set).count;
  const complete =
    mayAdvanceRevision({ set, options }, counted) &&
    extra === 0 &&
    counted.stop === undefined &&
    counted.updatedReplicas === replicas &&
    counted.readyReplicas === replicas &&
    counted.replicas === replicas &&
    (set.kind !== 'OrdinalSet' || isProven(counted, replicas));
  if (!complete) return counted;
  return {
    ...counted,
    ...(counted.rollout && { rollout: undefined }),
    currentReplicas: replicas,
    currentRevision: counted.updateRevision,
  };
}

/** True if the update revision becomes the current one as soon as all members work with it. */
export function mayAdvanceRevision(
  { set, options }: Pick<Snapshot, 'set' | 'options'>,
  status: Pick<AnySetStatus, 'rollout'>,
): boolean {
  const rolls =
    options.emulatedVersion !== '1.36' || set.spec?.updateStrategy?.type === 'RollingUpdate';
  return rolls && !keepsOldRevisions(set, status);
}

/** OS-337: a paused rollout is not complete merely because its old members were scaled away. */
function keepsOldRevisions({ spec }: AnySet, { rollout }: Pick<AnySetStatus, 'rollout'>): boolean {
  const { previous = [], revision } = rollout ?? {};
  return spec?.paused === true && previous.some((entry) => entry.revision !== revision);
}

/**
 * OS-305: true if all replicas are available and verified. Only then may a revision become the
 * current one, because `onFailure: Undo` rolls back to the current revision.
 */
function isProven({ availableReplicas, unverifiedMembers }: AnySetStatus, replicas: number) {
  return availableReplicas === replicas && unverifiedMembers === undefined;
}

const COUNTS = [
  'replicas',
  'readyReplicas',
  'availableReplicas',
  'currentReplicas',
  'updatedReplicas',
] as const;
const WRITTEN_FIELDS = [
  ...COUNTS,
  'currentRevision',
  'updateRevision',
  ...(Object.keys(ordinalSetStatusFields) as (keyof typeof ordinalSetStatusFields)[]),
] as const;

/**
 * SS-549: true if the status has to be written. A change in our own conditions counts too (SS-499,
 * SS-500). Third-party conditions are never read.
 */
export function statusDiffers(set: AnySet, status: AnySetStatus): boolean {
  const stored = set.status;
  if ((status.observedGeneration ?? 0) > (stored?.observedGeneration ?? 0)) return true;
  const { conditions } = status;
  if (conditions && !jsonEqual(conditions, stored?.conditions ?? [])) return true;
  return WRITTEN_FIELDS.some((field) => {
    const absent = field.endsWith('Replicas') || field === 'replicas' ? 0 : '';
    const next = status[field] ?? absent;
    const last = stored?.[field] ?? absent;
    return next !== last && !jsonEqual(next, last);
  });
}

const RECORDS = [
  'leader',
  'unverifiedMembers',
  'leavingMembers',
  'startedMembers',
  'leftMembers',
  'stop',
  'rollout',
  'claimEdits',
] as const;

/**
 * Returns the stored status plus the records that must be written before the plan is carried out,
 * because a restarted controller could not reconstruct them. Undefined if they are already stored.
 */
export function statusToWriteFirst(
  { status: stored }: AnySet,
  plan: Plan,
): AnySetStatus | undefined {
  if (plan.stages.length === 0 && !plan.status.claimEdits) return undefined;
  const isSameEdit = jsonEqual(
    plan.status.accepted?.lastEdit ?? '',
    stored?.accepted?.lastEdit ?? '',
  );
  if (
    isSameEdit &&
    RECORDS.every((field) => jsonEqual(plan.status[field] ?? '', stored?.[field] ?? ''))
  )
    return undefined;
  const records = Object.fromEntries(RECORDS.map((field) => [field, plan.status[field]]));
  // The revisions in these records fit only the spec that they were planned with.
  const { accepted } = plan.status;
  return { replicas: 0, ...stored, ...records, ...(accepted && { accepted }) };
}

/**
 * True during an update without a `rollingUpdate` block, when the status counts determine which
 * revision a new pod gets (SS-422).
 */
export function isRevisionChosenByStatusCounts(
  { spec }: AnySet,
  status: AnySetStatus | undefined,
): boolean {
  const isUpdating = status?.currentRevision !== status?.updateRevision;
  return isUpdating && spec?.updateStrategy?.rollingUpdate === undefined;
}

/**
 * True if the status differs only in counts on which no decision depends, or in the message that
 * names the awaited pod.
 */
export function onlyCountsDiffer(set: AnySet, status: AnySetStatus): boolean {
  if (isRevisionChosenByStatusCounts(set, status)) return false;
  const stored = Object.fromEntries(COUNTS.map((field) => [field, set.status?.[field] ?? 0]));
  const rest = { ...withStoredMessage(set, status), ...stored };
  return statusDiffers(set, status) && !statusDiffers(set, rest);
}

/** True when only the message that names the awaited pod differs (OS-330). */
export function onlyMessageDiffers(set: AnySet, status: AnySetStatus): boolean {
  const same = withStoredMessage(set, status);
  return same !== status && !statusDiffers(set, same);
}

/**
 * Delay in milliseconds until availability must be looked at again (SS-835); undefined: none is
 * due.
 */
export function nextAvailabilityCheckMs(
  set: AnySet,
  { status, pods, nowMs }: { status: AnySetStatus; pods: readonly Pod[]; nowMs: number },
): number | undefined {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  if (minReadySeconds === 0 || status.readyReplicas === status.availableReplicas) return undefined;
  const remaining = pods
    .filter(isRunningReady)
    .map((pod) => availableInMs(pod, { minReadySeconds, nowMs }))
    .filter((ms) => ms !== undefined);
  return remaining.length > 0 ? Math.min(...remaining) : minReadySeconds * 1000;
}
