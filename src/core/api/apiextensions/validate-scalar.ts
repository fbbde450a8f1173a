// The checks of types, strings and numbers against a schema (API-1005), with upstream's texts.
import { isNumber, type Json } from '../meta/object.ts';
import { compilePattern } from '../meta/pattern.ts';
import {
  reportBadMultipleOf,
  reportViolation,
  reportWithoutField,
  reportWrongType,
  tooLongText,
  type SchemaViolations,
  type ValueLocation,
} from './findings.ts';
import { isKnownFormat, stringFormat } from './formats.ts';
import { isIntOrString, type Schema } from './structural-schema.ts';

interface Check<V> {
  readonly value: V;
  readonly schema: Schema;
}

function typesOf(schema: Schema): string[] {
  if (isIntOrString(schema)) return ['integer', 'string'];
  return (schema.type ?? '') === '' ? [] : [schema.type ?? ''];
}

/** The format if it means something for the type. */
function formatOf(schema: Schema, types: readonly string[]): string {
  const format = schema.format ?? '';
  const type = types.length === 1 ? (types[0] ?? '') : '';
  return isKnownFormat(format, type) ? format : '';
}

// Upstream treats numbers from this value up as floats.
const INTEGER_LIMIT = 2 ** 63;

function isInteger(value: number | bigint): boolean {
  if (typeof value === 'bigint') return true;
  return Number.isInteger(value) && Math.abs(value) < INTEGER_LIMIT;
}

function jsonType(value: Json): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (isNumber(value)) return isInteger(value) ? 'integer' : 'number';
  return typeof value;
}

/** What upstream calls the format of a value. */
function formatOfValue(value: Json): string {
  if (!isNumber(value)) return '';
  return isInteger(value) ? 'int64' : 'float64';
}

/** True when the value has the type. */
export function checkType(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, schema }: Check<Json>,
): boolean {
  const types = typesOf(schema);
  const actual = jsonType(value);
  if (value === null && (types.length === 0 || schema.nullable === true)) return true;
  const isNumeric = types.includes('number') || types.includes('integer');
  if (types.includes(actual) || (actual === 'integer' && isNumeric)) return true;
  const format = value === null ? '' : formatOf(schema, types);
  const isTextOrList = typeof value === 'string' || Array.isArray(value);
  // If the schema has a format, upstream accepts a list in place of a string.
  if (isTextOrList && (types.length === 0 || (format !== '' && !isNumeric))) return true;
  if (format !== '' && !isTextOrList) {
    reportWrongType(findings, where, { expected: format, value: formatOfValue(value) });
    return false;
  }
  if (types.length === 0) return true;
  reportWrongType(findings, where, { expected: types.join(','), value: actual });
  return false;
}

/**
 * Validates the length, pattern and format of a string. The pattern is checked only if the length
 * is valid.
 */
export function checkString(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, schema }: Check<string>,
): void {
  checkText(findings, where, { value, schema });
  const format = formatOf(schema, typesOf(schema));
  if (format !== '' && stringFormat(format)?.(value) === false) {
    reportWrongType(findings, where, { expected: format, value });
  }
}

function checkText(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, schema }: Check<string>,
): void {
  const { maxLength, minLength, pattern = '' } = schema;
  const length = maxLength === undefined && minLength === undefined ? 0 : Array.from(value).length;
  if (maxLength !== undefined && length > maxLength) tooLongText(findings, where, maxLength);
  else if (minLength !== undefined && length < minLength) {
    reportViolation(findings, where, { value, what: `should be at least ${minLength} chars long` });
  } else if (pattern !== '' && !compilePattern(pattern).test(value)) {
    reportViolation(findings, where, { value, what: `should match '${pattern}'` });
  }
}

const INT32_MIN = -(2 ** 31);
const INT32_MAX = 2 ** 31 - 1;

/** Validates a number against the range of its format, `multipleOf`, `maximum` and `minimum`. */
export function checkNumber(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, schema }: Check<number | bigint>,
): void {
  const { type, format } = schema;
  const isTooBig = format === 'int32' && (value < INT32_MIN || value > INT32_MAX);
  if (type === 'integer' && (isTooBig || !isInteger(value))) {
    const form = format ? ` with format ${format}` : ' (default format)';
    reportWithoutField(
      findings,
      where,
      `Checked value must be of type integer${form} in ${where.path}`,
    );
  }
  const { multipleOf, maximum, minimum, exclusiveMaximum, exclusiveMinimum } = schema;
  if (multipleOf !== undefined) checkMultiple(findings, where, { value, multipleOf });
  if (maximum !== undefined && (exclusiveMaximum ? value >= maximum : value > maximum)) {
    const relation = exclusiveMaximum ? 'less than' : 'less than or equal to';
    reportViolation(findings, where, { value, what: `should be ${relation} ${maximum}` });
  }
  if (minimum !== undefined && (exclusiveMinimum ? value <= minimum : value < minimum)) {
    const relation = exclusiveMinimum ? 'greater than' : 'greater than or equal to';
    reportViolation(findings, where, { value, what: `should be ${relation} ${minimum}` });
  }
  findings.matches += 1;
}

/** As upstream, the factor is truncated for integers, and a nearly integral quotient passes. */
function checkMultiple(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, multipleOf }: { value: number | bigint; multipleOf: number },
): void {
  const factor = isInteger(value) ? Math.trunc(multipleOf) : multipleOf;
  if (typeof value === 'bigint' && factor > 0) {
    if (value % BigInt(factor) === 0n) return;
    return reportViolation(findings, where, { value, what: `should be a multiple of ${factor}` });
  }
  const quotient = factor < 1 ? (1 / factor) * Number(value) : Number(value) / factor;
  if (factor <= 0) reportBadMultipleOf(findings, where, factor);
  else if (Math.abs(quotient - Math.round(quotient)) >= 1e-9) {
    reportViolation(findings, where, { value, what: `should be a multiple of ${factor}` });
  }
}
