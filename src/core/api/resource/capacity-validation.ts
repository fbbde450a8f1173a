// Validates the capacities of a shared device, and the policies that limit how much one claim may
// request.
import type { Causes } from '../core/field-rules.ts';
import type {
  CapacityRequestPolicy,
  CapacityRequestPolicyRange,
  DeviceCapacity,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { forbidden, invalidValue, required, type FieldPath } from '../meta/field-errors.ts';
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  quantityValue,
} from '../meta/quantity.ts';
import { checkList } from './check-list.ts';

const VALUES_MAX = 10;

/** Rejects a `requestPolicy` on a device that claims cannot share. */
export function validateExclusiveCapacity(capacity: DeviceCapacity, path: FieldPath): Causes {
  if (!capacity.requestPolicy) return [];
  return [forbidden(path.child('requestPolicy'), 'allowMultipleAllocations must be true')];
}

/** Validates the `requestPolicy` of a capacity that several claims share. */
export function validateSharedCapacity(capacity: DeviceCapacity, path: FieldPath): Causes {
  const { requestPolicy: policy, value } = capacity;
  if (!policy) return [];
  const own = path.child('requestPolicy');
  const { validValues = [], validRange } = policy;
  if (validValues.length > 0 && validRange) {
    const both = 'cannot specify "validValues" and "validRange" at the same time';
    return [forbidden(own, `exactly one policy can be specified, ${both}`)];
  }
  const kind = validValues.length > 0 ? 'validValues' : 'validRange';
  if (kind === 'validRange' && !validRange) return [];
  // `default` is null if it is unset.
  const usual = (policy.default as string | null | undefined) ?? undefined;
  if (usual === undefined)
    return [required(own.child('default'), `required when ${kind} is defined`)];
  return validRange
    ? validateRange(validRange, own.child(kind), { usual, most: value })
    : validateValues(policy, own.child(kind), { usual, most: value });
}

interface Amounts {
  /** The default amount for a claim. */
  readonly usual: string;
  /** The total capacity of the device. */
  readonly most: string;
}

function compare(left: string, right: string): number {
  return compareQuantities(parseQuantity(left), parseQuantity(right));
}

function validateValues(
  { validValues: values = [] }: CapacityRequestPolicy,
  path: FieldPath,
  { usual, most }: Amounts,
): Causes {
  const causes: StatusCause[] = [];
  for (const [index, value] of values.entries()) {
    const before = values[index - 1];
    if (before === undefined || compare(before, value) <= 0) continue;
    causes.push(invalidValue(path.index(index), value, 'values must be sorted in ascending order'));
  }
  const check = (value: string, own: FieldPath): Causes => {
    if (compare(value, most) <= 0) return [];
    return [invalidValue(own, value, `option is larger than capacity value: ${most}`)];
  };
  const keyOf = (value: string) => quantityValue(parseQuantity(value)).toString();
  addAll(causes, checkList(values, path, { max: VALUES_MAX, check, keyOf }));
  const isKnown =
    values.length <= VALUES_MAX && values.some((value) => compare(value, usual) === 0);
  if (isKnown) return causes;
  const message = 'default value is not valid according to the requestPolicy';
  causes.push(invalidValue(path, usual, message));
  return causes;
}

function validateRange(
  range: CapacityRequestPolicyRange,
  path: FieldPath,
  { usual, most }: Amounts,
): Causes {
  const min = (range.min as string | null) ?? undefined;
  const { max } = range;
  if (min === undefined)
    return [required(path.child('min'), 'required when validRange is defined')];
  const causes: StatusCause[] = [];
  const refuse = (field: string, value: string, detail: string) =>
    causes.push(invalidValue(path.child(field), value, detail));
  if (compare(min, most) > 0) refuse('min', min, `min is larger than capacity value: ${most}`);
  if (compare(usual, min) < 0) refuse('min', usual, `default is less than min: ${min}`);
  if (max !== undefined) {
    if (compare(min, max) > 0) refuse('max', min, `min is larger than max: ${max}`);
    if (compare(max, most) > 0) refuse('max', max, `max is larger than capacity value: ${most}`);
    if (compare(usual, max) > 0) refuse('max', usual, `default is more than max: ${max}`);
  }
  addAll(causes, validateStep({ ...range, min }, path.child('step'), { usual, most }));
  return causes;
}

function validateStep(
  { min, max, step }: CapacityRequestPolicyRange,
  path: FieldPath,
  { usual, most }: Amounts,
): Causes {
  if (step === undefined) return [];
  const causes: StatusCause[] = [];
  const first = formatQuantity(addQuantities(parseQuantity(min), parseQuantity(step)));
  if (compare(first, most) > 0) {
    const message = `one step ${first} is larger than capacity value: ${most}`;
    causes.push(invalidValue(path, step, message));
  }
  const whole = (text: string) => quantityValue(parseQuantity(text));
  // A step of zero makes upstream fail. Here, it means that no value is a valid multiple.
  const isStep = (value: string) =>
    whole(step) !== 0n && (whole(value) - whole(min)) % whole(step) === 0n;
  for (const value of max === undefined ? [usual] : [usual, max]) {
    if (isStep(value)) continue;
    const message = `value is not a multiple of a given step (${step}) from (${min})`;
    causes.push(invalidValue(path, value, message));
  }
  return causes;
}
