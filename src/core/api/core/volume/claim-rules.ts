// The API server's rules for persistent volume claims.
import { defineKind } from '../../define-kind.ts';
import type { ObjectMeta, PersistentVolumeClaim } from '../../generated/types.ts';
import { fieldPath } from '../../meta/field-errors.ts';
import { subdomainName } from '../object-meta-validation.ts';
import { claimDefaults, normalizeDataSources } from './claim-defaults.ts';
import { validateClaim, validateClaimStatus, validateClaimUpdate } from './claim-validation.ts';
import { claimSpecWarnings } from './volume-warnings.ts';

const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

export const claimRules = defineKind<PersistentVolumeClaim>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  initialStatus: () => ({ phase: 'Pending' }),
  applyDefaults: claimDefaults,
  prepareForCreate: ({ spec }) => normalizeDataSources(spec ?? {}),
  prepareForUpdate: ({ spec }, old) => normalizeDataSources(spec ?? {}, old.spec),
  validate: (claim) => validateClaim(claim),
  validateUpdate: validateClaimUpdate,
  validateStatusUpdate: validateClaimStatus,
  warnings: ({ metadata, spec }) => [
    ...oldClassWarnings(metadata),
    ...claimSpecWarnings(spec ?? {}, fieldPath('spec')),
  ],
});

/** Warns about the deprecated storage class annotation. */
function oldClassWarnings({ annotations }: ObjectMeta): string[] {
  if (annotations?.[CLASS_ANNOTATION] === undefined) return [];
  const path = fieldPath('metadata', 'annotations').key(CLASS_ANNOTATION).toString();
  return [`${path}: deprecated since v1.8; use "storageClassName" attribute instead`];
}
