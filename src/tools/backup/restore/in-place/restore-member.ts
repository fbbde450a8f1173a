// Restores single members while the others keep running: one that is named, or those whose PVCs are
// missing.
import { keyOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { Work } from '../../../../core/volume-copy/work.ts';
import { dataOriginOf } from '../../../../core/api/ordinal/data-origin.ts';
import {
  INCOMPLETE,
  RESTORED_FROM,
  restoredFromOf,
} from '../../../../core/api/ordinal/restore-marks.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { checkStillThere } from '../claims/claim-identity.ts';
import { awaitPodsOfDeletedNodes } from './lost-claims.ts';
import { type ReplaceOptions, previousData } from './previous-data.ts';
import { replaceData } from './replace-data.ts';
import type { Wanted } from '../objects/restore-selection.ts';
import {
  liveSet,
  restoredMembers,
  type RestoredMember,
  type RestoredVolume,
} from './restored-members.ts';
import type { SetName } from '../../objects/set-name.ts';
import { isSet, memberClaimParts } from '../../objects/set-objects.ts';

export interface MemberName {
  readonly set: SetName;
  readonly ordinal: number;
}

export async function planMember(
  cluster: OpenCluster,
  backup: ReadBackup,
  { set: named, ordinal }: MemberName,
) {
  const name = `${named.name}-${ordinal}`;
  const kept = backup.objects
    .filter(isSet)
    .find((one) => keyOf(one) === `${named.namespace}/${named.name}`);
  const set = kept && ((await liveSet(cluster.client, kept)) ?? kept);
  const isWanted = (claim: string) =>
    !!set && memberClaimParts(claim, set)?.ordinal === `${ordinal}`;
  const { namespace } = named;
  const members = set
    ? await restoredMembers(cluster.client, backup, { namespace, workloads: [set], isWanted })
    : [];
  if (!set || members.length === 0) {
    const message = `the backup ${backup.name} has no data of ${named.namespace}/${name}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  return { name, set, members };
}

/** Resolves with the member's name when it may start with its data. */
export async function restoreMember(
  cluster: OpenCluster,
  { backup, options, ...member }: MemberName & { backup: ReadBackup; options: ReplaceOptions },
  work: Work,
): Promise<string> {
  const { set: subject, ordinal } = member;
  const claims = backup.volumes
    .map(({ claim }) => claim)
    .filter((claim) => claim.endsWith(`-${subject.name}-${ordinal}`));
  await awaitPodsOfDeletedNodes(cluster.client, { namespace: subject.namespace, claims }, work);
  const { name, set, members } = await planMember(cluster, backup, member);
  if ((set.spec?.replicas ?? 1) > 1) {
    work.warn(
      `only ${name} is restored. If the members replicate, they undo this or diverge; to return the whole set to the backup, use --in-place`,
    );
  }
  // The replaced data has only this set, even if the user has named an operator's object.
  const ofSet = {
    ...options,
    set: `${set.kind === 'OrdinalSet' ? 'oset' : 'sts'}/${subject.name}`,
  };
  const previous = await previousData(
    cluster,
    { options: ofSet, backup, subject, members, sets: [set], missing: [] },
    work,
  );
  const { record, save } = previous;
  const restored = await replaceData(
    cluster,
    { backup, members, record, save, suspend: options.suspend },
    work,
  );
  const replaced = await previous.find();
  if (replaced) options.onReplaced?.(replaced);
  await checkStillThere(cluster.client, restored);
  work.warn(`${name} may start now; this command does not check that it becomes ready`);
  return name;
}

export interface MissingMembers {
  /** With only those volumes that are missing. */
  readonly members: readonly RestoredMember[];
  /** The keys of all PVCs of their sets. */
  readonly claims: ReadonlySet<string>;
}

/** The members of running sets that lack a PVC, while other PVCs of their set exist. */
export async function missingMembers(
  { client }: OpenCluster,
  { backup, wanted }: { backup: ReadBackup; wanted: readonly Wanted[] },
): Promise<MissingMembers> {
  const [members, claims]: [RestoredMember[], string[]] = [[], []];
  const sets = wanted.map(({ object }) => object).filter(isSet);
  // The backup of a whole cluster is restored into an empty one.
  if (new Set(sets.map(namespaceOf)).size > 1) return { members, claims: new Set() };
  for (const kept of sets) {
    const set = await liveSet(client, kept);
    const isWanted = (claim: string) => !!memberClaimParts(claim, kept);
    if (!set) continue;
    const application = { namespace: namespaceOf(set), workloads: [set], isWanted };
    const all = await restoredMembers(client, backup, application);
    const lacking = lackingMembers(all, backup.name);
    if (lacking.length === 0) continue;
    members.push(
      ...lacking.map((one) => ({ ...one, volumes: one.volumes.filter(({ loss }) => loss) })),
    );
    claims.push(...all.flatMap(({ volumes }) => volumes.map(({ stored }) => keyOf(stored))));
  }
  return { members, claims: new Set(claims) };
}

/** Empty if the other PVCs of the set are not a sound basis for restoring only the missing ones. */
function lackingMembers(all: readonly RestoredMember[], backup: string): RestoredMember[] {
  const volumes = all.flatMap((one) => one.volumes);
  const isBroken = ({ live, loss }: RestoredVolume) =>
    loss === 'lost' || live?.metadata.annotations?.[INCOMPLETE] !== undefined;
  if (volumes.some(isBroken)) return [];
  const isFromBackup = ({ live }: RestoredVolume) => !!live && restoredFromOf(live) === backup;
  const withOwnData = volumes.filter((one) => !one.loss && !isFromBackup(one));
  // Members that have started on new, empty volumes would pass that on to the restored ones.
  const isNew = ({ live, stored }: RestoredVolume) =>
    !!live &&
    !dataOriginOf(live).claims.includes(uidOf(stored)) &&
    !live.metadata.annotations?.[RESTORED_FROM];
  if (withOwnData.length > 0 && withOwnData.every(isNew)) return [];
  const isEmpty = (one: RestoredMember) => one.volumes.some(({ loss }) => loss === 'empty');
  const isStopped = (one: RestoredMember) =>
    one.unfinished === backup && one.volumes.some(isFromBackup);
  const isUrgent = (one: RestoredMember) =>
    isStopped(one) || (isEmpty(one) && (withOwnData.length > 0 || one.isActive));
  return all.some(isUrgent) ? all.filter((one) => isEmpty(one) || isStopped(one)) : [];
}
