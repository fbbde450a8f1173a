// References from a pod to its own fields and resources.
import type {
  ObjectFieldSelector,
  ResourceFieldSelector,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidValue, notSupported, required, type FieldPath } from '../../meta/field-errors.ts';
import { parseQuantity, quantitySign } from '../../meta/quantity.ts';
import { isBlank, qualifiedName, type Causes } from '../field-rules.ts';

/** All field paths that upstream can convert. Each use supports only a subset. */
const KNOWN_FIELDS = new Set([
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.restartPolicy',
  'spec.serviceAccountName',
  'spec.schedulerName',
  'status.phase',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
]);
const RESOURCES: readonly string[] = [
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
];
const CPU_DIVISORS = new Set(['1m', '1']);
const BYTE_UNITS = '1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, 1Ei';
const BYTE_DIVISORS = new Set(BYTE_UNITS.split(', '));
const HUGE_PAGES = /^(requests|limits)\.hugepages-/;

/** Validates a `fieldRef` against the sorted list of supported field paths. */
export function validateFieldRef(
  reference: ObjectFieldSelector,
  path: FieldPath,
  supported: readonly string[],
): Causes {
  const { apiVersion, fieldPath: field } = reference;
  if (isBlank(apiVersion)) return [required(path.child('apiVersion'))];
  if (isBlank(field)) return [required(path.child('fieldPath'))];
  return validateFieldPath({ apiVersion, field, supported }, path);
}

function validateFieldPath(
  reference: { apiVersion: string; field: string; supported: readonly string[] },
  path: FieldPath,
): Causes {
  const { apiVersion, supported } = reference;
  const field = reference.field === 'spec.host' ? 'spec.nodeName' : reference.field;
  const failure = (message: string) =>
    invalidValue(
      path.child('fieldPath'),
      reference.field,
      `error converting fieldPath: ${message}`,
    );
  const subscripted = /^(.+)\['(.*)'\]$/.exec(field);
  const [, base = '', key = ''] = subscripted ?? [];
  const causes: StatusCause[] = [];
  if (apiVersion !== 'v1') causes.push(failure(`unsupported pod version: ${apiVersion}`));
  else if (subscripted) {
    if (base === 'metadata.annotations') addAll(causes, qualifiedName(key.toLowerCase(), path));
    else if (base === 'metadata.labels') addAll(causes, qualifiedName(key, path));
    else causes.push(failure(`field label does not support subscript: ${field}`));
  } else if (!KNOWN_FIELDS.has(field)) causes.push(failure(`field label not supported: ${field}`));
  else if (!supported.includes(field)) {
    causes.push(notSupported(path.child('fieldPath'), field, supported));
  }
  return causes;
}

/** A `resourceFieldRef`; in a volume the container must be named. */
export function validateResourceFieldRef(
  reference: ResourceFieldSelector,
  path: FieldPath,
  inVolume: boolean,
): Causes {
  const resource = reference.resource ?? '';
  const causes: StatusCause[] = [];
  if (inVolume && isBlank(reference.containerName))
    causes.push(required(path.child('containerName')));
  else if (resource === '') causes.push(required(path.child('resource')));
  else if (!RESOURCES.includes(resource) && !HUGE_PAGES.test(resource)) {
    causes.push(notSupported(path.child('resource'), resource, RESOURCES));
  }
  const divisor = reference.divisor ?? '0';
  if (quantitySign(parseQuantity(divisor)) === 0) return causes;
  const [name, units, allowed] = divisorRule(resource);
  if (name === '' || allowed.has(divisor)) return causes;
  const message = `only divisor's values ${units} are supported with the ${name} resource`;
  causes.push(invalidValue(path.child('divisor'), resource, message));
  return causes;
}

function divisorRule(resource: string): [name: string, units: string, allowed: Set<string>] {
  if (resource.endsWith('.cpu')) return ['cpu', '1m and 1', CPU_DIVISORS];
  if (resource.endsWith('.memory')) return ['memory', BYTE_UNITS, BYTE_DIVISORS];
  if (resource.endsWith('.ephemeral-storage')) {
    return ['local ephemeral storage', BYTE_UNITS, BYTE_DIVISORS];
  }
  if (HUGE_PAGES.test(resource)) return ['hugepages', BYTE_UNITS, BYTE_DIVISORS];
  return ['', '', BYTE_DIVISORS];
}
