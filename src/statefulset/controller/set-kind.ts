// The kinds of sets that the controller works on: StatefulSets, and our OrdinalSets.
import type { FeatureGateContext } from '../../core/api/apps/statefulset-defaults.ts';
import { type AnySet, ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { withDefaults } from '../../core/api/ordinal/ordinalset-defaults.ts';
import { validationErrorsOf } from '../../core/api/ordinal/ordinalset-validation.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { statefulSets } from '../../core/api/resources.ts';
import type { RunInPod } from '../../core/workload/run-hook.ts';
import type { MeasureVolumes } from './volumes/volume-watcher.ts';

export interface SetKind {
  readonly resource: ResourceDefinition<AnySet>;
  /** The set as the controller should see it. */
  readonly read: (stored: AnySet) => AnySet;
  /** The set's validation errors, one sentence each. */
  readonly faultsOf: (set: AnySet) => readonly string[];
  /** True: a set can have a disruption budget of its own. */
  readonly hasBudgets?: boolean;
  /** Runs hooks. Without it, hooks are unavailable. */
  readonly runInPod?: RunInPod;
  /**
   * Measures a pod's volume usage. If absent, usage is measured by running a command inside the
   * members.
   */
  readonly measureVolumes?: MeasureVolumes;
}

export const STATEFUL_SETS: SetKind = {
  resource: statefulSets,
  read: (stored) => stored,
  faultsOf: validationErrorsOf,
};

export function ordinalSetKind(
  gates: FeatureGateContext,
  runInPod?: RunInPod,
  measureVolumes?: MeasureVolumes,
): SetKind {
  const kind = {
    resource: ordinalSets,
    read: withDefaults(gates),
    faultsOf: validationErrorsOf,
    hasBudgets: true,
  };
  return {
    ...kind,
    ...(runInPod ? { runInPod } : {}),
    ...(measureVolumes ? { measureVolumes } : {}),
  };
}
