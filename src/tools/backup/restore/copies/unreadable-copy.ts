// A member of a MongoDB replica set that does not find its own address in its data serves no reads.
// Pure.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { MONGODB } from '../../../catalog/plan/databases/mongodb.ts';
import { titleOf } from '../../objects/stored-objects.ts';
import { joinRiskOf, type CopiedSet } from './copy-risks.ts';

/** A warning for such a copy. */
export function unreadableCopyOf(copied: CopiedSet): string[] {
  const { original, copy } = copied;
  const risk = original.addresses?.database === MONGODB.name ? joinRiskOf(copied) : undefined;
  const keepsNames =
    nameOf(original.set) === nameOf(copy.set) &&
    namespaceOf(original.set) === namespaceOf(copy.set);
  if (!risk || keepsNames) return [];
  const condition = risk.isCertain ? 'because' : 'if';
  return [
    `the copy of ${titleOf(original.set)} serves no reads, ${condition} the host names in its replica set are those of the original; see "Reading a copy of MongoDB" in docs/reference/copy.md`,
  ];
}
