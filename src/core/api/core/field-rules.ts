// Small checks that many kinds share. Each check returns a list of causes, so errors appear in the
// order of the code. The checks are not generators, whose overhead would exceed the cost of most
// checks.
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { compareBytewise } from '../meta/canonical-json.ts';
import {
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { decodedEqual } from '../meta/json-equal.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
  validatePercent,
  validatePortName,
  validatePortNumber,
  validateQualifiedName,
} from '../meta/names.ts';

/** The causes a check finds, in order. */
export type Causes = readonly StatusCause[];

/** The message about a field that changed and must not. */
export const IMMUTABLE = 'field is immutable';
/** The message about a negative number. */
export const NOT_NEGATIVE = 'must be greater than or equal to 0';

/** Rejects a negative number. An absent value is accepted. */
export function nonNegative(value: number | undefined, path: FieldPath): Causes {
  return value !== undefined && value < 0 ? [invalidValue(path, value, NOT_NEGATIVE)] : [];
}

/** Rejects a number that is not positive. An absent value counts as 0, so it is rejected too. */
export function positive(value: number | undefined, path: FieldPath): Causes {
  return (value ?? 0) <= 0 ? [invalidValue(path, value ?? 0, 'must be greater than zero')] : [];
}

/** Reports `field is immutable` if the value differs from the old one. */
export function immutable(value: unknown, old: unknown, path: FieldPath): Causes {
  return !decodedEqual(value, old) ? [invalidValue(path, value ?? null, IMMUTABLE)] : [];
}

/** True for an absent or empty string: to upstream they are the same. */
export function isBlank(value: string | null | undefined): value is null | undefined | '' {
  return value === undefined || value === null || value === '';
}

/** Reports `Required value` for an absent or empty string. */
export function requiredText(value: string | undefined, path: FieldPath): Causes {
  return isBlank(value) ? [required(path)] : [];
}

/** Validates a required enum value. `supported` must be sorted in byte order. */
export function requiredOneOf(
  value: string | undefined,
  path: FieldPath,
  supported: readonly string[],
): Causes {
  if (isBlank(value)) return [required(path)];
  if (!supported.includes(value)) return [notSupported(path, value, supported)];
  return [];
}

/** Validates an optional enum value. */
export function oneOf(
  value: string | undefined,
  path: FieldPath,
  supported: readonly string[],
): Causes {
  return value !== undefined && !supported.includes(value)
    ? [notSupported(path, value, supported)]
    : [];
}

export function dnsLabel(value: string, path: FieldPath): StatusCause[] {
  return invalidForEach(path, value, validateDns1123Label(value));
}

export function dnsSubdomain(value: string, path: FieldPath): StatusCause[] {
  return invalidForEach(path, value, validateDns1123Subdomain(value));
}

export function qualifiedName(value: string, path: FieldPath): StatusCause[] {
  return invalidForEach(path, value, validateQualifiedName(value));
}

export function portNumber(value: number, path: FieldPath): StatusCause[] {
  return invalidForEach(path, value, validatePortNumber(value));
}

const PATH_TEXT = String.raw`[A-Za-z0-9/\-._~%!$&'()*+,;=:]+`;
const PATH = new RegExp(`^${PATH_TEXT}$`);

/** A name such as `example.com/path`. */
export function domainPrefixedPath(value: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (value === '') {
    causes.push(required(path));
    return causes;
  }
  const slash = value.indexOf('/');
  if (slash <= 0 || slash === value.length - 1) {
    causes.push(
      invalidValue(path, value, 'must be a domain-prefixed path (such as "acme.io/foo")'),
    );
    return causes;
  }
  const domain = value.slice(0, slash);
  addAll(causes, invalidForEach(path, domain, validateDns1123Subdomain(domain)));
  const rest = value.slice(slash + 1);
  if (PATH.test(rest)) return causes;
  causes.push(
    invalidValue(path, rest, `Invalid path (regex used for validation is '${PATH_TEXT}')`),
  );
  return causes;
}

/** A port by number or by the name of a container's port. */
export function portNumberOrName(value: number | string | undefined, path: FieldPath) {
  return typeof value === 'string'
    ? invalidForEach(path, value, validatePortName(value))
    : portNumber(value ?? 0, path);
}

/** A whole number that is not negative, or a percentage. */
export function intOrPercent(value: number | string, path: FieldPath): Causes {
  if (typeof value === 'number') return nonNegative(value, path);
  return invalidForEach(path, value, validatePercent(value));
}

/** The numeric value of an integer, a numeric string or a percentage; otherwise 0. */
export function intOrPercentValue(value: number | string): number {
  if (typeof value === 'number') return value;
  return percentValue(value) ?? (/^[+-]?[0-9]+$/.test(value) ? Number(value) : 0);
}

export function atMostHundredPercent(value: number | string, path: FieldPath): Causes {
  return typeof value === 'string' && (percentValue(value) ?? 0) > 100
    ? [invalidValue(path, value, 'must not be greater than 100%')]
    : [];
}

function percentValue(text: string): number | undefined {
  return validatePercent(text).length === 0 ? Number(text.slice(0, -1)) : undefined;
}

/**
 * Returns the entries sorted bytewise by key, so that our errors have a stable order. Upstream's
 * order is random.
 */
export function sortedEntries<V>(map: Record<string, V> | undefined): [string, V][] {
  if (map === undefined) return [];
  return Object.entries(map).sort(([a], [b]) => compareBytewise(a, b));
}
