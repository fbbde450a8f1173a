// Applies the standing rules of `lint` to the objects of a cluster.
import type { Pod } from '../../../api/generated/types.ts';
import type { KubernetesObject } from '../../../api/meta/object.ts';
import { changeOf } from '../../../lint/plan/change.ts';
import { findProblems } from '../../../lint/plan/find-problems.ts';
import { RULE_NAMES } from '../../../lint/plan/finding.ts';
import { STANDING_RULES, type AuditRule, type AuditRuleName } from '../finding.ts';
import { objectsOf, WORKLOAD_RESOURCES } from '../inventory.ts';
import { isActive } from '../volume.ts';

const SWITCHED_OFF = Object.fromEntries(
  RULE_NAMES.filter((rule) => !STANDING_RULES.some((one) => one === rule)).map((rule) => [
    rule,
    () => [],
  ]),
);

export const standingRules: AuditRule = ({ inventory, volumes }) => {
  const current = [
    ...objectsOf(inventory, ...WORKLOAD_RESOURCES, 'poddisruptionbudgets.policy', 'configmaps'),
    ...objectsOf<Pod>(inventory, 'pods').filter((pod) => isActive(pod) && isUnowned(pod)),
    // The rules know the PVCs of a set from its templates.
    ...volumes.flatMap(({ claim, set }) => (set ? [] : claim)),
  ].map(asManifest);
  const change = changeOf({ current }, () => undefined);
  return findProblems(change, [], SWITCHED_OFF).map(
    ({ rule, severity, object, message, steps }) => ({
      rule: rule as AuditRuleName,
      severity,
      object,
      message,
      steps,
    }),
  );
};

const isUnowned = ({ metadata }: Pod) => !metadata.ownerReferences?.length;

/** Decoding these fields would take most of the time. */
function asManifest(object: KubernetesObject & { status?: unknown }): KubernetesObject {
  const { status: _status, ...rest } = object;
  const { managedFields: _managedFields, ...metadata } = object.metadata;
  return { ...rest, metadata };
}
