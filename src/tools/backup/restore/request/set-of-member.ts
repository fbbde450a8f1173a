// Finds the set that `--ordinal` means. Pure.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { objectWithDependents } from '../../objects/operated-objects.ts';
import type { SetName } from '../../objects/set-name.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

/**
 * Returns the set that has the member with this ordinal. For an operator's object, it searches that
 * object's sets.
 */
export function setOfMember(backup: ReadBackup, named: SetName, ordinal: number): SetName {
  if (!named.custom) return named;
  const objects = objectWithDependents(backup.objects, named);
  const claims = objects.filter(isClaim).map(nameOf);
  const sets = objects
    .filter(isSet)
    .filter((set) =>
      claims.some((claim) => memberClaimParts(claim, set)?.ordinal === `${ordinal}`),
    );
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
