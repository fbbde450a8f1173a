// The API server's rules for resource claims and their templates.
import { immutable, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
  validateTemplateMetadata,
} from '../core/object-meta-validation.ts';
import type {
  DeviceToleration,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceClaimTemplate,
} from '../generated/types.ts';
import { fieldPath } from '../meta/field-errors.ts';
import { simpleKind } from '../simple-kind.ts';
import { dropFreedDevices, validateClaimStatus } from './claim-status-validation.ts';
import { validateClaimSpec } from './device-claim-validation.ts';

const SPEC = fieldPath('spec');
const NAMESPACED = { namespaced: true, nameRule: subdomainName };

export const resourceClaimRules = simpleKind<ResourceClaim>({
  namespaced: true,
  hasStatus: true,
  statusKeepsMetadata: true,
  applyDefaults({ spec, status }) {
    fillRequests(spec);
    for (const { tolerations } of status?.allocation?.devices?.results ?? []) {
      fillTolerations(tolerations);
    }
  },
  prepareForStatusUpdate: dropFreedDevices,
  check: ({ spec }) => validateClaimSpec(spec, SPEC),
  validateUpdate({ metadata, spec }, old) {
    return [
      ...validateMetadata(metadata, NAMESPACED),
      ...validateMetadataUpdate(metadata, old.metadata),
      ...immutable(spec, old.spec, SPEC),
    ];
  },
  validateStatusUpdate: validateClaimStatus,
});

export const claimTemplateRules = simpleKind<ResourceClaimTemplate>({
  namespaced: true,
  applyDefaults: ({ spec }) => fillRequests(spec.spec),
  check: validateTemplate,
  validateUpdate(template, old) {
    return [
      ...validateMetadata(template.metadata, NAMESPACED),
      ...validateTemplate(template),
      ...validateMetadataUpdate(template.metadata, old.metadata),
      ...immutable(template.spec, old.spec, SPEC),
    ];
  },
});

function fillRequests({ devices }: ResourceClaimSpec): void {
  for (const { exactly, firstAvailable = [] } of devices?.requests ?? []) {
    for (const wanted of exactly ? [exactly, ...firstAvailable] : firstAvailable) {
      wanted.allocationMode ??= 'ExactCount';
      if (wanted.allocationMode === 'ExactCount') wanted.count ??= 1;
      fillTolerations(wanted.tolerations);
    }
  }
}

function fillTolerations(tolerations: readonly DeviceToleration[] | undefined): void {
  for (const toleration of tolerations ?? []) toleration.operator ??= 'Equal';
}

function validateTemplate({ spec }: ResourceClaimTemplate): Causes {
  return [
    ...validateTemplateMetadata(spec.metadata, SPEC.child('metadata')),
    ...validateClaimSpec(spec.spec, SPEC.child('spec')),
  ];
}
