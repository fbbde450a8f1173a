// Validation of StatefulSet updates, of spec (SS-731 … SS-735) and of status.
import { immutable, type Causes } from '../core/field-rules.ts';
import { validateMetadataUpdate } from '../core/object-meta-validation.ts';
import { gateEnabled } from '../feature-gates.ts';
import type { StatefulSet, StatefulSetSpec, StatusCause } from '../generated/types.ts';
import type { RuleContext } from '../kind-rules.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, forbidden } from '../meta/field-errors.ts';
import { decodedEqual } from '../meta/json-equal.ts';
import { validateStatefulSetSpec } from './statefulset-validation.ts';
import { validateCollisionCount, validateCounts } from './workload-validation.ts';

/** SS-731: the spec fields that may change, in the order in which the error message lists them. */
const MUTABLE_FIELDS = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
] as const;
/** SS-735: the immutable spec fields. Since 1.37, a change to each of them gets its own error. */
const IMMUTABLE_FIELDS = [
  'selector',
  'volumeClaimTemplates',
  'serviceName',
  'podManagementPolicy',
] as const;
const FORBIDDEN =
  "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', " +
  "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and " +
  "'minReadySeconds' are forbidden";

export function validateStatefulSetUpdate(
  set: StatefulSet,
  old: StatefulSet,
  context: RuleContext,
): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadataUpdate(set.metadata, old.metadata));
  const { spec } = set;
  const oldSpec = old.spec;
  if (spec === undefined || oldSpec === undefined) return causes;
  // SS-734: a set that already uses the Recreate strategy may keep it when the feature gate is
  // turned off.
  const allowRecreate =
    gateEnabled(context, 'StatefulSetRecreateStrategy') ||
    oldSpec.updateStrategy?.type === 'Recreate';
  const options = { update: true, allowRecreate };
  const oldIsInvalid = [...validateStatefulSetSpec(oldSpec, options)].length > 0;
  addAll(causes, validateStatefulSetSpec(spec, { ...options, skipTemplate: oldIsInvalid }));
  if (context.emulatedVersion !== '1.36') {
    for (const field of IMMUTABLE_FIELDS)
      addAll(causes, immutable(spec[field], oldSpec[field], fieldPath('spec', field)));
  } else if (!decodedEqual(immutablePart(spec), immutablePart(oldSpec))) {
    causes.push(forbidden(fieldPath('spec'), FORBIDDEN));
  }
  return causes;
}

function immutablePart(spec: StatefulSetSpec): Partial<StatefulSetSpec> {
  const rest: Partial<StatefulSetSpec> = { ...spec };
  for (const field of MUTABLE_FIELDS) delete rest[field];
  return rest;
}

const REPLICAS = 'cannot be greater than status.replicas';
const READY = 'cannot be greater than status.readyReplicas';

/**
 * Validates that the status counts are not negative and are consistent with each other, and that
 * `collisionCount` does not decrease.
 */
export function validateStatefulSetStatus(set: StatefulSet, old: StatefulSet): Causes {
  return [
    ...validateCounts(
      set.status ?? {},
      [
        'replicas',
        'readyReplicas',
        'currentReplicas',
        'updatedReplicas',
        'availableReplicas',
        'observedGeneration',
        'collisionCount',
      ],
      [
        ['readyReplicas', 'replicas', REPLICAS],
        ['currentReplicas', 'replicas', REPLICAS],
        ['updatedReplicas', 'replicas', REPLICAS],
        ['availableReplicas', 'replicas', REPLICAS],
        ['availableReplicas', 'readyReplicas', READY],
      ],
    ),
    ...validateMetadataUpdate(set.metadata, old.metadata),
    ...validateCollisionCount(set.status, old.status),
  ];
}
