// The validation of OrdinalSets that the CRD cannot express, such as that of pod templates.
import { validateStatefulSetSpec } from '../apps/statefulset-validation.ts';
import { intOrPercent } from '../core/field-rules.ts';
import { templateDefaults } from '../core/pod/pod-defaults.ts';
import type { StatefulSetSpec } from '../generated/types.ts';
import { type FieldPath, fieldPath } from '../meta/field-errors.ts';
import type { AnySet, AnySetSpec, OrdinalRange } from './any-set.ts';
import { clusterFaults } from './cluster-validation.ts';
import { faultOfForm } from './ordinalset-defaults.ts';
import { mergeTemplate } from './overrides.ts';
import { parseRange } from './ordinal-ranges.ts';
import { limitFaults } from './set-limits.ts';

/**
 * Returns a message for each validation error of a set whose defaults are applied. A StatefulSet is
 * checked only against our size limits, because the API server has validated the rest.
 */
export function faultsOf(set: AnySet): string[] {
  const { spec } = set;
  const exceeded = limitFaults(set);
  if (exceeded.length > 0 || set.kind === 'StatefulSet') return exceeded;
  const fault = faultOfForm(set);
  if (fault !== undefined) return [fault];
  if (!spec) return ['spec: Required value'];
  const causes = validateStatefulSetSpec(spec as StatefulSetSpec, { allowRecreate: true });
  const faults = causes.map(({ field, message }) => `${field}: ${message}`);
  const { removed, offline } = spec.ordinals ?? {};
  const ordinals = fieldPath('spec', 'ordinals');
  return [
    ...faults,
    ...quorumFaults(spec),
    ...clusterFaults(set),
    ...rangeFaults(ordinals.child('removed'), removed),
    ...rangeFaults(ordinals.child('offline'), offline),
    ...(faults.length > 0 ? [] : overrideFaults(spec)),
  ];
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
 * Checks that the pod template is still valid after each override. In particular, it must still
 * match the selector.
 */
function overrideFaults(spec: AnySetSpec): string[] {
  return [...(spec.overrides ?? []).entries()].flatMap(([at, { ordinals, template = {} }]) => {
    const path = fieldPath('spec', 'overrides').index(at);
    const wrong = rangeFaults(path.child('ordinals'), ordinals);
    try {
      const member = { ...spec, template: structuredClone(mergeTemplate(spec.template, template)) };
      // Apply the defaults to any container or port that the override adds, as pod creation would.
      templateDefaults(member.template);
      const causes = validateStatefulSetSpec(member as StatefulSetSpec, { allowRecreate: true });
      return [
        ...wrong,
        ...causes.map(({ field, message }) => `${path.toString()}: ${field}: ${message}`),
      ];
    } catch (error) {
      return [...wrong, `${path.child('template').toString()}: ${(error as Error).message}`];
    }
  });
}

function rangeFaults(path: FieldPath, list: readonly OrdinalRange[] = []): string[] {
  return [...list.entries()]
    .filter(([, value]) => !parseRange(value))
    .map(([at, value]) => {
      const wrong = `Invalid value: ${JSON.stringify(value)}`;
      return `${path.index(at).toString()}: ${wrong}: must be an ordinal or a range such as "3-5"`;
    });
}
