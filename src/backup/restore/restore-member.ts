// Restores single members while the others keep running: one that is named, or those whose PVCs are
// missing.
import { keyOf, nameOf, namespaceOf } from '../../api/meta/object.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import type { Work } from '../../volume-copy/work.ts';
import { INCOMPLETE, RESTORED_FROM } from '../../api/ordinal/restore-marks.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { replaceData } from './replace-data.ts';
import type { Wanted } from './restore-selection.ts';
import { liveSet, restoredMembers, type RestoredMember } from './restored-members.ts';
import type { SetName } from '../objects/set-name.ts';
import { isSet, memberClaimParts } from '../objects/set-objects.ts';

export interface MemberName {
  readonly set: SetName;
  readonly ordinal: number;
}

/** Resolves with the member's name when it may start with its data. */
export async function restoreMember(
  cluster: OpenCluster,
  backup: ReadBackup,
  { set: named, ordinal, ...work }: MemberName & Work,
): Promise<string> {
  const name = `${named.name}-${ordinal}`;
  const kept = backup.objects
    .filter(isSet)
    .find((one) => keyOf(one) === `${named.namespace}/${named.name}`);
  const set = kept && ((await liveSet(cluster.client, kept)) ?? kept);
  const isWanted = (claim: string) =>
    !!set && memberClaimParts(claim, set)?.ordinal === `${ordinal}`;
  const members = set
    ? await restoredMembers(cluster.client, backup, { sets: [set], isWanted })
    : [];
  if (members.length === 0) {
    const message = `the backup ${backup.name} has no data of ${named.namespace}/${name}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  if ((set?.spec?.replicas ?? 1) > 1) {
    work.warn(
      `only ${name} is restored. If the members replicate, they undo this or diverge; to return the whole set to the backup, use --in-place`,
    );
  }
  await replaceData(cluster, { backup, members }, work);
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
    const all = set ? await restoredMembers(client, backup, { sets: [set], isWanted }) : [];
    const volumes = all.flatMap((one) => one.volumes);
    if (volumes.some(({ live }) => live?.metadata.annotations?.[INCOMPLETE])) continue;
    const isFromBackup = ({ live }: (typeof volumes)[number]) =>
      live?.metadata.annotations?.[RESTORED_FROM] === backup.name;
    const hasOwnData = volumes.some((one) => !one.loss && !isFromBackup(one));
    const lacking = all.filter(
      (one) =>
        (one.volumes.some(({ loss }) => loss === 'empty') && (hasOwnData || one.isActive)) ||
        (one.unfinished === backup.name && one.volumes.some(isFromBackup)),
    );
    if (lacking.length === 0 || volumes.some(({ loss }) => loss === 'lost')) continue;
    members.push(
      ...lacking.map((one) => ({ ...one, volumes: one.volumes.filter(({ loss }) => loss) })),
    );
    claims.push(...volumes.map(({ stored }) => `${namespaceOf(stored)}/${nameOf(stored)}`));
  }
  return { members, claims: new Set(claims) };
}
