// Restores what a backup has and the cluster lacks, or the data of one member.
import { nameOf } from '../api/meta/object.ts';
import { OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { workOf } from '../volume-copy/work.ts';
import { isClaim } from './kept-objects.ts';
import { openBackup, warnOfGaps, type BackupSource } from './open-backup.ts';
import { namedObjects } from './operated-objects.ts';
import type { ReadBackup } from './read-backup.ts';
import { restoreMember } from './restore-member.ts';
import { restoreObjects } from './restore-objects.ts';
import { selectObjects } from './restore-selection.ts';
import type { SetName } from './set-name.ts';
import { isSet, memberClaimParts } from './set-objects.ts';

export interface RestoreOptions extends BackupSource {
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
  /** Only the data of this member, in place. */
  readonly ordinal?: number | undefined;
  /** Fill volumes on any node, for a cluster that cannot meet the members' own constraints. */
  readonly ignorePlacement?: boolean | undefined;
}

export interface RestoreResult {
  /** The name of the backup. */
  readonly backup: string;
  /** The member whose data was restored in place. */
  readonly member?: string;
  /** How many objects were created. */
  readonly made: number;
  /** How many objects already existed. */
  readonly kept: number;
  /** How many of the created PVCs were filled with data. */
  readonly volumes: number;
}

/**
 * Restores all that it can. If anything is left, it reports each object to `warn` and throws
 * OrdinalError. Calling it again continues with what is missing.
 */
export async function restore(
  cluster: OpenCluster,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const work = workOf(options);
  const { ordinal } = options;
  refuseMemberElsewhere(options);
  const { backup, set } = await openBackup(cluster, options);
  warnOfGaps(backup, work);
  if (set && ordinal !== undefined) {
    const own = setOfMember(backup, set, ordinal);
    const member = await restoreMember(cluster, backup, { set: own, ordinal, ...work });
    return { backup: backup.name, member, made: 0, kept: 0, volumes: 0 };
  }
  const wanted = selectObjects(backup, { ...options, set });
  const ignorePlacement = options.ignorePlacement === true;
  const counts = await restoreObjects(cluster, { backup, wanted, ignorePlacement }, work);
  return { backup: backup.name, ...counts };
}

export function refuseMemberElsewhere(options: RestoreOptions): void {
  const { set, ordinal, newName, newNamespace } = options;
  const isInPlace = set !== undefined && newName === undefined && newNamespace === undefined;
  if (ordinal === undefined || isInPlace) return;
  const message = '--ordinal restores one member of an existing set in place';
  const action =
    'name the set, without --new-name or --new-namespace: ordinal restore SOURCE sts/web --ordinal 1';
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
}

/** For an operator's object, the one of its sets that has this ordinal. */
export function setOfMember(backup: ReadBackup, named: SetName, ordinal: number): SetName {
  if (!named.custom) return named;
  const objects = namedObjects(backup.objects, named);
  const claims = objects.filter(isClaim).map(nameOf);
  const sets = objects
    .filter(isSet)
    .filter((set) => claims.some((one) => memberClaimParts(one, set)?.ordinal === `${ordinal}`));
  const [only] = sets;
  if (only && sets.length === 1) {
    return { kind: only.kind, namespace: named.namespace, name: nameOf(only) };
  }
  const what = `${named.kind} ${named.namespace}/${named.name}`;
  if (!only) {
    const message = `the backup ${backup.name} has no data of a member ${ordinal} of ${what}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  const names = sets.map((set) => `${set.kind.toLowerCase()}/${nameOf(set)}`).join(', ');
  const message = `several sets of ${what} have a member ${ordinal}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action: `name one of them: ${names}` });
}
