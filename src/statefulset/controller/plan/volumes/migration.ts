// Migrates PVCs with data to another storage class (OS-404 … OS-407). The class of a PVC is
// immutable, so `data-web-0-next` is created beside `data-web-0`, a pod copies the data while the
// member is stopped, and then a new PVC with the old name gets the new volume.
import {
  isSmallerSize,
  requestedSizeOf,
  withAtLeastSizeOf,
} from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  claimName,
  claimNames,
  desiredOrdinals,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { DEFAULT_HELPER_IMAGE } from '../../../../core/volume-copy/plan/helper-pod.ts';
import { memberOf } from '../../../../core/volume-copy/plan/member.ts';
import {
  isProvisioned,
  deletedWith,
  UNEXAMINED,
} from '../../../../core/volume-guard/plan/reason.ts';
import { buildClaims, needsStorageClassChange, OLD_VOLUME_ANNOTATION } from '../claims.ts';
import { ownerReferenceToSet } from '../identity.ts';
import type { Member, MemberDecision } from '../member.ts';
import type { ClaimMigration, Snapshot, PlanStage, MemberTask, Wait } from '../snapshot.ts';
import { podWaitKey, waitTargetOf } from '../waits/waits.ts';
import { isStable } from './stable-members.ts';

/** On the new claim, when all data is in it: the names of the old volume and the new one. */
export const COPIED_ANNOTATION = 'apps.ordinal.dev/copied';

/**
 * On the new claim, until a trial run has shown that the helper pod can start and read the data.
 */
export const UNCHECKED_ANNOTATION = 'apps.ordinal.dev/unchecked';

/** On the new PVC: the set that it belongs to. Unrelated PVCs may have such names too. */
export const MIGRATION_SET_ANNOTATION = 'apps.ordinal.dev/next-of';

/** On the new PVC of a cancelled migration, which the controller could not safely delete. */
export const KEPT_ANNOTATION = 'apps.ordinal.dev/kept-after-cancellation';

export const KEPT_CLAIM_TEXT =
  "is kept, because the controller may not list PersistentVolumes, and so cannot see whether somebody's volume is being bound to it; give it that permission, for example with the output of `ordinal install`";

export const isKeptAfterCancellation = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[KEPT_ANNOTATION] !== undefined;

/** The polling interval during a migration, because the helper pod triggers no sync. */
const POLL_MS = 1000;

/** The name of the new PVC and of the helper pod. */
export const migrationClaimName = (claim: string) => `${claim}-next`;

export interface CopiedVolumes {
  readonly from: string;
  readonly to: string;
}

export function copiedVolumes(next: PersistentVolumeClaim): CopiedVolumes | undefined {
  const [from, to] = next.metadata.annotations?.[COPIED_ANNOTATION]?.split(' ') ?? [];
  return from && to ? { from, to } : undefined;
}

export const isNextOf = (set: AnySet, { metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[MIGRATION_SET_ANNOTATION] === nameOf(set);

/** Builds the temporary `-next` PVC for the desired PVC `wanted`. */
export function migrationClaim(set: AnySet, wanted: PersistentVolumeClaim): PersistentVolumeClaim {
  const { controller: _none, blockOwnerDeletion: _neither, ...owner } = ownerReferenceToSet(set);
  const metadata = {
    namespace: namespaceOf(wanted),
    name: migrationClaimName(nameOf(wanted)),
    annotations: {
      [MIGRATION_SET_ANNOTATION]: nameOf(set),
      [UNCHECKED_ANNOTATION]: 'true',
      [UNEXAMINED]: 'migration',
    },
    // Deleting this PVC with the set is safe, because its volume is retained until it has been
    // verified to be empty (OS-421).
    ownerReferences: [deletedWith(owner, { is: 'own-copy', of: 'the migration' })],
  };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: wanted.spec };
}

/** The set's `-next` PVC for the named PVC, if it exists. */
function nextOf({ set, claim }: Snapshot, name: string): PersistentVolumeClaim | undefined {
  const next = claim(migrationClaimName(name));
  return next && isNextOf(set, next) ? next : undefined;
}

/**
 * The next step of a PVC's migration. Undefined if there is no migration, or while it waits for the
 * member.
 */
function stepOf(
  snapshot: Snapshot,
  wanted: PersistentVolumeClaim,
  member: Member,
): ClaimMigration['step'] | undefined {
  const { set, claim } = snapshot;
  const { pod } = member;
  const name = nameOf(wanted);
  const old = claim(name);
  const next = nextOf(snapshot, name);
  const isAsked = needsStorageClassChange(set, old, wanted);
  if (!next) return hasOldVolume(old) && isStable(snapshot, member) ? 'finish' : undefined;
  // The member must not stay down for a PVC that may never go.
  if (isKeptAfterCancellation(next)) return pod && 'abandon';
  const copied = copiedVolumes(next);
  if (!copied) {
    const isOfClass = classOf(next) === wanted.spec?.storageClassName;
    const isWanted =
      isAsked && isOfClass && !isSmallerSize(requestedSizeOf(next), requestedSizeOf(wanted));
    if (!isWanted || isTerminating(next)) return 'abandon';
    return pod || isUnchecked(next) ? undefined : 'copy';
  }
  // If the member has run since the copy, the old volume has newer data.
  return isBoundTo(copied.from, old) && (pod || !isAsked) ? 'abandon' : 'hand-over';
}

const hasOldVolume = (claim: PersistentVolumeClaim | undefined) =>
  !!claim?.metadata.annotations?.[OLD_VOLUME_ANNOTATION];

/** OS-406: true until the member has proven to work with its new volumes. */
export const keepsOldVolume = ({ set, claim }: Snapshot, { ordinal }: Member) =>
  set.kind === 'OrdinalSet' && claimNames(set, ordinal).some((name) => hasOldVolume(claim(name)));

const isUnchecked = ({ metadata }: PersistentVolumeClaim) =>
  metadata.annotations?.[UNCHECKED_ANNOTATION] !== undefined;

export function withoutUncheckedMark(next: PersistentVolumeClaim): PersistentVolumeClaim {
  const { [UNCHECKED_ANNOTATION]: _unchecked, ...annotations } = next.metadata.annotations ?? {};
  return { ...next, metadata: { ...next.metadata, annotations } };
}

/** Whether the PVC is still bound to this volume and is not terminating. */
const isBoundTo = (volume: string, claim: PersistentVolumeClaim | undefined) =>
  claim !== undefined && !isTerminating(claim) && claim.spec?.volumeName === volume;

/**
 * The PVCs from the templates, each at least as large as the existing one, which may have grown
 * (OS-404).
 */
function enlargedClaims({ set, claim }: Snapshot, ordinal: number): PersistentVolumeClaim[] {
  return buildClaims(set, ordinal).map((wanted) =>
    withAtLeastSizeOf(withoutIgnoredSelector(wanted, claim(nameOf(wanted))), claim(nameOf(wanted))),
  );
}

/** Earlier embedded clusters have provisioned volumes for PVCs with a selector, and now refuse. */
function withoutIgnoredSelector(
  wanted: PersistentVolumeClaim,
  old: PersistentVolumeClaim | undefined,
): PersistentVolumeClaim {
  const { selector, ...spec } = wanted.spec ?? {};
  const wasIgnored =
    selector && old && isProvisioned(old) && semanticEqual(old.spec?.selector, selector);
  return wasIgnored ? { ...wanted, spec } : wanted;
}

/**
 * Returns the next migration step for a member's PVCs. The member must either have no pod or be
 * available.
 */
export function migrationOf(snapshot: Snapshot, member: Member): ClaimMigration | undefined {
  const { set, claim } = snapshot;
  const templates = set.kind === 'OrdinalSet' ? set.spec?.volumeClaimTemplates : undefined;
  if (!templates?.length) return undefined;
  const { ordinal, pod } = member;
  const hasBegun = templates.some((template) => {
    const name = claimName(nameOf(template), set, ordinal);
    return nextOf(snapshot, name) ?? (pod && hasOldVolume(claim(name)));
  });
  if (!hasBegun) return undefined;
  for (const wanted of enlargedClaims(snapshot, ordinal)) {
    const step = stepOf(snapshot, wanted, member);
    if (step) return migration(snapshot, ordinal, { step, claim: wanted });
  }
  return undefined;
}

/** The wait of a member during its migration. */
function migrationWait(podName: string, { claim }: ClaimMigration): Wait {
  const waitsFor = waitTargetOf('VolumeMigrates', podWaitKey(migrationClaimName(nameOf(claim))));
  return { object: podWaitKey(podName), gate: 'VolumeMigrates', waitsFor, sinceMs: undefined };
}

export interface VolumeReservationPlan {
  readonly tasks: MemberTask[];
  readonly waits: Wait[];
  /** The update tasks that need no more preparation. */
  readonly updates: MemberTask[];
}

/**
 * OS-405: a member is taken down only after its new PVCs exist and a trial run of the helper pod
 * has succeeded.
 */
export function planReservations(snapshot: Snapshot, updates: MemberTask[]): VolumeReservationPlan {
  const { set, claim } = snapshot;
  if (!set.spec?.volumeMigration) return { tasks: [], waits: [], updates };
  const planned: VolumeReservationPlan = { tasks: [], waits: [], updates: [] };
  for (const update of updates) {
    const { ordinal } = update;
    const migrations = enlargedClaims(snapshot, ordinal).flatMap((wanted) => {
      if (!needsStorageClassChange(set, claim(nameOf(wanted)), wanted)) return [];
      const next = nextOf(snapshot, nameOf(wanted));
      if (next && isKeptAfterCancellation(next))
        return migration(snapshot, ordinal, { step: 'abandon', claim: wanted });
      if (next && !isUnchecked(next)) return [];
      return migration(snapshot, ordinal, { step: next ? 'check' : 'reserve', claim: wanted });
    });
    if (migrations.length === 0) planned.updates.push(update);
    else planned.tasks.push({ ordinal, actions: migrations.map(actionOf) });
    planned.waits.push(
      ...migrations.map((claimMigration) => migrationWait(podNameOf(set, ordinal), claimMigration)),
    );
  }
  return planned;
}

const actionOf = (claimMigration: ClaimMigration) => ({
  type: 'migrate-claim' as const,
  migration: claimMigration,
});

/**
 * OS-407: finishes or abandons the migration of `-next` PVCs whose member or claim template was
 * removed in the middle of it.
 */
export function planOrphanedCopies(snapshot: Snapshot): PlanStage {
  const { set, claim, copies = [] } = snapshot;
  const tasks = copies.flatMap((next) => {
    const name = nameOf(next).slice(0, -migrationClaimName('').length);
    const { ordinal } = parsePodName(name);
    const wanted = buildClaims(set, ordinal).find((pvc) => nameOf(pvc) === name);
    if (!isNextOf(set, next) || (wanted && desiredOrdinals(set).indexOf(ordinal) >= 0)) return [];
    const copied = copiedVolumes(next);
    const step = copied && !isBoundTo(copied.from, claim(name)) ? 'hand-over' : 'abandon';
    const bare = { ...next, metadata: { namespace: namespaceOf(next), name } };
    const left = migration(snapshot, ordinal, { step, claim: wanted ?? bare });
    return [{ ordinal, actions: [actionOf(left)] }];
  });
  return { step: 'migration', order: 'serial', tasks };
}

/** When a set has to be looked at again because of migrations; absent: there are none. */
export function nextMigrationPollMs(
  { set, nowMs }: Snapshot,
  stages: readonly PlanStage[],
): number | undefined {
  if (set.kind !== 'OrdinalSet') return undefined;
  const actions = stages.flatMap(({ tasks }) => tasks).flatMap((task) => task.actions);
  return actions.some(({ type }) => type === 'migrate-claim') ? nowMs + POLL_MS : undefined;
}

function migration(
  { set, pods, claim, options }: Snapshot,
  ordinal: number,
  decided: Pick<ClaimMigration, 'step' | 'claim'>,
): ClaimMigration {
  const pod = pods.find((candidate) => nameOf(candidate) === podNameOf(set, ordinal));
  const isThere = (found: PersistentVolumeClaim | undefined) => !!found && !isTerminating(found);
  return {
    ...decided,
    member: memberOf(set, ordinal, pod),
    otherClaims: claimNames(set, ordinal).filter(
      (name) => name !== nameOf(decided.claim) && isThere(claim(name)),
    ),
    image: set.spec?.volumeMigration?.image ?? options.copyImage ?? DEFAULT_HELPER_IMAGE,
  };
}

/** OS-404: a missing pod is recreated only after the migration. */
export function planMigration(member: Member, next: ClaimMigration): MemberDecision {
  const wait = member.pod ? undefined : migrationWait(member.podName, next);
  return {
    actions: [{ type: 'migrate-claim', migration: next }],
    blocksNextMembers: !member.pod,
    wait,
  };
}
