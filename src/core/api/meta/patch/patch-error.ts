// What the patch functions throw, and Go's texts inside those messages.
import type { Json } from '../object.ts';
import { statusError, type StatusError } from '../status-error.ts';

/** Returns a 400 error with the given message. */
export function malformedPatch(message: string): StatusError {
  return statusError('BadRequest', message);
}

/**
 * Returns upstream's generic 422 error, which has no details, for a patch that cannot be applied.
 */
export function inapplicablePatch(): StatusError {
  const message = 'the server rejected our request due to an error in our request';
  return statusError('Invalid', message, { details: {} });
}

/**
 * Returns a 500 error without a reason, which is upstream's response to an invalid strategic merge
 * directive.
 */
export function failedPatch(message: string): StatusError {
  return statusError('', message);
}

/** A value as Go's `%v` prints it: `map[a:1 b:[x y]]`. */
export function goText(value: Json | undefined): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return `[${value.map(goText).join(' ')}]`;
  if (typeof value !== 'object') return String(value);
  const members = Object.keys(value)
    .sort()
    .map((key) => `${key}:${goText(value[key])}`);
  return `map[${members.join(' ')}]`;
}

/** A value as Go's `%s` prints it, such as `%!s(int64=5)` for a number. */
export function goVerb(value: Json | undefined): string {
  if (typeof value === 'string') return value;
  if (value === null || value === undefined) return goType(value);
  if (typeof value === 'object') return goText(value);
  return `%!s(${goType(value)}=${value})`;
}

/** The name of the Go type a JSON value decodes to. */
export function goType(value: Json | undefined): string {
  if (value === null || value === undefined) return '%!s(<nil>)';
  if (Array.isArray(value)) return '[]interface {}';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'bigint') return 'int64';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64';
  return typeof value === 'string' ? 'string' : 'map[string]interface {}';
}

/** What Go's decoder calls a JSON value: `number`, `array` … */
export function jsonKind(value: Json): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'bigint') return 'number';
  return typeof value === 'boolean' ? 'bool' : value === null ? 'null' : typeof value;
}

/** 422 without a reason, for lists that cannot be merged at all. */
export function inapplicableList(message: string): StatusError {
  return statusError('', message, { code: 422 });
}
