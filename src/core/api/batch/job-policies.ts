// Validates the pod failure policy and the success policy of a Job.
import { nonNegative, qualifiedName, type Causes } from '../core/field-rules.ts';
import type {
  JobSpec,
  PodFailurePolicy,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyRule,
  SuccessPolicy,
  SuccessPolicyRule,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  invalidValue,
  invalidWithoutValue,
  notSupported,
  required,
  tooLong,
  tooMany,
  type FieldPath,
} from '../meta/field-errors.ts';
import { goQuote } from '../meta/go-quote.ts';
import { parseIndexes } from './index-list.ts';

const RULES_MAX = 20;
const PATTERNS_MAX = 20;
const EXIT_CODES_MAX = 255;
const INDEX_TEXT_MAX = 64 * 1024;
const ACTIONS = ['Count', 'FailIndex', 'FailJob', 'Ignore'];
const OPERATORS = ['In', 'NotIn'];
const STATUSES = ['False', 'True', 'Unknown'];

const quoted = (values: readonly string[]) => `[${values.map(goQuote).join(' ')}]`;

/** Validates `spec.podFailurePolicy`. */
export function validateFailurePolicy(
  spec: JobSpec,
  { rules }: PodFailurePolicy,
  path: FieldPath,
): Causes {
  const rulesPath = path.child('rules');
  const list = rules ?? [];
  const causes: StatusCause[] = [];
  if (list.length > RULES_MAX) causes.push(tooMany(rulesPath, list.length, RULES_MAX));
  for (const [index, rule] of list.entries()) {
    addAll(causes, validateFailureRule(spec, rule, rulesPath.index(index)));
  }
  return causes;
}

function validateFailureRule(spec: JobSpec, rule: PodFailurePolicyRule, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, requiredChoice(rule.action, path.child('action'), ACTIONS));
  if (rule.action === 'FailIndex' && spec.backoffLimitPerIndex === undefined) {
    const message = 'requires the backoffLimitPerIndex to be set';
    causes.push(invalidValue(path.child('action'), rule.action, message));
  }
  const { onExitCodes, onPodConditions = [] } = rule;
  if (onExitCodes) addAll(causes, validateExitCodes(spec, onExitCodes, path.child('onExitCodes')));
  const conditionsPath = path.child('onPodConditions');
  if (onPodConditions.length > PATTERNS_MAX) {
    causes.push(tooMany(conditionsPath, onPodConditions.length, PATTERNS_MAX));
  }
  for (const [index, pattern] of onPodConditions.entries()) {
    const at = conditionsPath.index(index);
    addAll(causes, qualifiedName(pattern.type, at.child('type')));
    addAll(causes, requiredChoice(pattern.status, at.child('status'), STATUSES));
  }
  if (onExitCodes && onPodConditions.length > 0) {
    causes.push(
      invalidWithoutValue(path, 'specifying both OnExitCodes and OnPodConditions is not supported'),
    );
  }
  if (!onExitCodes && onPodConditions.length === 0) {
    causes.push(
      invalidWithoutValue(path, 'specifying one of OnExitCodes and OnPodConditions is required'),
    );
  }
  return causes;
}

function requiredChoice(
  value: string | undefined,
  path: FieldPath,
  supported: readonly string[],
): Causes {
  if (value === undefined || value === '')
    return [required(path, `valid values: ${quoted(supported)}`)];
  if (!supported.includes(value)) return [notSupported(path, value, supported)];
  return [];
}

function validateExitCodes(
  { template }: JobSpec,
  codes: PodFailurePolicyOnExitCodesRequirement,
  path: FieldPath,
): Causes {
  const { operator, containerName } = codes;
  const values = codes.values ?? [];
  const causes: StatusCause[] = [];
  addAll(causes, requiredChoice(operator, path.child('operator'), OPERATORS));
  const containers = [
    ...(template.spec?.containers ?? []),
    ...(template.spec?.initContainers ?? []),
  ];
  if (containerName !== undefined && !containers.some(({ name }) => name === containerName)) {
    const message = 'must be one of the container or initContainer names in the pod template';
    causes.push(invalidValue(path.child('containerName'), containerName, message));
  }
  const valuesPath = path.child('values');
  if (values.length === 0)
    causes.push(invalidValue(valuesPath, values, 'at least one value is required'));
  else if (values.length > EXIT_CODES_MAX) {
    causes.push(tooMany(valuesPath, values.length, EXIT_CODES_MAX));
  }
  for (const [index, value] of values.entries()) {
    const at = valuesPath.index(index);
    if (operator === 'In' && value === 0) {
      causes.push(invalidValue(at, value, 'must not be 0 for the In operator'));
    }
    if (values.indexOf(value) < index) causes.push(duplicate(at, value));
  }
  if (values.some((value, index) => value < (values[index - 1] ?? value))) {
    causes.push(invalidValue(valuesPath, values, 'must be ordered'));
  }
  return causes;
}

/** Validates `spec.successPolicy` of an indexed Job. */
export function validateSuccessPolicy(
  spec: JobSpec,
  { rules }: SuccessPolicy,
  path: FieldPath,
): Causes {
  const rulesPath = path.child('rules');
  const list = rules ?? [];
  const causes: StatusCause[] = [];
  if (list.length === 0) {
    const message = 'at least one rules must be specified when the successPolicy is specified';
    causes.push(required(rulesPath, message));
  }
  if (list.length > RULES_MAX) causes.push(tooMany(rulesPath, list.length, RULES_MAX));
  for (const [index, rule] of list.entries()) {
    addAll(causes, validateSuccessRule(spec.completions ?? 0, rule, rulesPath.index(index)));
  }
  return causes;
}

function validateSuccessRule(
  completions: number,
  { succeededCount: count, succeededIndexes: indexes }: SuccessPolicyRule,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (count === undefined && indexes === undefined) {
    causes.push(
      required(path, 'at least one of succeededCount or succeededIndexes must be specified'),
    );
  }
  const parsed = indexes === undefined ? undefined : parseIndexes(indexes, completions);
  if (indexes !== undefined && parsed !== undefined) {
    const indexesPath = path.child('succeededIndexes');
    if (indexes.length > INDEX_TEXT_MAX) causes.push(tooLong(indexesPath, INDEX_TEXT_MAX));
    if (parsed.fault !== undefined) {
      causes.push(
        invalidValue(indexesPath, indexes, `error parsing succeededIndexes: ${parsed.fault}`),
      );
    }
  }
  if (count === undefined) return causes;
  const countPath = path.child('succeededCount');
  addAll(causes, nonNegative(count, countPath));
  const atMost = (limit: number, what: string) =>
    invalidValue(countPath, count, `must be less than or equal to ${limit} (${what})`);
  if (count > completions) causes.push(atMost(completions, 'the number of specified completions'));
  if (parsed && count > parsed.total) {
    causes.push(
      atMost(parsed.total, 'the number of indexes in the specified succeededIndexes field'),
    );
  }
  return causes;
}
