// Decides whose data each volume holds, and on which volumes a member may run. Members that start
// on the volumes of another replica set elect a second primary, and both accept writes.
import {
  isControlledBy,
  lastRestoreOf,
  needsAction,
  ordinalsOf,
  partialRestoreAdvice,
  type PersistentVolumeClaim,
  type Waiting,
} from 'ordinalset';
import { UNSEEN_ELECTIONS_MAX } from './election-term.ts';
import { replicaSetIdIn, type MemberReport } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import {
  claimName,
  desiredOrdinals,
  nameOf,
  namespaceOf,
  OWNER_LABEL,
  podName,
  REPLICA_SET_ID,
} from './names.ts';
import {
  configuredOrdinals,
  wasInitiated,
  type ObservedReplicaSet,
} from './observed-replica-set.ts';

/**
 * An annotation with the UIDs of the MongoDB that used a PVC and of the PVC itself. A restored copy
 * is recognized by its different UID.
 */
const USED_BY = 'databases.ordinal.dev/used-by';
/** `ordinal restore` sets this annotation. */
const RESTORED_FROM = 'ordinal.dev/restored-from';

/** What the operator records on a PVC, so that it knows the data without starting a member. */
export function claimAnnotations(mongodb: MongoDB, claim: PersistentVolumeClaim, id: string) {
  return { [REPLICA_SET_ID]: id, [USED_BY]: `${mongodb.metadata.uid}/${claim.metadata.uid}` };
}

/**
 * Drops the replica set ID from the status after a restore in place, so that it is taken from the
 * restored volumes, and asks for an election term that running clients accept.
 */
export function resetStatusAfterRestore(mongodb: MongoDB, set: ObservedReplicaSet['set']): MongoDB {
  const observedRestore = lastRestoreOf(set);
  if (!mongodb.status || !observedRestore || observedRestore === mongodb.status.observedRestore) {
    return mongodb;
  }
  const { replicaSetId: _forgotten, ...status } = mongodb.status;
  const highestTerm = (status.highestTerm ?? 0) + UNSEEN_ELECTIONS_MAX;
  return { ...mongodb, status: { ...status, observedRestore, highestTerm } };
}

/**
 * Determines the ID of this MongoDB's replica set, and separates the reports of members that hold
 * another replica set's data.
 */
export function identifyMembers(
  { mongodb, pods, claims }: Pick<ObservedReplicaSet, 'mongodb' | 'pods' | 'claims'>,
  allReports: ReadonlyMap<number, MemberReport>,
): Pick<ObservedReplicaSet, 'replicaSetId' | 'volumeIds' | 'reports' | 'foreignReports'> {
  const volumeIds = new Map<number, string>();
  for (const ordinal of new Set([...claims.keys(), ...allReports.keys()])) {
    const report = allReports.get(ordinal);
    const recorded = claims.get(ordinal)?.metadata.annotations?.[REPLICA_SET_ID];
    const id = report ? replicaSetIdIn(report) : recorded;
    if (id !== undefined) volumeIds.set(ordinal, id);
  }
  const candidates = [...groupByReplicaSet({ mongodb, pods, volumeIds }).keys()];
  const replicaSetId =
    mongodb.status?.replicaSetId ?? (candidates.length === 1 ? candidates[0] : undefined);
  const isOwn = (ordinal: number) => (volumeIds.get(ordinal) ?? replicaSetId) === replicaSetId;
  return {
    replicaSetId,
    volumeIds,
    reports: new Map([...allReports].filter(([ordinal]) => isOwn(ordinal))),
    foreignReports: new Map([...allReports].filter(([ordinal]) => !isOwn(ordinal))),
  };
}

/** The ordinals of the desired and the running members, by the replica set on their volumes. */
function groupByReplicaSet(facts: Pick<ObservedReplicaSet, 'mongodb' | 'pods' | 'volumeIds'>) {
  const groups = new Map<string, number[]>();
  for (const ordinal of new Set([...desiredOrdinals(facts.mongodb), ...facts.pods.keys()])) {
    const id = facts.volumeIds.get(ordinal);
    if (id !== undefined) groups.set(id, [...(groups.get(id) ?? []), ordinal]);
  }
  return groups;
}

/** The members that the operator has already allowed to run. */
function startedOrdinals({ mongodb, set, pods }: ObservedReplicaSet): number[] {
  if (!set) return [];
  if (!isControlledBy(set, mongodb)) return [...pods.keys()];
  const offline = set.spec?.ordinals?.offline ?? [];
  return [...ordinalsOf(set), ...pods.keys()].filter((ordinal) => !offline.includes(ordinal));
}

/**
 * True if one of Ordinal's database operators has used the PVC's volume. A PVC without an
 * operator's label was provided by the user, and its data is checked once its member runs.
 */
function wasUsedByDatabase(claim: PersistentVolumeClaim | undefined): boolean {
  const labels = Object.keys(claim?.metadata.labels ?? {});
  const hasVolume = claim?.status?.phase !== 'Pending';
  return hasVolume && labels.some((key) => key.startsWith('databases.ordinal.dev/'));
}

/** The ordinals whose member must not run on its present volume. */
export function blockedOrdinals(facts: ObservedReplicaSet, ordinals: readonly number[]): number[] {
  const { mongodb, claims, volumeIds, replicaSetId } = facts;
  const started = startedOrdinals(facts);
  if (replicaSetConflict(facts)) {
    // The volumes hold several replica sets. If this MongoDB was already initiated, the operator
    // cannot know which of them clients use, so it stops no running member.
    const isInUse = mongodb.status?.wasInitiated === true;
    return ordinals.filter((ordinal) => !(isInUse && started.includes(ordinal)));
  }
  const configured = configuredOrdinals(facts);
  return ordinals.filter((ordinal) => {
    const claim = claims.get(ordinal);
    const id = volumeIds.get(ordinal);
    if (id !== undefined && replicaSetId !== undefined && id !== replicaSetId) return true;
    if (started.includes(ordinal) || !wasUsedByDatabase(claim)) return false;
    if (claim?.metadata.labels?.[OWNER_LABEL] !== nameOf(mongodb)) return true;
    // A recreated MongoDB may start all members on its old volumes. Once members run, a used volume
    // is accepted only if its member is in the replica set configuration.
    return started.length > 0 && !configured.includes(ordinal);
  });
}

const claimNames = (mongodb: MongoDB, ordinals: readonly number[]) =>
  ordinals.map((ordinal) => claimName(mongodb, ordinal)).join(', ');

/** The command that discards the data of these members. A PVC is not deleted before its pod. */
export function discardCommand(
  { mongodb, pods }: ObservedReplicaSet,
  ordinals: readonly number[],
): string {
  const objects = ordinals.flatMap((ordinal) => [
    `pvc/${claimName(mongodb, ordinal)}`,
    ...(pods.has(ordinal) ? [`pod/${podName(mongodb, ordinal)}`] : []),
  ]);
  return `\`kubectl delete -n ${namespaceOf(mongodb)} ${objects.join(' ')}\``;
}

export function foreignVolumes(facts: ObservedReplicaSet): Waiting | undefined {
  const blocked = blockedOrdinals(facts, desiredOrdinals(facts.mongodb));
  if (blocked.length === 0) return undefined;
  return needsAction(
    'ForeignVolume',
    `No member runs on PVC ${claimNames(facts.mongodb, blocked)}, because the data there are not ` +
      'from a member of this replica set. ' +
      // The set is named, because the replaced data of `--ordinal` does not include the MongoDB.
      partialRestoreAdvice(
        facts.set ?? facts.mongodb,
        blocked.map((ordinal) => facts.claims.get(ordinal)),
      ) +
      'To go on without these data, save what you need, then delete the volumes: ' +
      discardCommand(facts, blocked),
  );
}

/** The volumes hold several replica sets, and nothing tells which of them this MongoDB is. */
export function replicaSetConflict(facts: ObservedReplicaSet): Waiting | undefined {
  const groups = [...groupByReplicaSet(facts).values()];
  if (facts.replicaSetId !== undefined || groups.length < 2) return undefined;
  const names = groups.map((ordinals) => `(${claimNames(facts.mongodb, ordinals)})`);
  return needsAction(
    'ForeignVolume',
    `The volumes hold different replica sets: ${names.join(' and ')}. ` +
      'Choose the one to keep, and delete the PVCs and pods of the others',
  );
}

/**
 * Reports existing PVCs that block `spec.restoreFrom`. A snapshot can only fill a new PVC, so the
 * members would otherwise silently start on the existing data.
 */
export function restoreObstacle(facts: ObservedReplicaSet): Waiting | undefined {
  const { mongodb, claims } = facts;
  const { restoreFrom } = mongodb.spec;
  if (!restoreFrom || wasInitiated(facts)) return undefined;
  const started = startedOrdinals(facts);
  const obstacles = [...claims].flatMap(([ordinal, claim]) => {
    if (cameWith(mongodb, claim)) return [];
    const isLeftOver = wasUsedByDatabase(claim) && !started.includes(ordinal);
    const hasOtherSource = ordinal === 0 && claim.spec?.dataSource?.name !== restoreFrom;
    // The OrdinalSet replaces a PVC of its own that was never bound.
    const isReplaced = claim.status?.phase === 'Pending' && claim.metadata.labels?.[OWNER_LABEL];
    return isLeftOver || (hasOtherSource && !isReplaced) ? [ordinal] : [];
  });
  if (obstacles.length === 0) return undefined;
  obstacles.sort((a, b) => a - b);
  return needsAction(
    'RestoreBlocked',
    `Cannot restore from ${restoreFrom} over the existing PVC ${claimNames(mongodb, obstacles)}. ` +
      'To keep the existing data, remove spec.restoreFrom. To restore, delete the volumes: ' +
      discardCommand(facts, obstacles),
  );
}

/** True if this MongoDB has used the PVC, or if both were restored from a backup together. */
function cameWith(mongodb: MongoDB, { metadata }: PersistentVolumeClaim): boolean {
  const { [USED_BY]: usedBy, [RESTORED_FROM]: backup } = metadata.annotations ?? {};
  if (usedBy === undefined) return backup !== undefined;
  const [mongodbUid, claimUid] = usedBy.split('/');
  return mongodbUid === mongodb.metadata.uid || claimUid !== metadata.uid;
}
