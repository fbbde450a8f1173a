// Conditions that a device waits for before its pod is bound to a node.
import { qualifiedName, type Causes } from '../core/field-rules.ts';
import type { DeviceRequestAllocationResult, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { duplicate, invalidValue, type FieldPath } from '../meta/field-errors.ts';
import { checkList } from './check-list.ts';

const CONDITIONS_MAX = 4;
const FIELDS = ['bindingConditions', 'bindingFailureConditions'] as const;

type Waiting = Pick<DeviceRequestAllocationResult, (typeof FIELDS)[number]>;

/** Both lists must be set together, and must have no duplicates or common entries. */
export function validateBindingConditions(device: Waiting, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  const check = (condition: string, own: FieldPath) => qualifiedName(condition, own);
  for (const field of FIELDS) {
    addAll(causes, checkList(device[field], path.child(field), { max: CONDITIONS_MAX, check }));
  }
  const { bindingConditions: ready = [], bindingFailureConditions: failed = [] } = device;
  for (const field of FIELDS) {
    const list = device[field] ?? [];
    for (const [index, condition] of list.entries()) {
      const own = path.child(field).index(index);
      if (list.indexOf(condition) < index) causes.push(duplicate(own, condition));
      if (list !== failed || !ready.includes(condition)) continue;
      const message = 'bindingFailureConditions must not overlap with bindingConditions';
      causes.push(invalidValue(own, condition, message));
    }
  }
  if ((ready.length === 0) === (failed.length === 0)) return causes;
  const [missing, given] = ready.length === 0 ? FIELDS : FIELDS.toReversed();
  const message = `${missing} are required to use ${given}`;
  causes.push(
    invalidValue(path.child(missing ?? ''), device[missing ?? FIELDS[0]] ?? null, message),
  );
  return causes;
}
