// The validation of OrdinalSets that the CRD cannot express, such as that of pod templates.
import { validateStatefulSetSpec } from '../apps/statefulset-validation.ts';
import { intOrPercent } from '../core/field-rules.ts';
import { templateDefaults } from '../core/pod/pod-defaults.ts';
import type { StatefulSetSpec } from '../generated/types.ts';
import { DecodeError, decodeFault } from '../meta/decode-context.ts';
import { decodeObject } from '../meta/decode.ts';
import { type FieldPath, fieldPath } from '../meta/field-errors.ts';
import type { Json } from '../meta/object.ts';
import type { AnySet, AnySetOverride, AnySetSpec, OrdinalRange } from './any-set.ts';
import { clusterFaults } from './cluster-validation.ts';
import { parseRange } from './ordinal-ranges.ts';
import { decodeErrorOf } from './ordinalset-defaults.ts';
import { memberClaims, memberTemplate } from './overrides.ts';
import { limitFaults } from './set-limits.ts';

/**
 * Returns a message for each validation error of a set whose defaults are applied. A StatefulSet is
 * checked only against our size limits, because the API server has validated the rest.
 */
export function validationErrorsOf(set: AnySet): string[] {
  const { spec } = set;
  const exceeded = limitFaults(set);
  if (exceeded.length > 0 || set.kind === 'StatefulSet') return exceeded;
  const fault = decodeErrorOf(set);
  if (fault !== undefined) return [fault];
  if (!spec) return ['spec: Required value'];
  const faults = statefulSetFaults(spec);
  const { removed, offline } = spec.ordinals ?? {};
  const ordinals = fieldPath('spec', 'ordinals');
  return [
    ...faults,
    ...quorumFaults(spec),
    ...clusterFaults(set),
    ...rangeFaults(ordinals.child('removed'), removed),
    ...rangeFaults(ordinals.child('offline'), offline),
    ...(faults.length > 0 ? [] : overrideFaults(set, spec)),
  ];
}

/** Each sync validates its set, whose spec is frozen and seldom changes. */
const validated = new WeakMap<AnySetSpec, readonly string[]>();

function statefulSetFaults(spec: AnySetSpec): readonly string[] {
  const known = validated.get(spec);
  if (known) return known;
  const causes = validateStatefulSetSpec(spec as StatefulSetSpec, { allowRecreate: true });
  const faults = causes.map(({ field, message }) => `${field}: ${message}`);
  if (Object.isFrozen(spec)) validated.set(spec, faults);
  return faults;
}

function quorumFaults({ minAvailable, updateStrategy }: AnySetSpec): string[] {
  if (minAvailable === undefined) return [];
  const path = fieldPath('spec', 'minAvailable');
  const causes = minAvailable === 'Majority' ? [] : intOrPercent(minAvailable, path);
  const wrong = causes.map(({ message }) => `${path.toString()}: ${message}, or Majority`);
  return updateStrategy?.type === 'Recreate'
    ? [...wrong, `${path.toString()}: Forbidden: the strategy Recreate takes all members down`]
    : wrong;
}

/**
 * Checks that the templates are still valid after each override. In particular, the pod template
 * must still match the selector.
 */
function overrideFaults(set: AnySet, spec: AnySetSpec): string[] {
  return [...(spec.overrides ?? []).entries()].flatMap(([at, override]) => {
    const path = fieldPath('spec', 'overrides').index(at);
    const faults = memberFaults(set, spec, override).map((fault) => `${path.toString()}: ${fault}`);
    return [...rangeFaults(path.child('ordinals'), override.ordinals), ...faults];
  });
}

/** Decodes, defaults and validates a member's templates, as the main ones are. */
function memberFaults(set: AnySet, spec: AnySetSpec, override: AnySetOverride): string[] {
  const alone = { ...set, spec: { ...spec, overrides: [{ ...override, ordinals: [0] }] } };
  let merged: object | undefined;
  try {
    const template = memberTemplate(alone, 0, spec.template);
    merged = { spec: { template, volumeClaimTemplates: memberClaims(alone, 0) } };
    const { object } = decodeObject(merged as Json, { type: 'StatefulSet' });
    const decoded = structuredClone(object['spec']) as unknown as StatefulSetSpec;
    // Apply the defaults to any container or port that the override adds, as pod creation would.
    templateDefaults(decoded.template);
    const { volumeClaimTemplates } = decoded;
    const member = { ...spec, template: decoded.template, volumeClaimTemplates } as StatefulSetSpec;
    const causes = validateStatefulSetSpec(member, { allowRecreate: true });
    return causes.map(({ field, message }) => `${field}: ${message}`);
  } catch (error) {
    return [error instanceof DecodeError ? decodeFault(error, merged) : (error as Error).message];
  }
}

function rangeFaults(path: FieldPath, list: readonly OrdinalRange[] = []): string[] {
  return [...list.entries()]
    .filter(([, value]) => !parseRange(value))
    .map(([at, value]) => {
      const wrong = `Invalid value: ${JSON.stringify(value)}`;
      return `${path.index(at).toString()}: ${wrong}: must be an ordinal or a range such as "3-5"`;
    });
}
