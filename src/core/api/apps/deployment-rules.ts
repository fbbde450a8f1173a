// The API server's rules for Deployments.
import {
  atMostHundredPercent,
  intOrPercent,
  intOrPercentValue,
  nonNegative,
  type Causes,
} from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { dropDisabledTemplateFields } from '../core/pod/disabled-fields.ts';
import { hostnameWarnings, podTemplateWarnings } from '../core/pod/pod-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type {
  Deployment,
  DeploymentSpec,
  DeploymentStrategy,
  RollingUpdateDeployment,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { deploymentDefaults } from './deployment-defaults.ts';
import {
  immutableSelector,
  validateCollisionCount,
  validateCounts,
  validateSelectorAndTemplate,
} from './workload-validation.ts';

const SPEC = fieldPath('spec');

export const deploymentRules = defineKind<Deployment>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  // API-404: changed annotations also increment the generation, because they are copied to the
  // ReplicaSets.
  specChanged: (object, old) =>
    specDiffers(object, old) ||
    !semanticEqual(object.metadata.annotations, old.metadata.annotations),
  applyDefaults: deploymentDefaults,
  prepareForCreate({ spec }, context) {
    dropDisabledTemplateFields(spec?.template, undefined, context);
  },
  prepareForUpdate({ spec }, old, context) {
    dropDisabledTemplateFields(spec?.template, old.spec?.template, context);
  },
  prepareForStatusUpdate(object, old) {
    if (old.metadata.labels === undefined) delete object.metadata.labels;
    else object.metadata.labels = old.metadata.labels;
  },
  validate(deployment) {
    const causes: StatusCause[] = [];
    addAll(
      causes,
      validateMetadata(deployment.metadata, { namespaced: true, nameRule: subdomainName }),
    );
    if (deployment.spec) addAll(causes, validateSpec(deployment.spec));
    return causes;
  },
  validateUpdate(deployment, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(deployment.metadata, old.metadata));
    if (deployment.spec) addAll(causes, validateSpec(deployment.spec));
    addAll(causes, immutableSelector(deployment.spec?.selector, old.spec?.selector));
    return causes;
  },
  validateStatusUpdate(deployment, old) {
    return [
      ...validateMetadataUpdate(deployment.metadata, old.metadata),
      ...validateStatus(deployment.status ?? {}),
      ...validateCollisionCount(deployment.status, old.status),
    ];
  },
  warnings(deployment, old) {
    const template = deployment.spec?.template ?? {};
    const path = fieldPath('spec', 'template');
    if (old === undefined) {
      return [...hostnameWarnings(deployment.metadata), ...podTemplateWarnings(template, path)];
    }
    const changed = deployment.metadata.generation !== old.metadata.generation;
    return changed ? podTemplateWarnings(template, path) : [];
  },
});

function validateSpec(spec: DeploymentSpec): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, nonNegative(spec.replicas, SPEC.child('replicas')));
  addAll(causes, validateSelectorAndTemplate(spec));
  addAll(causes, validateStrategy(spec.strategy ?? {}, SPEC.child('strategy')));
  addAll(causes, nonNegative(spec.minReadySeconds, SPEC.child('minReadySeconds')));
  addAll(causes, nonNegative(spec.revisionHistoryLimit, SPEC.child('revisionHistoryLimit')));
  const deadline = spec.progressDeadlineSeconds;
  if (deadline === undefined) return causes;
  const path = SPEC.child('progressDeadlineSeconds');
  addAll(causes, nonNegative(deadline, path));
  if (deadline <= (spec.minReadySeconds ?? 0)) {
    causes.push(invalidValue(path, deadline, 'must be greater than minReadySeconds'));
  }
  return causes;
}

function validateStrategy(strategy: DeploymentStrategy, path: FieldPath): Causes {
  const { type = '', rollingUpdate } = strategy;
  const blockPath = path.child('rollingUpdate');
  const causes: StatusCause[] = [];
  if (type === 'Recreate') {
    if (rollingUpdate === undefined) return causes;
    causes.push(forbidden(blockPath, "may not be specified when strategy `type` is 'Recreate'"));
  } else if (type === 'RollingUpdate') {
    if (rollingUpdate) addAll(causes, validateRollingUpdate(rollingUpdate, blockPath));
    else causes.push(required(blockPath, 'this should be defaulted and never be nil'));
  } else {
    // Messages show upstream's internal form of the strategy.
    const block = rollingUpdate && {
      MaxUnavailable: rollingUpdate.maxUnavailable ?? 0,
      MaxSurge: rollingUpdate.maxSurge ?? 0,
    };
    const value = { Type: type, RollingUpdate: block ?? null };
    causes.push(notSupported(path, value, ['Recreate', 'RollingUpdate']));
  }
  return causes;
}

function validateRollingUpdate(block: RollingUpdateDeployment, path: FieldPath): Causes {
  const { maxUnavailable = 0, maxSurge = 0 } = block;
  const unavailablePath = path.child('maxUnavailable');
  const causes: StatusCause[] = [];
  addAll(causes, intOrPercent(maxUnavailable, unavailablePath));
  addAll(causes, intOrPercent(maxSurge, path.child('maxSurge')));
  if (intOrPercentValue(maxUnavailable) === 0 && intOrPercentValue(maxSurge) === 0) {
    causes.push(invalidValue(unavailablePath, maxUnavailable, 'may not be 0 when `maxSurge` is 0'));
  }
  addAll(causes, atMostHundredPercent(maxUnavailable, unavailablePath));
  return causes;
}

function validateStatus(status: object): Causes {
  const bound = 'cannot be greater than status.replicas';
  return validateCounts(
    status,
    [
      'observedGeneration',
      'replicas',
      'updatedReplicas',
      'readyReplicas',
      'availableReplicas',
      'unavailableReplicas',
      'terminatingReplicas',
      'collisionCount',
    ],
    [
      ['updatedReplicas', 'replicas', bound],
      ['readyReplicas', 'replicas', bound],
      ['availableReplicas', 'replicas', bound],
      ['availableReplicas', 'readyReplicas', 'cannot be greater than readyReplicas'],
    ],
  );
}
