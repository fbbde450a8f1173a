// Removes duplicate owner references from an object, and warns the client (API-314).
import { canonicalJson } from '../../../core/api/meta/canonical-json.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';

export type AdmissionPhase = 'before mutation' | 'after mutation';

/** Drops duplicate references, and returns the warnings. */
export function dropDuplicateOwners(
  { metadata }: KubernetesObject,
  moment: AdmissionPhase,
): string[] {
  const owners = metadata.ownerReferences ?? [];
  if (owners.length < 2) return [];
  const seen = new Set<string>();
  const kept: typeof owners = [];
  const repeated: string[] = [];
  for (const owner of owners) {
    const text = canonicalJson(owner as unknown as Json);
    if (seen.has(text)) repeated.push(owner.uid);
    else kept.push(owner);
    seen.add(text);
  }
  if (repeated.length === 0) return [];
  metadata.ownerReferences = kept;
  const when = moment === 'after mutation' ? ' after mutating admission happens' : '';
  return [
    `.metadata.ownerReferences contains duplicate entries${when}; API server dedups owner ` +
      'references in 1.20+, and may reject such requests as early as 1.24; please fix your ' +
      `requests; duplicate UID(s) observed: ${repeated.join(', ')}`,
  ];
}
