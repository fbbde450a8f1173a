// Says which PVCs a set is going to delete, and which of those deletions lose data. This is the one
// answer for all commands, and it comes from runs of the planner.
import { claimNames as mountedClaimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  claimNames,
  desiredOrdinals,
  memberClaimParts,
  ordinalState,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { MEMBERS_MAX } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { isSurgeMember, ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { retentionPolicy } from '../../../../core/api/ordinal/retention-policy.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { asLoss, asWarning, isLoss, type Concern } from '../../../../core/base/pure/concern.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { claimsOfOrdinal } from '../../../../statefulset/controller/plan/claim-changes.ts';
import { leftMembersWithClaims } from '../../../../statefulset/controller/plan/membership/started-members.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { remoteClaimsOf } from '../../../owners/plan/remote-claims.ts';
import { fateOfData } from '../../../owners/plan/storage.ts';
import { claimsOfSet, findNamed, type ClusterFacts } from '../facts.ts';
import { claimsText, truncatedListText, type Note } from '../reason.ts';
import { terminatingClaimWarnings } from '../volumes/deleted-claims.ts';
import type { RecoveredRollout } from './simulate-rollout.ts';
import type { ClaimDeletion } from './simulated-claims.ts';

export interface DeletedClaim {
  readonly name: string;
  readonly cause: ClaimDeletion['cause'];
  /** False for a PVC that has no volume, or that only served the rollout. */
  readonly hasData: boolean;
}

export interface ClaimForecast {
  /** Also those that wait for members to recover. Absent if the planner could not be run. */
  readonly deletedClaims?: readonly DeletedClaim[];
  /** The PVCs that outlive the members which the change removes. */
  readonly keptClaims: readonly string[];
  readonly notes: readonly Note[];
  /** Those of `notes` that report a loss of data. */
  readonly losses: readonly Concern[];
  /** Those of `notes` that a command prints before it makes the change. */
  readonly warnings: readonly Concern[];
}

/** A set creates a pod right after its PVCs, so a PVC that is not older than this came with it. */
const CREATION_MS = 2000;
/** A longer list of deleted PVCs is summarized. */
const NAMED_MAX = 20;

interface Circumstances {
  /** The set whose members exist, if there is one. */
  readonly before: AnySet | undefined;
  readonly facts: ClusterFacts;
  /** The set is stalled, and has `whenScaled: Delete` once it is corrected. */
  readonly isDeletedLater?: boolean;
}

export function forecastClaims(
  snapshot: Snapshot,
  recovered: RecoveredRollout,
  { before, facts, isDeletedLater }: Circumstances,
): ClaimForecast {
  const told = recovered.deletions.map((deletion) => {
    const { claim, cause } = deletion;
    const hasData = holdsData(deletion, snapshot, recovered);
    return { claim, name: nameOf(claim), cause, hasData };
  });
  const held = told.flatMap(({ claim, cause }) => (cause === 'terminating' ? claim : []));
  const others = told.filter(({ cause }) => cause !== 'terminating');
  const lost = others.filter(({ hasData }) => hasData);
  const losses = [
    ...lost.slice(0, NAMED_MAX).map((loss) => lossText(loss, snapshot.set, facts)),
    ...(lost.length > NAMED_MAX ? [`${lost.length - NAMED_MAX} more PVCs are deleted`] : []),
  ].map((text) => asLoss('pvc-deleted', text));
  const spare = others.filter(({ hasData }) => !hasData).map(({ name }) => name);
  const left = keptClaimsOf(snapshot, recovered, before);
  const keptClaims = isDeletedLater ? [] : left;
  const [remain, them] = left.length > 1 ? ['remain', 'them'] : ['remains', 'it'];
  const later = `the ${claimsText(left)} ${remain} during the stall, but whenScaled: Delete can remove ${them} when the spec is corrected; to keep that data, first set whenScaled to Retain`;
  const warnings = [
    ...(isDeletedLater && left.length > 0 ? [asWarning('pvc-deleted', later)] : []),
    ...terminatingClaimWarnings(held, 'its pod', facts.volumes),
    ...returnsToOldData({ ...snapshot, set: before ?? snapshot.set }, recovered),
  ];
  const named = lost.length > 0 ? `: ${truncatedListText(keptClaims)}` : '';
  return {
    deletedClaims: told.map(({ name, cause, hasData }) => ({ name, cause, hasData })),
    keptClaims,
    notes: [
      ...warnings,
      ...losses,
      ...(spare.length > 0
        ? [
            `PVCs that the set removes, and that are temporary or have no volume yet: ${truncatedListText(spare)}`,
          ]
        : []),
      ...(keptClaims.length > 0
        ? [`The PVCs of the removed pods are retained, with their data${named}.`]
        : []),
    ],
    losses: [...warnings.filter(isLoss), ...losses],
    warnings,
  };
}

export function holdsData(
  { claim, cause, isNew }: ClaimDeletion,
  { pods }: Snapshot,
  { steps }: RecoveredRollout,
): boolean {
  if (isNew || (!claim.spec?.volumeName && claim.status?.phase !== 'Bound')) return false;
  const pod = pods.find((candidate) => mountedClaimNames(candidate).includes(nameOf(claim)));
  if (!pod) return true;
  // Each restart empties an ephemeral volume, so only the removal of its member is a loss.
  if (cause === 'ephemeral')
    return steps.some((step) => step.pod === nameOf(pod) && step.does === 'end');
  const [claimMs = 0, podMs = Infinity] = [claim, pod].map(({ metadata }) =>
    parseTime(metadata.creationTimestamp),
  );
  return !(cause === 'retention' && isSurgeMember(pod) && claimMs + CREATION_MS >= podMs);
}

function lossText(
  { claim, cause }: Omit<ClaimDeletion, 'isNew'>,
  set: AnySet,
  facts: ClusterFacts,
) {
  const because =
    cause === 'retention'
      ? `, because ${set.kind.toLowerCase()}/${nameOf(set)} has whenScaled: Delete`
      : cause === 'ephemeral'
        ? ' with its pod'
        : ', because its member gets new volumes';
  const volume = findNamed(facts.volumes, claim.spec?.volumeName ?? '');
  return `PVC ${nameOf(claim)} in ${namespaceOf(set)} is deleted${because}; ${fateOfData(volume)}`;
}

function keptClaimsOf(snapshot: Snapshot, { deletions }: RecoveredRollout, before?: AnySet) {
  const { set, pods, namedClaims = [] } = snapshot;
  const deleted = new Set(deletions.map(({ claim }) => nameOf(claim)));
  const running = new Set(pods.map(ordinalOf));
  return namedClaims.map(nameOf).filter((name) => {
    const ordinal = Number(memberClaimParts(name, set)?.ordinal ?? -1);
    const wasMember =
      running.has(ordinal) || (before && ordinalState(before, ordinal) !== 'absent');
    return wasMember && ordinalState(set, ordinal) === 'absent' && !deleted.has(name);
  });
}

/** Many databases refuse the data of a member that has left their cluster. */
function returnsToOldData(snapshot: Snapshot, { steps, deletions }: RecoveredRollout): Concern[] {
  const deleted = new Set(deletions.flatMap(({ claim, isNew }) => (isNew ? [] : nameOf(claim))));
  return leftMembersWithClaims(snapshot).flatMap((ordinal) => {
    const pod = podNameOf(snapshot.set, ordinal);
    const own = steps.filter((step) => step.pod === pod);
    const isReplaced =
      own[0]?.does !== 'start' &&
      claimNames(snapshot.set, ordinal).some((name) => deleted.has(name));
    const names = claimsOfOrdinal(snapshot, ordinal)
      .filter((claim) => !isTerminating(claim))
      .map(nameOf);
    if (!own.some(({ does }) => does === 'start') || isReplaced || names.length === 0) return [];
    const place = ['-n', namespaceOf(snapshot.set)];
    const ofClaims = quotedCommand('kubectl', 'delete', 'pvc', ...names, ...place, '--wait=false');
    const ofPod = quotedCommand('kubectl', 'delete', 'pod', pod, ...place, '--ignore-not-found');
    return asWarning(
      'returns-to-old-data',
      `${pod} has left the application's cluster (hooks.leave), and returns on its old data in ${claimsText(names)}, which the application may refuse. If the other members have all the data, let it join as a new member: run ${ofClaims}, and then ${ofPod}`,
    );
  });
}

/**
 * The cautious answer for a set whose planner cannot be run to the end. It reports a loss only if
 * one is possible.
 */
export function possibleLosses(
  { before, wanted }: { before: AnySet | undefined; wanted: AnySet },
  { claims = [], volumes }: ClusterFacts,
): ClaimForecast {
  const own = claimsOfSet(wanted, { claims });
  const removal =
    'PVCs may be deleted with their data, because the set has whenScaled: Delete, and it cannot be forecast which members it removes';
  const isRemoved = (ordinal: number) => ordinalState(wanted, ordinal) === 'absent';
  const remote = (before ? remoteClaimsOf(before, isRemoved) : []).flatMap(({ context, names }) =>
    names.length > 0 ? `; cluster ${context} has ${truncatedListText(names)}` : [],
  );
  const losses = mayDeleteClaims(wanted, before, own)
    ? [asLoss('pvc-deleted', removal + remote.join(''))]
    : [];
  const isKept = (name: string) => {
    const ordinal = Number(memberClaimParts(name, wanted)?.ordinal);
    return before && ordinalState(before, ordinal) !== 'absent' && isRemoved(ordinal);
  };
  const warnings = terminatingClaimWarnings(own, 'its pod', volumes);
  return {
    keptClaims: losses.length > 0 ? [] : own.map(nameOf).filter(isKept),
    notes: [...warnings, ...losses],
    losses: [...warnings.filter(isLoss), ...losses],
    warnings,
  };
}

function mayDeleteClaims(
  wanted: AnySet,
  before: AnySet | undefined,
  own: readonly PersistentVolumeClaim[],
): boolean {
  const { whenScaled } = retentionPolicy(wanted);
  if (whenScaled !== 'Delete' || !wanted.spec?.volumeClaimTemplates?.length) return false;
  const isAbsent = (ordinal: number) => ordinalState(wanted, ordinal) === 'absent';
  if (own.some((claim) => isAbsent(Number(memberClaimParts(nameOf(claim), wanted)?.ordinal))))
    return true;
  if (!before) return false;
  // Other clusters may have further members.
  const { replicas = 0, leavingMembers } = before.status ?? {};
  const { count, ordinalAt } = desiredOrdinals(before);
  if (leavingMembers !== undefined || replicas > count) return true;
  for (let index = 0; index < Math.min(count, MEMBERS_MAX); index++) {
    if (isAbsent(ordinalAt(index))) return true;
  }
  return false;
}
