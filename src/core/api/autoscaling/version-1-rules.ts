// The API server's rules for horizontal pod autoscalers of autoscaling/v1.
import { nonNegative, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type { HorizontalPodAutoscalerV1, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue } from '../meta/field-errors.ts';
import { scaleTargetRefStrictness, validateReplicas } from './horizontal-pod-autoscaler-rules.ts';
import { validateTarget } from './metric-validation.ts';

type Spec = Partial<NonNullable<HorizontalPodAutoscalerV1['spec']>>;

const SPEC = fieldPath('spec');
const EMPTY: Spec = {};
const CPU_PERCENT = 80;
const METRICS = 'autoscaling.alpha.kubernetes.io/metrics';

export const autoscalerV1Rules = defineKind<HorizontalPodAutoscalerV1>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  initialStatus: () => ({ currentReplicas: 0, desiredReplicas: 0 }),
  applyDefaults({ metadata, spec }) {
    if (!spec) return;
    spec.minReplicas ??= 1;
    const others = metadata.annotations?.[METRICS] !== undefined;
    if (!others) spec.targetCPUUtilizationPercentage ??= CPU_PERCENT;
  },
  validate(autoscaler) {
    return [
      ...validateMetadata(autoscaler.metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSpec(autoscaler.spec ?? EMPTY, undefined),
    ];
  },
  validateUpdate(autoscaler, old) {
    return [
      ...validateMetadataUpdate(autoscaler.metadata, old.metadata),
      ...validateSpec(autoscaler.spec ?? EMPTY, old.spec ?? EMPTY),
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

function validateSpec(spec: Spec, old: Spec | undefined): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateReplicas(spec, old));
  const { scaleTargetRef: target } = spec;
  const rules = scaleTargetRefStrictness(target, old?.scaleTargetRef, old !== undefined);
  addAll(causes, validateTarget(target, SPEC.child('scaleTargetRef'), rules));
  const percent = spec.targetCPUUtilizationPercentage;
  if (percent !== undefined && percent < 1) {
    // Upstream reports this error at the v2 metric to which the percentage is converted.
    const path = SPEC.child('metrics').index(0).child('resource', 'target', 'averageUtilization');
    causes.push(invalidValue(path, percent, 'must be greater than 0'));
  }
  return causes;
}
