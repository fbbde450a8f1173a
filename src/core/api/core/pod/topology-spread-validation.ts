// Topology spread constraints of pods.
import type { TopologySpreadConstraint, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { isBlank, oneOf, positive, type Causes } from '../field-rules.ts';
import { validateLabelKeys } from './affinity-validation.ts';

const ACTIONS = ['DoNotSchedule', 'ScheduleAnyway'];
const INCLUSIONS = ['Honor', 'Ignore'];

export function validateTopologySpread(
  constraints: readonly TopologySpreadConstraint[],
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  const last = new Map(constraints.map((constraint, i) => [pairOf(constraint), i]));
  for (const [i, constraint] of constraints.entries()) {
    const itemPath = path.index(i);
    const given: Partial<TopologySpreadConstraint> = constraint;
    const { topologyKey = '', whenUnsatisfiable = '' } = given;
    addAll(causes, positive(constraint.maxSkew, itemPath.child('maxSkew')));
    if (isBlank(topologyKey))
      causes.push(required(itemPath.child('topologyKey'), 'can not be empty'));
    if (!ACTIONS.includes(whenUnsatisfiable)) {
      causes.push(notSupported(itemPath.child('whenUnsatisfiable'), whenUnsatisfiable, ACTIONS));
    }
    if ((last.get(pairOf(constraint)) ?? i) > i) {
      const pairPath = itemPath.child('{topologyKey, whenUnsatisfiable}');
      causes.push(duplicate(pairPath, `{${topologyKey}, ${whenUnsatisfiable}}`));
    }
    addAll(causes, validateMinDomains(constraint, itemPath.child('minDomains')));
    for (const field of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      addAll(causes, oneOf(constraint[field], itemPath.child(field), INCLUSIONS));
    }
    addAll(causes, validateLabelKeys(constraint, itemPath));
    addAll(
      causes,
      validateLabelSelector(constraint.labelSelector, itemPath.child('labelSelector')),
    );
  }
  return causes;
}

/** The key that must be unique among a pod's constraints. */
function pairOf({ topologyKey, whenUnsatisfiable }: TopologySpreadConstraint): string {
  return JSON.stringify([topologyKey, whenUnsatisfiable]);
}

function validateMinDomains(constraint: TopologySpreadConstraint, path: FieldPath): Causes {
  const { minDomains, whenUnsatisfiable } = constraint;
  if (minDomains === undefined) return [];
  const causes: StatusCause[] = [];
  addAll(causes, positive(minDomains, path));
  if (whenUnsatisfiable === 'DoNotSchedule') return causes;
  const message = 'can only use minDomains if whenUnsatisfiable=DoNotSchedule, not';
  causes.push(invalidValue(path, minDomains, `${message} ${whenUnsatisfiable}`));
  return causes;
}
