// Warns of stopped members whose PVCs are gone. No pod protects the PVCs of a stopped set, so a
// clean-up of unused PVCs deletes them at once.
import { quotedCommand } from '../../base/pure/command.ts';
import type { PersistentVolumeClaim } from '../generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../meta/object.ts';
import { isStopped, type AnySet } from './any-set.ts';
import { claimNames } from './members.ts';
import { ordinalsIn, parseOrdinals } from './ordinal-ranges.ts';
import { setWithRunningSpec } from './running-spec.ts';

const NAMED_MAX = 5;

/** `claims` are those of the set's namespace, or undefined if they could not be read. */
export function missingClaimWarnings(
  set: AnySet,
  claims: readonly PersistentVolumeClaim[] | undefined,
): string[] {
  // A set that has never run has no accepted spec, and no data to lose.
  if (!claims || !isStopped(set) || !set.status?.accepted) return [];
  const present = new Set(claims.filter((claim) => !isTerminating(claim)).map(nameOf));
  const running = setWithRunningSpec(set, {});
  const missing = ordinalsIn(parseOrdinals(set.status.stop?.members))
    .flatMap((ordinal) => claimNames(running, ordinal))
    .filter((name) => !present.has(name));
  if (missing.length === 0) return [];
  const more = missing.length > NAMED_MAX ? ` and ${missing.length - NAMED_MAX} more` : '';
  const names = `${missing.slice(0, NAMED_MAX).join(', ')}${more}`;
  const effect =
    missing.length === 1
      ? `PVC ${names} of the stopped OrdinalSet ${nameOf(set)} is missing, so its member will start with an empty volume`
      : `the PVCs ${names} of the stopped OrdinalSet ${nameOf(set)} are missing, so their members will start with empty volumes`;
  const object = `ordinalset/${nameOf(set)}`;
  const restore = quotedCommand(
    'ordinal',
    'restore',
    'TARGET/BACKUP',
    object,
    '-n',
    namespaceOf(set),
  );
  return [
    `${effect}. Unless other members have that data, restore it before the start, from a backup that still has it: ${restore}`,
  ];
}
