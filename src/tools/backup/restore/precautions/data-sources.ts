// A restored PVC has no data source, and Kubernetes lets nobody add one later, so a manifest that
// has one no longer applies. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';

export function droppedDataSources(wanted: readonly ObjectToRestore[]) {
  const objects = wanted.map(({ object }) => object);
  // A set creates its PVCs once, and never applies them again.
  const sets = objects.filter(isSet);
  return objects.filter(isClaim).flatMap((claim) => {
    const fields = droppedFieldsOf(claim);
    if (fields.length === 0 || sets.some((set) => isMemberClaim(claim, set))) return [];
    const text = `PVC ${keyOf(claim)} is restored without ${fields.join(' and ')}, so its manifest no longer applies ("spec is immutable"); remove that from the manifest, and do not delete the PVC`;
    return { object: claim, text };
  });
}

/** The backup does not have the fields, but it still records who has set them. */
function droppedFieldsOf({ metadata, spec }: PersistentVolumeClaim): string[] {
  const applied = metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'] ?? '';
  const owned = JSON.stringify(metadata.managedFields ?? []);
  return (['dataSourceRef', 'dataSource'] as const)
    .filter((field) => !spec?.[field])
    .filter((field) => applied.includes(`"${field}":{`) || owned.includes(`"f:${field}"`))
    .map((field) => `spec.${field}`);
}
