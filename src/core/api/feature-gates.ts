// The upstream feature gates that can be set here, with their defaults for each version.
import type { EmulatedVersion } from './emulated-version.ts';
import type { RuleContext } from './kind-rules.ts';

/** The default of every gate; a version that does not have a gate does not list it. */
const DEFAULTS = {
  '1.36': {
    ContainerStopSignals: false,
    MaxUnavailableStatefulSet: false,
    StaleControllerConsistencyStatefulSet: true,
    StatefulSetSemanticRevisionComparison: true,
  },
  '1.37': {
    AtomicWriteVolumeUserFields: false,
    ContainerStopSignals: false,
    EmptyDirVolumeMode: false,
    GRPCContainerProbeTLS: false,
    H2CContainerProbe: false,
    MaxUnavailableStatefulSet: true,
    StaleControllerConsistencyStatefulSet: true,
    StatefulSetRecreateStrategy: false,
    StatefulSetSemanticRevisionComparison: true,
  },
  '1.38': {
    AtomicWriteVolumeUserFields: true,
    ContainerStopSignals: true,
    EmptyDirVolumeMode: true,
    GRPCContainerProbeTLS: true,
    H2CContainerProbe: true,
    MaxUnavailableStatefulSet: true,
    StaleControllerConsistencyStatefulSet: true,
    StatefulSetRecreateStrategy: true,
    StatefulSetSemanticRevisionComparison: true,
  },
} as const satisfies Readonly<Record<EmulatedVersion, Readonly<Record<string, boolean>>>>;

export type FeatureGate = keyof (typeof DEFAULTS)['1.38'];

/** Names of the gates that a version has, in order. */
export function gatesOf(version: EmulatedVersion): readonly string[] {
  return Object.keys(DEFAULTS[version]);
}

/**
 * True when the gate is set on, or unset and on by default in the emulated version. A gate that the
 * version does not have is off, whatever was set.
 */
export function gateEnabled(
  context: Pick<RuleContext, 'featureGates' | 'emulatedVersion'>,
  gate: FeatureGate,
): boolean {
  const defaults: Readonly<Partial<Record<FeatureGate, boolean>>> =
    DEFAULTS[context.emulatedVersion];
  const usual = defaults[gate];
  if (usual === undefined) return false;
  return context.featureGates.get(gate) ?? usual;
}
