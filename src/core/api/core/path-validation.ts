// File paths in pods: relative, without `..`.
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { invalidValue, type FieldPath } from '../meta/field-errors.ts';
import type { Causes } from './field-rules.ts';

/** No part of the path is `..`. */
export function validateNoBacksteps(value: string, path: FieldPath): Causes {
  return value.includes('..') && value.split('/').includes('..')
    ? [invalidValue(path, value, "must not contain '..'")]
    : [];
}

/** Relative and without `..`. */
export function validateDescendingPath(value: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (value.startsWith('/')) causes.push(invalidValue(path, value, 'must be a relative path'));
  addAll(causes, validateNoBacksteps(value, path));
  return causes;
}

/** Relative, without `..`, and not a name that begins with `..`. */
export function validateNonReservedPath(value: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateDescendingPath(value, path));
  if (value.startsWith('..') && !value.startsWith('../')) {
    causes.push(invalidValue(path, value, "must not start with '..'"));
  }
  return causes;
}
