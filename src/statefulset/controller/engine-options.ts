// The controller's options, derived from the feature gates.
import { gateEnabled } from '../../core/api/feature-gates.ts';
import type { RuleContext } from '../../core/api/kind-rules.ts';
import type { EngineOptions } from './plan/snapshot.ts';

/** Reads the gates as set, or as they are by default in the emulated version. */
export function plannerOptions(
  settings: Pick<RuleContext, 'featureGates' | 'emulatedVersion'>,
): EngineOptions {
  return {
    emulatedVersion: settings.emulatedVersion,
    maxUnavailable: gateEnabled(settings, 'MaxUnavailableStatefulSet'),
    recreate: gateEnabled(settings, 'StatefulSetRecreateStrategy'),
    waitsForOwnWrites: gateEnabled(settings, 'StaleControllerConsistencyStatefulSet'),
    comparesRebuilt: gateEnabled(settings, 'StatefulSetSemanticRevisionComparison'),
  };
}
