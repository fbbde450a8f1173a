// What a database does whose data has the addresses of the original's members. Pure.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { stepsFor } from '../../../databases/databases.ts';
import { joinRiskOf, type CopiedSet } from './copy-risks.ts';

/** A warning for such a copy. */
export function unreadableCopyOf(copied: CopiedSet): string[] {
  const { original, copy } = copied;
  const risk = joinRiskOf(copied);
  const keepsNames =
    nameOf(original.set) === nameOf(copy.set) &&
    namespaceOf(original.set) === namespaceOf(copy.set);
  if (!risk || !original.addresses || keepsNames) return [];
  const facts = {
    set: original.set,
    database: original.addresses.database,
    isCertain: risk.isCertain,
  };
  return stepsFor('withForeignPeers').flatMap((warningOf) => warningOf(facts) ?? []);
}
