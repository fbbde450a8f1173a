// The API server's rules for ReplicaSets.
import { nonNegative, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { dropDisabledTemplateFields } from '../core/pod/disabled-fields.ts';
import { hostnameWarnings, podTemplateWarnings } from '../core/pod/pod-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type { ReplicaSet, ReplicaSetSpec, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath } from '../meta/field-errors.ts';
import { replicaSetDefaults } from './deployment-defaults.ts';
import {
  immutableSelector,
  validateCounts,
  validateSelectorAndTemplate,
} from './workload-validation.ts';

const SPEC = fieldPath('spec');

export const replicaSetRules = defineKind<ReplicaSet>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  specChanged: specDiffers,
  initialStatus: () => ({ replicas: 0 }),
  applyDefaults: replicaSetDefaults,
  prepareForCreate({ spec }, context) {
    dropDisabledTemplateFields(spec?.template, undefined, context);
  },
  prepareForUpdate({ spec }, old, context) {
    dropDisabledTemplateFields(spec?.template, old.spec?.template, context);
  },
  validate(replicaSet) {
    const causes: StatusCause[] = [];
    addAll(
      causes,
      validateMetadata(replicaSet.metadata, { namespaced: true, nameRule: subdomainName }),
    );
    if (replicaSet.spec) addAll(causes, validateSpec(replicaSet.spec));
    return causes;
  },
  validateUpdate(replicaSet, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(replicaSet.metadata, old.metadata));
    if (replicaSet.spec) addAll(causes, validateSpec(replicaSet.spec));
    addAll(causes, immutableSelector(replicaSet.spec?.selector, old.spec?.selector));
    return causes;
  },
  validateStatusUpdate(replicaSet, old) {
    return [
      ...validateMetadataUpdate(replicaSet.metadata, old.metadata),
      ...validateStatus(replicaSet.status ?? {}),
    ];
  },
  warnings(replicaSet, old) {
    const template = replicaSet.spec?.template ?? {};
    const path = fieldPath('spec', 'template');
    if (old === undefined) {
      return [...hostnameWarnings(replicaSet.metadata), ...podTemplateWarnings(template, path)];
    }
    const changed = replicaSet.metadata.generation !== old.metadata.generation;
    return changed ? podTemplateWarnings(template, path) : [];
  },
});

function validateSpec(spec: ReplicaSetSpec): Causes {
  return [
    ...nonNegative(spec.replicas, SPEC.child('replicas')),
    ...nonNegative(spec.minReadySeconds, SPEC.child('minReadySeconds')),
    ...validateSelectorAndTemplate(spec),
  ];
}

function validateStatus(status: object): Causes {
  const bound = 'cannot be greater than status.replicas';
  return validateCounts(
    status,
    [
      'replicas',
      'fullyLabeledReplicas',
      'readyReplicas',
      'availableReplicas',
      'observedGeneration',
      'terminatingReplicas',
    ],
    [
      ['fullyLabeledReplicas', 'replicas', bound],
      ['readyReplicas', 'replicas', bound],
      ['availableReplicas', 'replicas', bound],
      ['availableReplicas', 'readyReplicas', 'cannot be greater than readyReplicas'],
    ],
  );
}
