// The manifest that expands PVCs, for a user who cannot patch them.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { lastApplied } from '../../../core/api/meta/patch/last-applied.ts';

export function resizedClaims(claims: readonly PersistentVolumeClaim[], storage: string): object {
  const items = claims.map((claim) => {
    // An apply removes the fields that the previous one had and that it lacks.
    const { metadata, spec }: Partial<PersistentVolumeClaim> = lastApplied(claim);
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { ...metadata, name: nameOf(claim), namespace: namespaceOf(claim) },
      spec: { ...spec, resources: { ...spec?.resources, requests: { storage } } },
    };
  });
  return (items.length === 1 && items[0]) || { apiVersion: 'v1', kind: 'List', items };
}
