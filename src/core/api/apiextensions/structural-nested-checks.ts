// Schemas inside allOf, anyOf, oneOf and not may only constrain values (API-1002).
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { forbidden, invalidValue, type FieldPath } from '../meta/field-errors.ts';
import { compilePattern, PatternError } from '../meta/pattern.ts';
import { itemsOf, type Schema } from './structural-schema.ts';

type Causes = readonly StatusCause[];

const EMPTY = 'must be empty to be structural';
const UNDEFINED = 'must be undefined to be structural';
const FALSE = 'must be false to be structural';

// prettier-ignore
const FORBIDDEN: ReadonlyArray<readonly [keyof Schema, string]> = [
  ['type', EMPTY], ['additionalProperties', UNDEFINED], ['default', UNDEFINED], ['title', EMPTY],
  ['description', EMPTY], ['nullable', FALSE], ['x-kubernetes-preserve-unknown-fields', FALSE],
  ['x-kubernetes-embedded-resource', FALSE], ['x-kubernetes-int-or-string', FALSE],
  ['x-kubernetes-list-map-keys', EMPTY], ['x-kubernetes-list-type', UNDEFINED],
  ['x-kubernetes-map-type', UNDEFINED], ['x-kubernetes-validations', EMPTY],
];

/** Recursively validates a schema inside allOf, anyOf, oneOf or not. */
export function checkJunctorSchema(schema: Schema, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const name of ['anyOf', 'allOf', 'oneOf'] as const) {
    for (const [index, one] of (schema[name] ?? []).entries()) {
      addAll(causes, checkJunctorSchema(one, path.child(name).index(index)));
    }
  }
  if (schema.not) addAll(causes, checkJunctorSchema(schema.not, path.child('not')));
  addAll(causes, checkPattern(schema, path));
  const items = itemsOf(schema);
  if (items) addAll(causes, checkJunctorSchema(items, path.child('items')));
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    addAll(causes, checkJunctorSchema(property, path.child('properties').key(name)));
  }
  for (const [name, message] of FORBIDDEN) {
    if (isSet(schema[name])) causes.push(forbidden(path.child(name), message));
  }
  if (schema.properties && Object.hasOwn(schema.properties, 'metadata')) {
    const message = 'must not be specified in a nested context';
    causes.push(forbidden(path.child('properties').key('metadata'), message));
  }
  return causes;
}

function isSet(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0;
  return value !== undefined && value !== '' && value !== false;
}

/** Reports a pattern that does not compile. */
export function checkPattern({ pattern = '' }: Schema, path: FieldPath): Causes {
  if (pattern === '') return [];
  const causes: StatusCause[] = [];
  try {
    compilePattern(pattern);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    const message = `must be a valid regular expression, but isn't: ${error.message}`;
    causes.push(invalidValue(path.child('pattern'), pattern, message));
  }
  return causes;
}
