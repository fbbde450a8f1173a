// The metrics that a horizontal pod autoscaler follows.
import { dnsLabel, isBlank, type Causes } from '../core/field-rules.ts';
import { validateContainerResourceName } from '../core/resource-validation.ts';
import type {
  ContainerResourceMetricSource,
  CrossVersionObjectReference,
  MetricIdentifier,
  MetricSpec,
  MetricTarget,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validatePathSegmentName } from '../meta/names.ts';
import { parseQuantity, quantitySign } from '../meta/quantity.ts';

const TYPES = ['ContainerResource', 'External', 'Object', 'Pods', 'Resource'];
/** In upstream's order of validation. */
const SOURCES = ['object', 'external', 'pods', 'resource', 'containerResource'] as const;

/** The placeholder for a missing field. */
const NONE: MetricIdentifier = { name: '' };
const NO_TARGET: MetricTarget = { type: '' };

/** How strictly the apiVersion of a reference is validated. */
export interface ReferenceRules {
  /** Allows the core group. */
  readonly emptyGroup?: boolean;
  /** Allows any apiVersion, because the old object already had it. */
  readonly anyVersion?: boolean;
}

/** Validates a scale target, or the described object of a metric. */
export function validateTarget(
  target: Partial<CrossVersionObjectReference> | undefined,
  path: FieldPath,
  rules: ReferenceRules,
): Causes {
  const causes: StatusCause[] = [];
  for (const field of ['kind', 'name'] as const) {
    const value = target?.[field];
    if (isBlank(value)) causes.push(required(path.child(field)));
    else addAll(causes, invalidForEach(path.child(field), value, validatePathSegmentName(value)));
  }
  const apiVersion = target?.apiVersion ?? '';
  const fault = versionFault(apiVersion, rules);
  if (fault !== undefined) causes.push(invalidValue(path.child('apiVersion'), apiVersion, fault));
  return causes;
}

/** What is wrong with the version of a reference. */
export function versionFault(apiVersion: string, rules: ReferenceRules): string | undefined {
  if (rules.anyVersion === true) return undefined;
  const [group = '', ...rest] = apiVersion.split('/');
  if (rest.length > 1) return `unexpected GroupVersion string: ${apiVersion}`;
  const grouped = rest.length === 1 && group !== '';
  return grouped || rules.emptyGroup === true ? undefined : 'apiVersion must specify API group';
}

/** Validates one item of `spec.metrics`. */
export function validateMetric(metric: MetricSpec, path: FieldPath, rules: ReferenceRules): Causes {
  const { type } = metric;
  const typePath = path.child('type');
  const causes: StatusCause[] = [];
  if (type === '') causes.push(required(typePath, 'must specify a metric source type'));
  if (!TYPES.includes(type)) causes.push(notSupported(typePath, type, TYPES));
  const present = SOURCES.filter((source) => metric[source] !== undefined);
  const [first] = present;
  if (first === 'object') addAll(causes, validateObject(metric, path.child(first), rules));
  else if (first) addAll(causes, validateSource(metric, first, path.child(first)));
  const expected = SOURCES.find((source) => source.toLowerCase() === type.toLowerCase());
  if (!expected) {
    causes.push(notSupported(typePath, type, TYPES));
  } else if (metric[expected] === undefined) {
    const message = 'must populate information for the given metric source';
    causes.push(required(path.child(expected), message));
  }
  if (present.length === 1) return causes;
  for (const other of present.filter((source) => source !== expected)) {
    causes.push(forbidden(path.child(other), 'must populate the given metric source only'));
  }
  return causes;
}

function validateObject({ object }: MetricSpec, path: FieldPath, rules: ReferenceRules): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateTarget(object?.describedObject, path.child('describedObject'), rules));
  addAll(causes, validateIdentifier(object?.metric ?? NONE, path.child('metric')));
  const target = object?.target ?? NO_TARGET;
  addAll(causes, validateAmount(target, path.child('target')));
  if (target.value !== undefined || target.averageValue !== undefined) return causes;
  const message = 'must set either a target value or averageValue';
  causes.push(required(path.child('target', 'averageValue'), message));
  return causes;
}

function validateSource(
  { external, pods, resource, containerResource }: MetricSpec,
  source: Exclude<(typeof SOURCES)[number], 'object'>,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (source === 'external') {
    addAll(causes, validateIdentifier(external?.metric ?? NONE, path.child('metric')));
    addAll(causes, validateExternal(external?.target ?? NO_TARGET, path.child('target')));
  } else if (source === 'pods') {
    addAll(causes, validateIdentifier(pods?.metric ?? NONE, path.child('metric')));
    addAll(causes, validateAmount(pods?.target ?? NO_TARGET, path.child('target')));
    if (pods?.target?.averageValue !== undefined) return causes;
    const message = 'must specify a positive target averageValue';
    causes.push(required(path.child('target', 'averageValue'), message));
  } else if (source === 'resource') {
    const namePath = path.child('name');
    if (isBlank(resource?.name)) causes.push(required(namePath, 'must specify a resource name'));
    addAll(causes, validateUtilization(resource?.target ?? NO_TARGET, path.child('target')));
  } else addAll(causes, validateContainerResource(containerResource, path));
  return causes;
}

function validateContainerResource(
  source: Partial<ContainerResourceMetricSource> = {},
  path: FieldPath,
): Causes {
  const { name, container, target } = source;
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(path.child('name'), 'must specify a resource name'));
  else addAll(causes, validateContainerResourceName(name, path.child('name')));
  if (isBlank(container))
    causes.push(required(path.child('container'), 'must specify a container'));
  else addAll(causes, dnsLabel(container, path.child('container')));
  addAll(causes, validateUtilization(target ?? NO_TARGET, path.child('target')));
  return causes;
}

function validateIdentifier({ name }: MetricIdentifier, path: FieldPath): Causes {
  if (isBlank(name)) return [required(path.child('name'), 'must specify a metric name')];
  return invalidForEach(path.child('name'), name, validatePathSegmentName(name));
}

/**
 * Validates the target of an external metric, which must set either `value` or `averageValue`, but
 * not both.
 */
function validateExternal(target: MetricTarget, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateAmount(target, path));
  if (target.value === undefined && target.averageValue === undefined) {
    const message = 'must set either a target value for metric or a per-pod target';
    causes.push(required(path.child('averageValue'), message));
  }
  if (target.value !== undefined && target.averageValue !== undefined) {
    const message = 'may not set both a target value for metric and a per-pod target';
    causes.push(forbidden(path.child('value'), message));
  }
  return causes;
}

function validateUtilization(target: MetricTarget, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateAmount(target, path));
  const { averageUtilization, averageValue } = target;
  if (averageUtilization === undefined && averageValue === undefined) {
    const message = 'must set either a target raw value or a target utilization';
    causes.push(required(path.child('averageUtilization'), message));
  }
  if (averageUtilization !== undefined && averageValue !== undefined) {
    const message = 'may not set both a target raw value and a target utilization';
    causes.push(forbidden(path.child('averageValue'), message));
  }
  return causes;
}

function validateAmount(target: MetricTarget, path: FieldPath): Causes {
  const { type, averageUtilization } = target;
  const causes: StatusCause[] = [];
  if (type === '') causes.push(required(path.child('type'), 'must specify a metric target type'));
  if (!['Utilization', 'Value', 'AverageValue'].includes(type)) {
    const message = 'must be either Utilization, Value, or AverageValue';
    causes.push(invalidValue(path.child('type'), type, message));
  }
  for (const field of ['value', 'averageValue'] as const) {
    const value = target[field];
    if (value !== undefined && quantitySign(parseQuantity(value)) <= 0) {
      causes.push(invalidValue(path.child(field), value, 'must be positive'));
    }
  }
  if (averageUtilization !== undefined && averageUtilization < 1) {
    causes.push(
      invalidValue(path.child('averageUtilization'), averageUtilization, 'must be greater than 0'),
    );
  }
  return causes;
}
