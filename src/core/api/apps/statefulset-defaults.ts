// Defaults of StatefulSets (SS-701 … SS-705).
import { isBlank } from '../core/field-rules.ts';
import { templateDefaults } from '../core/pod/pod-defaults.ts';
import { claimDefaults } from '../core/volume/claim-defaults.ts';
import { gateEnabled } from '../feature-gates.ts';
import type { StatefulSet, StatefulSetSpec } from '../generated/types.ts';
import type { RuleContext } from '../kind-rules.ts';

/** The feature gates that change defaults. */
export type FeatureGateContext = Pick<RuleContext, 'featureGates' | 'emulatedVersion'>;

/** Fills the defaults of a set in place. */
export function statefulSetDefaults(set: StatefulSet, context: FeatureGateContext): void {
  set.spec ??= {} as StatefulSetSpec;
  const { spec } = set;
  if (isBlank(spec.podManagementPolicy)) spec.podManagementPolicy = 'OrderedReady';
  defaultUpdateStrategy(spec, context);
  spec.persistentVolumeClaimRetentionPolicy ??= {};
  const retention = spec.persistentVolumeClaimRetentionPolicy;
  if (isBlank(retention.whenDeleted)) retention.whenDeleted = 'Retain';
  if (isBlank(retention.whenScaled)) retention.whenScaled = 'Retain';
  spec.replicas ??= 1;
  spec.revisionHistoryLimit ??= 10;
  spec.template ??= {};
  templateDefaults(spec.template);
  for (const claim of spec.volumeClaimTemplates ?? []) {
    claim.apiVersion = 'v1';
    claim.kind = 'PersistentVolumeClaim';
    claim.metadata ??= {};
    claimDefaults(claim);
  }
}

/** SS-702, SS-703: an empty `rollingUpdate` is added only if the strategy has no type. */
function defaultUpdateStrategy(spec: StatefulSetSpec, context: FeatureGateContext): void {
  spec.updateStrategy ??= {};
  const strategy = spec.updateStrategy;
  if (isBlank(strategy.type)) {
    strategy.type = 'RollingUpdate';
    strategy.rollingUpdate ??= {};
  }
  if (strategy.type !== 'RollingUpdate' || strategy.rollingUpdate === undefined) return;
  strategy.rollingUpdate.partition ??= 0;
  if (gateEnabled(context, 'MaxUnavailableStatefulSet'))
    strategy.rollingUpdate.maxUnavailable ??= 1;
}
