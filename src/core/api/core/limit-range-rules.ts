// The API server's rules for limit ranges.
import { defineKind } from '../define-kind.ts';
import type { LimitRange, LimitRangeItem, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateQualifiedName } from '../meta/names.ts';
import { compareQuantities, parseQuantity, quantityToNumber } from '../meta/quantity.ts';
import { sortedEntries, type Causes } from './field-rules.ts';
import { subdomainName, validateMetadata } from './object-meta-validation.ts';
import { isOvercommitAllowed } from './resource-list.ts';
import { validateContainerResourceName, validateResourceName } from './resource-validation.ts';

const TYPES = ['Pod', 'Container', 'PersistentVolumeClaim'];
const MAPS = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;
type Limit = (typeof MAPS)[number];

export const limitRangeRules = defineKind<LimitRange>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  createOnUpdate: true,
  applyDefaults({ spec }) {
    for (const item of spec?.limits ?? []) if (item.type === 'Container') fillContainer(item);
  },
  prepareForCreate({ metadata }) {
    // The name is optional; upstream also defaults it to a UUID.
    if (!metadata.name) metadata.name = metadata.uid;
  },
  validate: validateLimitRange,
  validateUpdate: validateLimitRange,
});

function validateLimitRange({ metadata, spec }: LimitRange): Causes {
  return [
    ...validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }),
    ...validateLimits(spec?.limits ?? []),
  ];
}

/**
 * Fills a missing `default` from `max`, and a missing `defaultRequest` from `default` or else
 * `min`.
 */
function fillContainer(item: LimitRangeItem): void {
  const defaults = { ...item.max, ...item.default };
  const requests = { ...item.min, ...defaults, ...item.defaultRequest };
  if (Object.keys(defaults).length > 0) item.default = defaults;
  if (Object.keys(requests).length > 0) item.defaultRequest = requests;
}

function validateLimits(limits: readonly LimitRangeItem[]): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, item] of limits.entries()) {
    const path = fieldPath('spec', 'limits').index(index);
    const typePath = path.child('type');
    const messages = validateQualifiedName(item.type);
    addAll(causes, invalidForEach(typePath, item.type, messages));
    if (messages.length === 0 && !item.type.includes('/') && !TYPES.includes(item.type)) {
      causes.push(
        invalidValue(typePath, item.type, 'must be a standard limit type or fully qualified'),
      );
    }
    if (seen.has(item.type)) causes.push(duplicate(typePath, item.type));
    seen.add(item.type);
    addAll(causes, validateItem(item, path));
  }
  return causes;
}

function validateItem(item: LimitRangeItem, path: FieldPath): Causes {
  const names = new Set<string>();
  const causes: StatusCause[] = [];
  for (const map of MAPS) {
    const amounts = sortedEntries(item[map]);
    if (item.type === 'Pod' && (map === 'default' || map === 'defaultRequest')) {
      if (amounts.length > 0) {
        causes.push(forbidden(path.child(map), "may not be specified when `type` is 'Pod'"));
      }
      continue;
    }
    for (const [name] of amounts) {
      addAll(causes, validateName(item.type, name, path.child(map).key(name)));
      names.add(name);
    }
  }
  if (item.type === 'PersistentVolumeClaim' && !item.min?.storage && !item.max?.storage) {
    const message = 'either minimum or maximum storage value is required, but neither was provided';
    causes.push(required(path.child('limits'), message));
  }
  for (const name of [...names].sort()) addAll(causes, validateOrder(item, name, path));
  return causes;
}

function validateName(type: string, name: string, path: FieldPath): Causes {
  const ofContainers = type === 'Pod' || type === 'Container';
  return (ofContainers ? validateContainerResourceName : validateResourceName)(name, path);
}

/** Pairs of limits in which the first must not exceed the second, with the details of the error. */
const ORDERED: readonly (readonly [Limit, Limit, blamed: Limit, shown: Limit, text: string])[] = [
  ['min', 'max', 'min', 'min', 'min value A is greater than max value B'],
  [
    'min',
    'defaultRequest',
    'defaultRequest',
    'defaultRequest',
    'min value A is greater than default request value B',
  ],
  [
    'defaultRequest',
    'max',
    'defaultRequest',
    'defaultRequest',
    'default request value A is greater than max value B',
  ],
  [
    'defaultRequest',
    'default',
    'defaultRequest',
    'defaultRequest',
    'default request value A is greater than default limit value B',
  ],
  ['min', 'default', 'default', 'min', 'min value A is greater than default value B'],
  ['default', 'max', 'default', 'max', 'default value A is greater than max value B'],
];

function validateOrder(item: LimitRangeItem, name: string, path: FieldPath): Causes {
  const at = (map: Limit) => path.child(map).key(name);
  const compare = (low: string, high: string) =>
    compareQuantities(parseQuantity(low), parseQuantity(high));
  const causes: StatusCause[] = [];
  for (const [low, high, blamed, shown, text] of ORDERED) {
    const small = item[low]?.[name];
    const large = item[high]?.[name];
    if (small === undefined || large === undefined || compare(small, large) <= 0) continue;
    const message = text.replace('A', small).replace('B', large);
    causes.push(invalidValue(at(blamed), item[shown]?.[name], message));
  }
  addAll(causes, validateRatio(item, name, at('maxLimitRequestRatio')));
  const request = item.defaultRequest?.[name];
  const limit = item.default?.[name];
  if (isOvercommitAllowed(name) || request === undefined || limit === undefined) return causes;
  if (compare(request, limit) === 0) return causes;
  const message = `default value ${limit} must equal to defaultRequest value ${request} in ${name}`;
  causes.push(invalidValue(at('defaultRequest'), request, message));
  return causes;
}

function validateRatio(item: LimitRangeItem, name: string, path: FieldPath): Causes {
  const ratio = item.maxLimitRequestRatio?.[name];
  if (ratio === undefined) return [];
  const value = quantityToNumber(parseQuantity(ratio));
  const causes: StatusCause[] = [];
  if (value < 1) causes.push(invalidValue(path, ratio, `ratio ${ratio} is less than 1`));
  const min = item.min?.[name];
  const max = item.max?.[name];
  if (min === undefined || max === undefined) return causes;
  const limit = quantityToNumber(parseQuantity(max)) / quantityToNumber(parseQuantity(min));
  if (value <= limit) return causes;
  causes.push(
    invalidValue(path, ratio, `ratio ${ratio} is greater than max/min = ${limit.toFixed(6)}`),
  );
  return causes;
}
