// The API server's rules for pod disruption budgets.
import { validateConditions } from '../core/condition-validation.ts';
import {
  atMostHundredPercent,
  intOrPercent,
  nonNegative,
  oneOf,
  type Causes,
} from '../core/field-rules.ts';
import { subdomainName } from '../core/object-meta-validation.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type {
  PodDisruptionBudget,
  PodDisruptionBudgetSpec,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue } from '../meta/field-errors.ts';
import { validateLabelSelector } from '../meta/labels.ts';

const SPEC = fieldPath('spec');
const STATUS = fieldPath('status');
const POLICIES = ['AlwaysAllow', 'IfHealthyBudget'];

export const disruptionBudgetRules = defineKind<PodDisruptionBudget>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  unconditionalUpdate: false,
  specChanged: specDiffers,
  initialStatus: () => ({
    currentHealthy: 0,
    desiredHealthy: 0,
    disruptionsAllowed: 0,
    expectedPods: 0,
  }),
  validate: ({ spec }) => validateSpec(spec ?? {}),
  validateUpdate: ({ spec }) => validateSpec(spec ?? {}),
  validateStatusUpdate: validateStatus,
});

function validateSpec(spec: PodDisruptionBudgetSpec): Causes {
  const { minAvailable, maxUnavailable, selector, unhealthyPodEvictionPolicy } = spec;
  const causes: StatusCause[] = [];
  if (minAvailable !== undefined && maxUnavailable !== undefined) {
    // Error messages print the spec in upstream's internal Go form.
    const shown = {
      MinAvailable: minAvailable,
      Selector: selector ?? null,
      MaxUnavailable: maxUnavailable,
      UnhealthyPodEvictionPolicy: unhealthyPodEvictionPolicy ?? null,
    };
    causes.push(invalidValue(SPEC, shown, 'minAvailable and maxUnavailable cannot be both set'));
  }
  for (const field of ['minAvailable', 'maxUnavailable'] as const) {
    const value = spec[field];
    if (value === undefined) continue;
    addAll(causes, intOrPercent(value, SPEC.child(field)));
    addAll(causes, atMostHundredPercent(value, SPEC.child(field)));
  }
  addAll(causes, validateLabelSelector(selector, SPEC.child('selector')));
  const policyPath = SPEC.child('unhealthyPodEvictionPolicy');
  addAll(causes, oneOf(unhealthyPodEvictionPolicy, policyPath, POLICIES));
  return causes;
}

function validateStatus({ status }: PodDisruptionBudget): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateConditions(status?.conditions ?? [], STATUS.child('conditions')));
  for (const field of [
    'disruptionsAllowed',
    'currentHealthy',
    'desiredHealthy',
    'expectedPods',
  ] as const) {
    addAll(causes, nonNegative(status?.[field], STATUS.child(field)));
  }
  return causes;
}
