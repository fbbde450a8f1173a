// The status that an operator reports during and after an `ordinal restore` of its database
// members.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isStoppedByRestore } from '../../core/api/ordinal/data-records.ts';
import { restoredFromOf } from '../../core/api/ordinal/restore-marks.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { BlockedError } from './blocked-error.ts';

/** Throws a BlockedError while a restore in place replaces the data of all these pods. */
export function waitForRestore(pods: Iterable<Pod>): void {
  if (!isStoppedByRestore([...pods])) return;
  const message = 'A restore is replacing the data. If its command was killed, run it again';
  throw new BlockedError({ reason: 'Restoring', message });
}

/**
 * Advice for PVCs that a restore has written without restoring the other members. Returns an empty
 * string if none of the PVCs was restored.
 */
export function partialRestoreAdvice(
  owner: KubernetesObject,
  claims: readonly (PersistentVolumeClaim | undefined)[],
): string {
  const backup = claims.map((claim) => claim && restoredFromOf(claim)).find(Boolean);
  if (!backup) return '';
  const subject = [`${owner.kind.toLowerCase()}/${nameOf(owner)}`, '-n', namespaceOf(owner)];
  const restore = quotedCommand('ordinal', 'restore', `SOURCE/${backup}`, ...subject, '--in-place');
  return `To return all members to the backup that it came from, run ${restore}. `;
}
