// Validates a value against its schema (API-1005), with the order and the messages of upstream's
// validator. On an update, an invalid value is accepted if it has not changed (ratcheting).
import type { StatusCause } from '../generated/types.ts';
import { invalidValue } from '../meta/field-errors.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { isJsonObject, isNumber, type Json, type JsonObject } from '../meta/object.ts';
import {
  correlateItem,
  correlateProperty,
  isUnchanged,
  type OldAndNewValue,
} from './correlation.ts';
import {
  fieldOf,
  reportMissingField,
  reportNotInEnum,
  reportTooMany,
  reportViolation,
  reportWithoutField,
  SchemaViolations,
  type ValueLocation,
} from './findings.ts';
import { additionalSchema, itemsOf, propertyOf, type Schema } from './structural-schema.ts';
import { checkNumber, checkString, checkType } from './validate-scalar.ts';

export interface ValueValidation {
  /** A prefix for all field paths in errors, such as `status`. Default: none. */
  readonly base?: string;
  /** On an update, the pair of the old and the new value. */
  readonly pair?: OldAndNewValue | undefined;
}

/**
 * The work limit of one validation. A step is one value, or 16 characters of a long message. An
 * object of 3 MiB can have a million values, which could otherwise take minutes.
 */
const STEPS_MAX = 5_000_000;
const STEP_CHARACTERS = 16;

/** The validation exceeded STEPS_MAX. */
class TooMuchWork extends Error {}

class StepBudget {
  #steps = 0;

  add(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX) throw new TooMuchWork();
  }
}

/** Validates a value. */
export function validateValue(
  value: Json,
  schema: Schema,
  { base = '', pair }: ValueValidation = {},
): StatusCause[] {
  try {
    return validateAt(value, schema, { path: '', base, pair, work: new StepBudget() }).causes;
  } catch (error) {
    if (!(error instanceof TooMuchWork)) throw error;
    return [invalidValue(fieldOf({ path: '', base }), '', 'validation takes too long')];
  }
}

interface Place extends ValueLocation {
  readonly pair: OldAndNewValue | undefined;
  readonly work: StepBudget;
}

function validateAt(value: Json, schema: Schema, place: Place): SchemaViolations {
  const findings = new SchemaViolations();
  place.work.add(1);
  if (checkType(findings, place, { value, schema })) findings.matches += 1;
  if (value !== null) {
    combine(findings, place, { value, schema });
    if (typeof value === 'string') checkString(findings, place, { value, schema });
    if (isNumber(value)) checkNumber(findings, place, { value, schema });
    if (Array.isArray(value)) checkItems(findings, place, { value, schema });
  }
  checkEnum(findings, place, { value, schema });
  if (isJsonObject(value)) checkMembers(findings, place, { value, schema });
  findings.matches += 1;
  if (findings.isValid || !place.pair || !isUnchanged(place.pair)) return findings;
  return new SchemaViolations();
}

interface Check<V> {
  readonly value: V;
  readonly schema: Schema;
}

function checkEnum(findings: SchemaViolations, place: Place, { value, schema }: Check<Json>): void {
  const values = schema.enum ?? [];
  if (values.length === 0) return;
  if (isOneOf(value, schema)) findings.matches += 1;
  else {
    // The error quotes each enum value twice.
    place.work.add(4 * values.length + enumerationOf(schema).length / STEP_CHARACTERS);
    reportNotInEnum(findings, place, { value, values });
  }
}

interface Enumeration {
  readonly texts: ReadonlySet<unknown>;
  readonly others: readonly unknown[];
  /** The total text length of the allowed values, which the error for each invalid value lists. */
  readonly length: number;
}

const enumerations = new WeakMap<Schema, Enumeration>();

/** Indexes the enum values once, because both the enum and the validated list may be long. */
function enumerationOf(schema: Schema): Enumeration {
  let known = enumerations.get(schema);
  if (known === undefined) {
    const values: readonly unknown[] = schema.enum ?? [];
    const texts = values.filter((value) => typeof value === 'string');
    const others = values.filter((value) => typeof value !== 'string');
    known = { texts: new Set(texts), others, length: texts.join(' ').length + others.length };
    enumerations.set(schema, known);
  }
  return known;
}

function isOneOf(value: Json, schema: Schema): boolean {
  const { texts, others } = enumerationOf(schema);
  if (typeof value === 'string') return texts.has(value);
  return others.some((item) => item === value || jsonEqualStrict(item, value));
}

function jsonEqualStrict(left: unknown, right: unknown): boolean {
  return left !== null && right !== null && jsonEqual(left, right);
}

function checkItems(
  findings: SchemaViolations,
  place: Place,
  { value, schema }: Check<Json[]>,
): void {
  const items = itemsOf(schema);
  const { path, base, pair, work } = place;
  for (const [index, item] of items ? value.entries() : []) {
    const below = { path: `${path}[${index}]`, base, work, pair: correlateItem(pair, index) };
    findings.merge(validateAt(item, items ?? {}, below));
  }
  const { minItems, maxItems } = schema;
  if (minItems !== undefined && value.length < minItems) {
    const what = `should have at least ${minItems} items`;
    reportViolation(findings, place, { value: value.length, what });
  }
  if (maxItems !== undefined && value.length > maxItems) {
    reportTooMany(findings, place, { actual: value.length, limit: maxItems, what: 'items' });
  }
  findings.matches += 1;
}

function checkMembers(
  findings: SchemaViolations,
  place: Place,
  { value, schema }: Check<JsonObject>,
) {
  checkMemberCount(findings, place, { value, schema });
  const additional = additionalSchema(schema);
  for (const name of Object.keys(value)) {
    if (propertyOf(schema, name)) continue;
    if (schema.additionalProperties === false) forbidMember(findings, place, name);
    // Upstream starts the path of a top-level additional property with a dot, unlike all other
    // paths.
    if (additional) {
      checkMember(findings, place, {
        value,
        schema: additional,
        name,
        path: `${place.path}.${name}`,
      });
    }
  }
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    if (!Object.hasOwn(value, name)) continue;
    const path = place.path === '' ? name : `${place.path}.${name}`;
    checkMember(findings, place, { value, schema: property, name, path });
  }
  for (const name of schema.required ?? []) {
    const { path, base } = place;
    if (!Object.hasOwn(value, name))
      reportMissingField(findings, { path: `${path}.${name}`, base });
  }
}

function forbidMember(findings: SchemaViolations, { path, base }: Place, name: string): void {
  const where = { path: path === '' ? '' : path, base };
  const text = `${path}.${name} in body is a forbidden property`;
  reportViolation(findings, where, { value: name, what: text.slice(`${path} in body `.length) });
}

function checkMemberCount(
  findings: SchemaViolations,
  place: Place,
  { value, schema: { minProperties, maxProperties } }: Check<JsonObject>,
): void {
  const actual = Object.keys(value).length;
  if (minProperties !== undefined && actual < minProperties) {
    const what = `should have at least ${minProperties} properties`;
    reportViolation(findings, place, { value: actual, what });
  }
  if (maxProperties !== undefined && actual > maxProperties) {
    reportTooMany(findings, place, { actual, limit: maxProperties, what: 'properties' });
  }
}

function checkMember(
  findings: SchemaViolations,
  { path: parent, base, pair, work }: Place,
  { value, schema, name, path }: Check<JsonObject> & { name: string; path: string },
): void {
  // The root's apiVersion and kind are never ratcheted.
  const isTypeMeta = parent === '' && base === '' && (name === 'apiVersion' || name === 'kind');
  const below = { path, base, work, pair: isTypeMeta ? undefined : correlateProperty(pair, name) };
  findings.merge(validateAt(value[name] ?? null, schema, below));
}

/** Validates a value against allOf, anyOf, oneOf and not. */
function combine(findings: SchemaViolations, place: Place, { value, schema }: Check<Json>): void {
  const { anyOf = [], oneOf = [], allOf = [], not } = schema;
  // These subschemas are not ratcheted individually.
  const below = { ...place, pair: undefined };
  const tries = (schemas: readonly Schema[]) => schemas.map((one) => validateAt(value, one, below));
  const quoted = JSON.stringify(place.path);
  if (anyOf.length > 0) {
    const results = tries(anyOf);
    const valid = results.find(({ isValid }) => isValid);
    if (!valid)
      reportWithoutField(findings, place, `${quoted} must validate at least one schema (anyOf)`);
    findings.merge(valid ?? best(results));
  }
  if (oneOf.length > 0) {
    const results = tries(oneOf);
    const count = results.filter(({ isValid }) => isValid).length;
    const found = count === 0 ? 'Found none valid' : `Found ${count} valid alternatives`;
    const text = `${quoted} must validate one and only one schema (oneOf). ${found}`;
    if (count !== 1) reportWithoutField(findings, place, text);
    if (count === 0) findings.merge(best(results));
  }
  if (allOf.length > 0) {
    const results = tries(allOf);
    for (const result of results) findings.merge(result);
    const count = results.filter(({ isValid }) => isValid).length;
    const none = count === 0 ? '. None validated' : '';
    const text = `${quoted} must validate all the schemas (allOf)${none}`;
    if (count !== results.length) reportWithoutField(findings, place, text);
  }
  if (not && validateAt(value, not, below).isValid) {
    reportWithoutField(findings, place, `${quoted} must not validate the schema (not)`);
  }
  findings.matches += 1;
}

/** Returns the result with the most passed checks. In a tie, the first one wins. */
function best(results: readonly SchemaViolations[]): SchemaViolations {
  return results.reduce((left, right) => (right.matches > left.matches ? right : left));
}
