// Resource requests and limits: of containers and of whole pods.
import type {
  CoreV1ResourceClaim,
  PodSpec,
  ResourceRequirements,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  forbidden,
  invalidForEach,
  invalidValue,
  notFound,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateQualifiedName } from '../meta/names.ts';
import {
  compareQuantities,
  isWholeQuantity,
  parseQuantity,
  quantitySign,
} from '../meta/quantity.ts';
import { dnsLabel, isBlank, NOT_NEGATIVE, sortedEntries, type Causes } from './field-rules.ts';
import { aggregateResources, isPodLevelResource } from './pod/pod-resources.ts';
import {
  isExtendedResource,
  isHugePages,
  isIntegerResource,
  isNativeResource,
  isOvercommitAllowed,
  isStandardContainerResource,
  isStandardResource,
  isWholePages,
} from './resource-list.ts';

type NameCheck = (name: string, path: FieldPath) => Causes;

/** The resources of a container; `claimNames` are the pod's resource claims. */
export function validateContainerResources(
  resources: ResourceRequirements,
  path: FieldPath,
  claimNames: ReadonlySet<string>,
): Causes {
  return validateRequirements(resources, path, {
    nameCheck: validateContainerResourceName,
    claimNames,
  });
}

/** The resources of a pod as a whole, and how its containers fit in them. */
export function validatePodResources(spec: PodSpec, path: FieldPath): Causes {
  const { resources } = spec;
  if (resources === undefined) return [];
  const causes: StatusCause[] = [];
  if (spec.os?.name === 'windows') {
    causes.push(forbidden(path, 'may not be set for a windows pod'));
    return causes;
  }
  if (resources.claims !== undefined) {
    causes.push(
      forbidden(path.child('claims'), 'claims may not be set for Resources at pod-level'),
    );
  }
  const claimNames = new Set(spec.resourceClaims?.map(({ name }) => name));
  addAll(causes, validateRequirements(resources, path, { nameCheck: podName, claimNames }));
  addAll(causes, validateConsistency(spec, resources, path));
  return causes;
}

/** A quantity: not negative, and whole where fractions make no sense. */
export function validateQuantity(name: string, text: string, path: FieldPath): Causes {
  const quantity = parseQuantity(text);
  const causes: StatusCause[] = [];
  if (quantitySign(quantity) < 0) causes.push(invalidValue(path, text, NOT_NEGATIVE));
  if (isIntegerResource(name) && !isWholeQuantity(quantity)) {
    causes.push(invalidValue(path, text, 'must be an integer'));
  }
  return causes;
}

/** A resource name that is allowed in any list. */
export function validateResourceName(name: string, path: FieldPath): Causes {
  const messages = validateQualifiedName(name);
  const causes: StatusCause[] = [];
  addAll(causes, invalidForEach(path, name, messages));
  if (messages.length === 0 && !name.includes('/') && !isStandardResource(name)) {
    causes.push(invalidValue(path, name, 'must be a standard resource type or fully qualified'));
  }
  return causes;
}

/** A resource name that is allowed in the resources of a container. */
export function validateContainerResourceName(name: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateResourceName(name, path));
  if (!name.includes('/')) {
    if (!isStandardContainerResource(name)) {
      causes.push(invalidValue(path, name, 'must be a standard resource for containers'));
    }
  } else if (!isNativeResource(name) && !isExtendedResourceName(name)) {
    causes.push(invalidValue(path, name, "doesn't follow extended resource name standard"));
  }
  return causes;
}

/**
 * True for a valid extended resource name. It must remain a qualified name when ResourceQuota adds
 * the prefix `requests.`.
 */
export function isExtendedResourceName(name: string): boolean {
  return isExtendedResource(name) && validateQualifiedName(`requests.${name}`).length === 0;
}

function podName(name: string, path: FieldPath): Causes {
  const causes = [...validateResourceName(name, path)];
  const found: StatusCause[] = [];
  addAll(found, causes);
  if (causes.length === 0 && !isPodLevelResource(name)) {
    found.push(notSupported(path, name, ['cpu', 'hugepages-', 'memory']));
  }
  return found;
}

function validateRequirements(
  resources: ResourceRequirements,
  path: FieldPath,
  { nameCheck, claimNames }: { nameCheck: NameCheck; claimNames: ReadonlySet<string> },
): Causes {
  const causes: StatusCause[] = [];
  for (const side of ['limits', 'requests'] as const) {
    for (const [name, amount] of sortedEntries(resources[side])) {
      const entryPath = path.child(side).key(name);
      addAll(causes, nameCheck(name, entryPath));
      addAll(causes, validateQuantity(name, amount, entryPath));
      if (side === 'requests')
        addAll(causes, validateAgainstLimit({ name, amount }, resources, path));
      if (isHugePages(name) && !isWholePages(name, parseQuantity(amount))) {
        const message = `${amount} is not positive integer multiple of ${name}`;
        causes.push(invalidValue(entryPath, amount, message));
      }
    }
  }
  const names = Object.keys({ ...resources.limits, ...resources.requests });
  if (names.some(isHugePages) && !names.includes('cpu') && !names.includes('memory')) {
    causes.push(forbidden(path, 'HugePages require cpu or memory'));
  }
  const { claims } = resources;
  if (claims) addAll(causes, validateClaims(claims, path.child('claims'), claimNames));
  return causes;
}

function validateAgainstLimit(
  { name, amount }: { name: string; amount: string },
  { limits }: ResourceRequirements,
  path: FieldPath,
): Causes {
  const limit = limits && Object.hasOwn(limits, name) ? limits[name] : undefined;
  const causes: StatusCause[] = [];
  if (limit === undefined) {
    if (isOvercommitAllowed(name)) return causes;
    causes.push(
      required(path.child('limits'), 'Limit must be set for non overcommitable resources'),
    );
    return causes;
  }
  const difference = compareQuantities(parseQuantity(amount), parseQuantity(limit));
  const requests = path.child('requests');
  if (difference !== 0 && !isOvercommitAllowed(name)) {
    causes.push(invalidValue(requests, amount, `must be equal to ${name} limit of ${limit}`));
  } else if (difference > 0) {
    causes.push(
      invalidValue(requests, amount, `must be less than or equal to ${name} limit of ${limit}`),
    );
  }
  return causes;
}

function validateClaims(
  claims: readonly CoreV1ResourceClaim[],
  path: FieldPath,
  claimNames: ReadonlySet<string>,
): Causes {
  const names = new Set<string>();
  /** The claims that are referenced with a specific request. */
  const divided = new Set<string>();
  const known =
    claimNames.size === 0 ? ' which is empty' : `: ${[...claimNames].sort().join(', ')}`;
  const causes: StatusCause[] = [];
  for (const [i, { name = '', request }] of claims.entries()) {
    const claimPath = path.index(i);
    if (name === '') causes.push(required(claimPath));
    else if (names.has(name)) causes.push(duplicate(claimPath, name));
    else {
      if (!isBlank(request)) addAll(causes, dnsLabel(request, claimPath.child('request')));
      const key = isBlank(request) ? name : `${name}/${request}`;
      const isRepeated = names.has(key) || (isBlank(request) && divided.has(name));
      if (isRepeated) causes.push(duplicate(claimPath, key));
      names.add(key);
      if (!isBlank(request)) divided.add(name);
    }
    if (name === '' || claimNames.has(name)) continue;
    const cause = notFound(claimPath, name);
    const detail = `must be one of the names in pod.spec.resourceClaims${known}`;
    causes.push({ ...cause, message: `${cause.message ?? ''}: ${detail}` });
  }
  return causes;
}

function validateConsistency(
  spec: PodSpec,
  resources: ResourceRequirements,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  for (const side of ['requests', 'limits'] as const) {
    for (const [name, sum] of sortedEntries(aggregateResources(spec, side))) {
      const whole = resources[side]?.[name];
      if (whole === undefined || (side === 'limits' && !isHugePages(name))) continue;
      if (compareQuantities(parseQuantity(sum), parseQuantity(whole)) <= 0) continue;
      const message = `must be greater than or equal to aggregate container ${side} of ${sum}`;
      causes.push(invalidValue(path.child(side).key(name), whole, message));
    }
  }
  for (const [i, container] of (spec.containers ?? []).entries()) {
    for (const [name, limit] of sortedEntries(container.resources?.limits)) {
      const whole = resources.limits?.[name];
      if (whole === undefined) continue;
      if (compareQuantities(parseQuantity(limit), parseQuantity(whole)) <= 0) continue;
      const limitPath = path.child('containers').index(i).key(name).child('limits');
      causes.push(
        invalidValue(limitPath, limit, `must be less than or equal to pod limits of ${whole}`),
      );
    }
  }
  return causes;
}
