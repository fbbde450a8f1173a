// Reads whether the members of stopped sets still have their PVCs.
import { namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../api/meta/status-error.ts';
import { isStopped } from '../api/ordinal/any-set.ts';
import { missingClaimWarnings } from '../api/ordinal/stopped-claims.ts';
import { persistentVolumeClaims } from '../api/resources.ts';
import type { Client } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';

/** Looks at the stopped OrdinalSets among the objects. Empty if the user may not list PVCs. */
export async function readMissingClaimWarnings(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<string[]> {
  const warnings: string[] = [];
  for (const set of objects.filter((object) => object.kind === 'OrdinalSet' && isStopped(object))) {
    const listing = listAll(client.resource(persistentVolumeClaims), {
      namespace: namespaceOf(set),
    });
    const claims = await listing.catch(ignoring(isNotFoundOrForbidden));
    warnings.push(...missingClaimWarnings(set, claims?.items));
  }
  return warnings;
}
