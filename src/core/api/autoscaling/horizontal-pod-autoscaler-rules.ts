// The API server's rules for horizontal pod autoscalers. Metrics are in metric-validation.ts.
import { nonNegative, NOT_NEGATIVE, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type {
  CrossVersionObjectReference,
  HPAScalingPolicy,
  HPAScalingRules,
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerSpec,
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
import { parseQuantity, quantitySign } from '../meta/quantity.ts';
import {
  validateMetric,
  validateTarget,
  versionFault,
  type ReferenceRules,
} from './metric-validation.ts';

type Spec = Partial<HorizontalPodAutoscalerSpec>;

const SPEC = fieldPath('spec');
const EMPTY: Spec = {};
const WINDOW_MAX_SECONDS = 3600;
const PERIOD_MAX_SECONDS = 1800;
const CPU_PERCENT = 80;

export const horizontalPodAutoscalerRules = defineKind<HorizontalPodAutoscaler>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  initialStatus: () => ({ desiredReplicas: 0, currentMetrics: null }),
  applyDefaults({ spec }) {
    if (spec) fillSpec(spec);
  },
  validate({ metadata, spec }) {
    return [
      ...validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSpec(spec ?? EMPTY, undefined),
    ];
  },
  validateUpdate({ metadata, spec }, old) {
    return [
      ...validateMetadataUpdate(metadata, old.metadata),
      ...validateSpec(spec ?? EMPTY, old.spec ?? EMPTY),
    ];
  },
  validateStatusUpdate({ metadata, status }, old) {
    return [
      ...validateMetadataUpdate(metadata, old.metadata),
      ...nonNegative(status?.currentReplicas, fieldPath('status', 'currentReplicas')),
      ...nonNegative(status?.desiredReplicas, fieldPath('status', 'desiredReplicas')),
    ];
  },
});

function fillSpec(spec: HorizontalPodAutoscalerSpec): void {
  spec.minReplicas ??= 1;
  if ((spec.metrics ?? []).length === 0) {
    const target = { type: 'Utilization', averageUtilization: CPU_PERCENT };
    spec.metrics = [{ type: 'Resource', resource: { name: 'cpu', target } }];
  }
  const { behavior } = spec;
  if (!behavior) return;
  const percent = { type: 'Percent', value: 100, periodSeconds: 15 };
  behavior.scaleUp = {
    stabilizationWindowSeconds: 0,
    selectPolicy: 'Max',
    policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }, percent],
    ...behavior.scaleUp,
  };
  behavior.scaleDown = { selectPolicy: 'Max', policies: [percent], ...behavior.scaleDown };
}

interface Replicas {
  readonly minReplicas?: number | undefined;
  readonly maxReplicas?: number;
}

export function validateReplicas(
  { minReplicas, maxReplicas = 0 }: Replicas,
  old: Replicas | undefined,
): Causes {
  // Scaling to zero needs a feature gate that is off, so 0 is allowed only if the stored object
  // already has it.
  const least = old?.minReplicas === 0 ? 0 : 1;
  const causes: StatusCause[] = [];
  if (minReplicas !== undefined && minReplicas < least) {
    const message = `must be greater than or equal to ${least}`;
    causes.push(invalidValue(SPEC.child('minReplicas'), minReplicas, message));
  }
  const maxPath = SPEC.child('maxReplicas');
  if (maxReplicas === 0) causes.push(required(maxPath, 'must be set and greater than 0'));
  else if (maxReplicas < 0) {
    causes.push(invalidValue(maxPath, maxReplicas, 'must be greater than or equal to 1'));
  }
  if (minReplicas !== undefined && maxReplicas < minReplicas) {
    causes.push(
      invalidValue(maxPath, maxReplicas, 'must be greater than or equal to `minReplicas`'),
    );
  }
  return causes;
}

type Scaled = Partial<CrossVersionObjectReference> | undefined;

/** Decides how strictly the apiVersion of `scaleTargetRef` is validated. */
export function scaleTargetRefStrictness(
  target: Scaled,
  old: Scaled,
  exists: boolean,
): ReferenceRules {
  const same =
    (target?.apiVersion ?? '') === (old?.apiVersion ?? '') &&
    (target?.kind ?? '') === (old?.kind ?? '');
  if (exists && same) return { anyVersion: true };
  return { emptyGroup: target?.kind === 'ReplicationController' };
}

function metricRules(old: Spec | undefined): ReferenceRules {
  const wrong = (old?.metrics ?? []).some(({ type, object }) => {
    const version = object?.describedObject?.apiVersion ?? '';
    return type === 'Object' && object && versionFault(version, { emptyGroup: true }) !== undefined;
  });
  return { emptyGroup: true, anyVersion: wrong };
}

function validateSpec(spec: Spec, old: Spec | undefined): Causes {
  const { minReplicas, metrics = [], behavior, scaleTargetRef: target } = spec;
  const causes: StatusCause[] = [];
  addAll(causes, validateReplicas(spec, old));
  const rules = scaleTargetRefStrictness(target, old?.scaleTargetRef, old !== undefined);
  addAll(causes, validateTarget(target, SPEC.child('scaleTargetRef'), rules));
  const metricsPath = SPEC.child('metrics');
  for (const [index, metric] of metrics.entries()) {
    addAll(causes, validateMetric(metric, metricsPath.index(index), metricRules(old)));
  }
  const fromZero = metrics.some(({ type }) => type === 'Object' || type === 'External');
  if (minReplicas === 0 && !fromZero) {
    const message =
      'must specify at least one Object or External metric to support scaling to zero replicas';
    causes.push(forbidden(metricsPath, message));
  }
  const rulesPath = SPEC.child('behavior');
  if (behavior?.scaleUp)
    addAll(causes, validateRules(behavior.scaleUp, rulesPath.child('scaleUp')));
  if (behavior?.scaleDown)
    addAll(causes, validateRules(behavior.scaleDown, rulesPath.child('scaleDown')));
  return causes;
}

function validateRules(rules: HPAScalingRules, path: FieldPath): Causes {
  const { stabilizationWindowSeconds: window, selectPolicy, policies = [] } = rules;
  const windowPath = path.child('stabilizationWindowSeconds');
  const causes: StatusCause[] = [];
  if (window !== undefined && window < 0) {
    causes.push(invalidValue(windowPath, window, 'must be greater than or equal to zero'));
  }
  if (window !== undefined && window > WINDOW_MAX_SECONDS) {
    causes.push(
      invalidValue(windowPath, window, `must be less than or equal to ${WINDOW_MAX_SECONDS}`),
    );
  }
  const choices = ['Disabled', 'Max', 'Min'];
  if (selectPolicy !== undefined && !choices.includes(selectPolicy)) {
    causes.push(notSupported(path.child('selectPolicy'), selectPolicy, choices));
  }
  const policiesPath = path.child('policies');
  if (policies.length === 0)
    causes.push(required(policiesPath, 'must specify at least one Policy'));
  for (const [index, policy] of policies.entries()) {
    addAll(causes, validatePolicy(policy, policiesPath.index(index)));
  }
  if (rules.tolerance === undefined || quantitySign(parseQuantity(rules.tolerance)) >= 0)
    return causes;
  causes.push(invalidValue(path.child('tolerance'), rules.tolerance, NOT_NEGATIVE));
  return causes;
}

function validatePolicy(policy: HPAScalingPolicy, path: FieldPath): Causes {
  const types = ['Percent', 'Pods'];
  const causes: StatusCause[] = [];
  if (!types.includes(policy.type))
    causes.push(notSupported(path.child('type'), policy.type, types));
  for (const field of ['value', 'periodSeconds'] as const) {
    const value = policy[field] ?? 0;
    if (value <= 0)
      causes.push(invalidValue(path.child(field), value, 'must be greater than zero'));
  }
  if (policy.periodSeconds > PERIOD_MAX_SECONDS) {
    const message = `must be less than or equal to ${PERIOD_MAX_SECONDS}`;
    causes.push(invalidValue(path.child('periodSeconds'), policy.periodSeconds, message));
  }
  return causes;
}
